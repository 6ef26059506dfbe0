proa_library(random_commands
  LAYER   11
  DEPS    kv
  SOURCES random_commands.cpp)

# The store with threads, and beside `long double` of x86, Redis and Valkey where these exist.
proa_test(kv_outside
  LAYER   11
  DEPS    kv
  SOURCES all_commands_test.cpp dump_exchange_test.cpp long_double_test.cpp random_drafts_test.cpp
          redis_comparison_test.cpp reference_server.cpp script_comparison_test.cpp store_threads_test.cpp
  LINK    proa::random_commands)
