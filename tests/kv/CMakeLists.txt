# The key-value store with threads, and beside `long double` of x86 and redis-server where these exist.
proa_test(kv_outside
  LAYER   11
  DEPS    kv server_redis
  SOURCES long_double_test.cpp random_requests.cpp redis_comparison_test.cpp reference_server.cpp
          store_threads_test.cpp)
