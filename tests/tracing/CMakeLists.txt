drumlin_test(NAME tracing_test DEPS tracing runtime)
