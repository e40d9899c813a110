drumlin_room(
  NAME transfer
  SOURCES
    client.cpp xml.cpp attributes.cpp listing.cpp download.cpp upload.cpp workers.cpp local_file.cpp
    entry.cpp archive.cpp tar.cpp tar_format.cpp jsonl_format.cpp namespaces.cpp export.cpp import.cpp
    journal.cpp history.cpp key_mirror.cpp bucket_mirror.cpp hints.cpp mirror.cpp text.cpp selection.cpp
    content_types.cpp etag_check.cpp kms_keys.cpp not_copied.cpp
  DEPS base runtime http tls auth
  LIBS pugixml::pugixml Boost::json fmt::fmt)
