# Real clients against a real daemon on loopback, and nodes that are killed. Label clients; each file
# is one test. They need build/venv, which tools/venv makes. Each takes ports of its own, so they run side by side.
if(NOT TARGET drumlin)
  return()
endif()
function(clients_test test script)
  add_test(NAME clients_${test}
    COMMAND ${PROJECT_SOURCE_DIR}/build/venv/bin/python tests/clients/${script}_test.py ${ARGN}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(clients_${test} PROPERTIES LABELS "clients;venv" TIMEOUT 600
    ENVIRONMENT "DRUMLIN_BINARY=$<TARGET_FILE:drumlin>;DRUMLIN_BENCH_CLIENT=$<TARGET_FILE:drumlin-bench>;PYTHONDONTWRITEBYTECODE=1")
endfunction()
foreach(name IN ITEMS boto3 awscli bad_input conditional startup names failover leaders run admin users bench tls limits log damage engines full disks large java minio_js s3fs signing replace monitoring odd_node openapi kv transactions rename versions object_lock post_form policy condition_keys acl encryption lifecycle outsiders cors virtual_host website user_policies access_log browser go changes ttl consumers webhooks search backup reactors nextcloud other_node api_versions)
  clients_test(${name} ${name})
endforeach()
clients_test(transfer_archives transfer Archives)
clients_test(transfer_from_s3 transfer FromS3)
clients_test(transit transit)
clients_test(session session)
clients_test(sso sso)
clients_test(audit audit)
foreach(name IN ITEMS admin_policy tenants quotas)
  clients_test(${name} ${name})
endforeach()
clients_test(scaling_under_load scaling UnderLoad)
clients_test(scaling scaling Commands Encryption)
clients_test(salvage salvage)
clients_test(mc mc)
clients_test(s3_documents s3_documents)
clients_test(console console)
# What these need may not be there: /dev/fuse, packages of Java, Chromium, Go, mc.
set_tests_properties(clients_s3fs clients_java clients_browser clients_console clients_go clients_mc PROPERTIES SKIP_RETURN_CODE 77)
# The same over TLS.
foreach(name IN ITEMS boto3 awscli admin users failover large)
  clients_test(${name}_tls ${name})
  set_property(TEST clients_${name}_tls APPEND PROPERTY ENVIRONMENT "DRUMLIN_CLIENTS_TLS=1")
endforeach()
clients_test(api_limits api_limits)
clients_test(tutorial tutorial)
# boto3, aws, s3cmd and rclone; one node and three.
foreach(world IN ITEMS Http1 Tls1 Http3 Tls3)
  string(TOLOWER ${world} name)
  clients_test(matrix_${name} matrix ${world})
endforeach()
# The round that every run of tools/test has: every client, one node and three, both protocols.
foreach(name IN ITEMS boto3 awscli_tls bad_input conditional startup names admin monitoring minio_js signing openapi matrix_tls3 consumers webhooks search backup reactors tutorial scaling_under_load)
  set_property(TEST clients_${name} APPEND PROPERTY LABELS round)
endforeach()
# tools/test --part tsan-node
set_property(TEST clients_reactors APPEND PROPERTY LABELS reactors)
