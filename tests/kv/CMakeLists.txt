proa_test(kv_threads
  LAYER   11
  DEPS    kv
  SOURCES store_threads_test.cpp)

# Skipped where `long double` is not that of x86.
proa_test(kv_long_double
  LAYER   11
  DEPS    kv
  SOURCES long_double_test.cpp)

# Skipped where redis-server is not installed.
proa_test(kv_redis
  LAYER   11
  DEPS    kv server_redis
  SOURCES random_requests.cpp redis_comparison_test.cpp reference_server.cpp)
