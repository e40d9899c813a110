drumlin_batches(batches drumlin_bench_client
  answer.cpp bucket.cpp churn.cpp connection.cpp etcd_request.cpp grpc.cpp histogram.cpp inventory.cpp keyspace.cpp
  kv_request.cpp load.cpp request.cpp s3_run.cpp system.cpp uploads.cpp)
add_library(drumlin_bench_client STATIC ${batches})
target_link_libraries(drumlin_bench_client
  PUBLIC drumlin_flags drumlin_base drumlin_auth drumlin_shard fmt::fmt OpenSSL::SSL)

drumlin_batches(batches drumlin-bench main.cpp bare_server.cpp ledger.cpp report.cpp)
add_executable(drumlin-bench ${batches})
target_link_libraries(drumlin-bench PRIVATE drumlin_bench_client CLI11::CLI11 Boost::json Threads::Threads)
