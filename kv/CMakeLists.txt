proa_library(kv
  LAYER   5
  DEPS    base model port
  SOURCES bucket.cpp cleared_keys.cpp command_reader.cpp command_runner.cpp
          command_writer.cpp common_subsequence.cpp decimal.cpp deleted_keys.cpp dump.cpp edited_value.cpp
          integer.cpp memory_need.cpp pattern.cpp prefetcher.cpp record.cpp reply.cpp shard.cpp
          snapshot_format.cpp store.cpp table.cpp table_digest.cpp table_reader.cpp table_scan.cpp
  LINK    Boost::headers
  TESTS   capacity_test.cpp command_test.cpp decimal_test.cpp deleted_keys_test.cpp digest_test.cpp
          dump_test.cpp edited_value_test.cpp
          expiry_test.cpp integer_test.cpp many_keys_test.cpp pattern_test.cpp replicas_test.cpp
          reply_test.cpp scan_test.cpp snapshot_test.cpp store_model_test.cpp store_test.cpp table_test.cpp
          watch_test.cpp
  TEST_LINK rapidcheck)
