drumlin_room(
  NAME s3
  SOURCES
    actions.cpp attributes.cpp aws_chunked.cpp body.cpp bucket.cpp caller.cpp checksum.cpp
    conditions.cpp configuration.cpp copy.cpp dispatch.cpp errors.cpp handler.cpp large_body.cpp
    list.cpp list_token.cpp object_attributes.cpp object_delete.cpp object_get.cpp object_parts.cpp
    object_put.cpp object_tags.cpp objects_delete.cpp range.cpp routes.cpp service.cpp tags.cpp upload.cpp
    upload_complete.cpp upload_part.cpp uri.cpp xml.cpp rename.cpp version_id.cpp settings_of_buckets.cpp object_lock.cpp
    form.cpp post_policy.cpp posted_form.cpp object_post.cpp request_context.cpp bucket_policy.cpp
    people.cpp acl.cpp access_settings.cpp encryption.cpp lifecycle.cpp
    cors_rules.cpp cors.cpp
    virtual_host.cpp
    website_rules.cpp website.cpp
    sts.cpp
    log_target.cpp access_log.cpp
    listen.cpp notification.cpp md5_queue.cpp xml_writer.cpp
    xml_shapes.cpp xml_tokens.cpp extensions.cpp list_metadata.cpp
  DEPS base runtime observe http auth seal lifecycle shard store notify
  LIBS Boost::json)
