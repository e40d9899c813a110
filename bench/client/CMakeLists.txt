drumlin_batches(batches drumlin_bench_client
  answer.cpp etcd_request.cpp grpc.cpp histogram.cpp kv_request.cpp load.cpp request.cpp system.cpp)
add_library(drumlin_bench_client STATIC ${batches})
target_link_libraries(drumlin_bench_client PUBLIC drumlin_flags drumlin_base drumlin_auth drumlin_shard fmt::fmt)

drumlin_batches(batches drumlin-bench main.cpp bare_server.cpp ledger.cpp report.cpp)
add_executable(drumlin-bench ${batches})
target_link_libraries(drumlin-bench PRIVATE drumlin_bench_client CLI11::CLI11 Boost::json Threads::Threads)
