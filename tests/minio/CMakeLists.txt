drumlin_test(NAME minio_test DEPS minio)
