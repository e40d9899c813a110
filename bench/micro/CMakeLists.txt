# Google Benchmark over the hot pieces, in one program. `ninja benchmarks` and .ci/run build it, `all` does not.
drumlin_schema(bench_schema bench/micro record.capnp)
drumlin_batches(batches drumlin-benchmarks
  apply_bench.cpp auth_bench.cpp coding_bench.cpp listing_bench.cpp records_bench.cpp
  wal_bench.cpp wire_bench.cpp)
add_executable(drumlin-benchmarks EXCLUDE_FROM_ALL ${batches} ${bench_schema})
target_link_libraries(drumlin-benchmarks PRIVATE
  drumlin_flags drumlin_auth drumlin_base drumlin_coding drumlin_host drumlin_kv_memory drumlin_kv_rocksdb
  drumlin_observe drumlin_replica drumlin_router drumlin_rpc drumlin_bodies_kv drumlin_shard drumlin_wal
  benchmark::benchmark benchmark::benchmark_main)
add_custom_target(benchmarks DEPENDS drumlin-benchmarks)
