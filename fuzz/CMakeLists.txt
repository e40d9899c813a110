# Property campaigns. Label fuzz: each runs for a fixed time from a fixed seed; by hand, run them longer
# and from other seeds.
# drumlin_campaign(<name> [SOURCES ...] LIBS ...): one on fuzz/campaign.h.
function(drumlin_campaign name)
  cmake_parse_arguments(C "" "" "SOURCES;LIBS" ${ARGN})
  drumlin_batches(batches ${name} ${name}.cpp campaign.cpp ${C_SOURCES})
  add_executable(${name} ${batches})
  target_link_libraries(${name} PRIVATE drumlin_flags ${C_LIBS} rapidcheck)
  target_compile_options(${name} PRIVATE -O1)
  add_test(NAME ${name} COMMAND ${name} --seed 1 --seconds 10)
  set_tests_properties(${name} PROPERTIES LABELS fuzz TIMEOUT 120 PROCESSORS 2)
endfunction()
drumlin_campaign(http_campaign LIBS drumlin_http)
drumlin_campaign(kv_campaign
  SOURCES ../tests/kv/engines.cpp ../tests/kv/values.cpp
  LIBS drumlin_kv_memory drumlin_kv_rocksdb drumlin_bodies_separated drumlin_bodies_file drumlin_bodies_log drumlin_host GTest::gtest)
drumlin_campaign(sigv4_campaign LIBS drumlin_auth OpenSSL::Crypto)

# Coverage-guided targets. With DRUMLIN_FUZZ each is a program under libFuzzer; in any build
# fuzz_corpus runs the inputs that are kept in corpus/. The files of the configuration are
# compiled here: their rooms would bring all of the node and the daemon with them.
drumlin_batches(batches fuzz_decoders
  targets/api.cpp targets/auth.cpp targets/config.cpp targets/damage.cpp targets/http.cpp
  targets/peers.cpp targets/registry.cpp targets/rows.cpp targets/s3.cpp targets/segment.cpp targets/shard.cpp
  targets/storage.cpp targets/damaged_files.cpp targets/body_files.cpp
  targets/tls.cpp targets/bucket_settings.cpp
  ../src/node/config/config.cpp ../src/node/config/setting_table.cpp
  ../src/server/config/config_file.cpp ../src/server/config/suggestions.cpp ../src/server/config/numbers.cpp
  ../src/server/config/toml_text.cpp
  ../tests/tls/certificates.cpp ../tests/wal/fake_disk.cpp ../tests/wal/machine.cpp
  targets/transfer.cpp targets/capture.cpp targets/minio_admin.cpp targets/minio_export.cpp targets/sessions.cpp
  targets/snowball.cpp targets/site.cpp targets/remotes.cpp targets/tiers.cpp)
add_library(fuzz_decoders STATIC ${batches})
target_compile_options(fuzz_decoders PRIVATE ${DRUMLIN_COLD_FLAGS})
drumlin_use_precompiled(fuzz_decoders drumlin_headers)
target_link_libraries(fuzz_decoders PUBLIC
  drumlin_flags drumlin_base drumlin_runtime drumlin_observe drumlin_auth drumlin_http drumlin_s3
  drumlin_rpc drumlin_kv_rocksdb drumlin_bodies_log drumlin_replica drumlin_router drumlin_shard drumlin_wal drumlin_api drumlin_tls drumlin_tracing
  drumlin_drives drumlin_placement drumlin_tar drumlin_transfer drumlin_backup drumlin_notify drumlin_oidc drumlin_audit drumlin_identity drumlin_minio drumlin_site drumlin_lifecycle
  Boost::json CapnProto::capnp CapnProto::kj OpenSSL::SSL OpenSSL::Crypto fmt::fmt
  tomlplusplus::tomlplusplus)

if(DRUMLIN_FUZZ)
  add_custom_target(fuzz_targets)
  file(STRINGS targets/targets.h declarations REGEX "^void [a-z0-9_]+\\(std::string_view input\\);")
  foreach(declaration IN LISTS declarations)
    string(REGEX REPLACE "^void ([a-z0-9_]+).*" "\\1" name "${declaration}")
    add_executable(fuzz_${name} targets/libfuzzer.cpp)
    target_compile_definitions(fuzz_${name} PRIVATE DRUMLIN_FUZZ_TARGET=${name})
    target_link_libraries(fuzz_${name} PRIVATE fuzz_decoders)
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    add_dependencies(fuzz_targets fuzz_${name})
  endforeach()
endif()

add_executable(fuzz_corpus targets/corpus_main.cpp targets/targets.cpp)
target_link_libraries(fuzz_corpus PRIVATE fuzz_decoders)
add_executable(fuzz_seeds targets/seeds.cpp targets/remote_seeds.cpp)
target_link_libraries(fuzz_seeds PRIVATE fuzz_decoders)
add_test(NAME fuzz_corpus COMMAND fuzz_corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
set_tests_properties(fuzz_corpus PROPERTIES LABELS "core;fuzz_corpus" TIMEOUT 120 PROCESSORS 2)
