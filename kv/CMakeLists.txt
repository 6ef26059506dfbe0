# Three files to compile, so that two cores share the work. Only one has the macros of Lua.
file(GLOB commands commands/*.cpp)
set_source_files_properties(${commands} PROPERTIES UNITY_GROUP commands)
file(GLOB scripts lua/*.cpp scripts/*.cpp)
set_source_files_properties(${scripts} PROPERTIES UNITY_GROUP scripts)

proa_library(kv
  LAYER   5
  DEPS    base model port
  SOURCES batch.cpp batch_runner.cpp command_runner.cpp common_subsequence.cpp decimal.cpp definitions.cpp
          eviction.cpp floating.cpp integer.cpp memory_need.cpp pattern.cpp replies.cpp settings.cpp sha.cpp
          store.cpp
          commands/bitmap.cpp commands/bitmap_commands.cpp commands/call.cpp commands/collection_scan.cpp
          commands/command.cpp commands/command_table.cpp commands/counter_commands.cpp
          commands/database_commands.cpp commands/deadline_options.cpp commands/definition_commands.cpp
          commands/draft_commands.cpp commands/dump_commands.cpp commands/expiry_commands.cpp
          commands/geo_commands.cpp commands/geo_grid.cpp commands/geo_math.cpp commands/hash_commands.cpp
          commands/hash_deadline_commands.cpp commands/hyperloglog.cpp commands/hyperloglog_commands.cpp
          commands/key_commands.cpp commands/key_slot.cpp commands/lcs.cpp commands/list_commands.cpp
          commands/list_pops.cpp commands/message_commands.cpp commands/multi_pop.cpp commands/picks.cpp
          commands/set_commands.cpp commands/settings_commands.cpp commands/slot_commands.cpp
          commands/sort_commands.cpp commands/sorted_set_combining_commands.cpp
          commands/sorted_set_commands.cpp commands/sorted_set_range_commands.cpp
          commands/sorted_set_support.cpp commands/stream_addition.cpp commands/stream_claim_commands.cpp
          commands/stream_commands.cpp commands/stream_deletion.cpp commands/stream_group_commands.cpp
          commands/stream_info_commands.cpp commands/stream_parts.cpp commands/stream_reading.cpp
          commands/string_commands.cpp commands/syntax.cpp commands/test_support.cpp
          commands/watch_commands.cpp
          data/dictionary.cpp data/edited_value.cpp data/hash.cpp data/list.cpp data/set.cpp
          data/set_algebra.cpp data/sorted_set.cpp data/stream.cpp data/stream_groups.cpp data/stream_item.cpp
          data/stream_producers.cpp data/tree.cpp data/tree_node.cpp
          drafts/drafter.cpp drafts/script_runner.cpp
          imports/import_commands.cpp imports/pieces.cpp imports/value_parts.cpp
          keys/bucket.cpp keys/cleared_keys.cpp keys/databases.cpp keys/deadlines.cpp keys/deleted_keys.cpp
          keys/event_collector.cpp keys/journal.cpp keys/key_sampler.cpp keys/keyspace.cpp keys/prefetcher.cpp
          keys/record.cpp keys/shard.cpp keys/snapshot_blocks.cpp keys/snapshot_format.cpp keys/table.cpp
          keys/table_digest.cpp
          level1/apply.cpp level1/command.cpp level1/queries.cpp level1/reply.cpp level1/step_parser.cpp
          level1/translation.cpp
          lua/cjson.cpp lua/cmsgpack.cpp lua/json_reader.cpp lua/json_writer.cpp lua/libraries.cpp
          lua/matcher.cpp lua/string_functions.cpp lua/struct_functions.cpp lua/table_functions.cpp
          lua/work.cpp
          rdb/checksum.cpp rdb/dump.cpp rdb/dump_frame.cpp rdb/elements.cpp rdb/file_reader.cpp
          rdb/file_writer.cpp rdb/format.cpp rdb/intset.cpp rdb/listpack.cpp rdb/lzf.cpp rdb/reader.cpp
          rdb/record_reader.cpp rdb/stream_reader.cpp rdb/stream_writer.cpp rdb/value_reader.cpp
          rdb/value_writer.cpp rdb/writer.cpp rdb/ziplist.cpp
          scripts/base_functions.cpp scripts/bounded_state.cpp scripts/code_cache.cpp scripts/compiler.cpp
          scripts/conversions.cpp scripts/definition_writer.cpp scripts/dialect.cpp
          scripts/function_commands.cpp scripts/inner_commands.cpp scripts/interpreter.cpp
          scripts/library_dump.cpp scripts/read_only.cpp scripts/redis_table.cpp scripts/registration.cpp
          scripts/sandbox.cpp scripts/script_commands.cpp scripts/shebang.cpp scripts/stored_libraries.cpp
          scripts/stored_scripts.cpp
          users/categories.cpp users/key_access.cpp users/logged_setuser.cpp users/passwords.cpp
          users/rights.cpp users/selector.cpp users/user.cpp users/user_cache.cpp users/user_commands.cpp
  LINK    Boost::headers Boost::json OpenSSL::Crypto PkgConfig::proa_luajit
  TESTS   decimal_test.cpp definitions_test.cpp events_test.cpp eviction_test.cpp expiry_test.cpp
          integer_test.cpp many_keys_test.cpp pattern_test.cpp replicas_test.cpp replies_test.cpp
          snapshot_test.cpp store_test.cpp watch_test.cpp
          commands/bitmap_commands_test.cpp commands/dump_commands_test.cpp commands/geo_commands_test.cpp
          commands/hash_commands_test.cpp commands/hyperloglog_commands_test.cpp
          commands/list_commands_test.cpp commands/set_commands_test.cpp commands/sort_commands_test.cpp
          commands/sorted_set_commands_test.cpp commands/stream_commands_test.cpp
          commands/string_commands_test.cpp
          data/dictionary_test.cpp data/edited_value_test.cpp data/hash_test.cpp data/sorted_set_test.cpp
          data/stream_test.cpp data/tree_test.cpp
          drafts/drafter_test.cpp
          imports/import_commands_test.cpp
          keys/deleted_keys_test.cpp keys/journal_test.cpp keys/table_test.cpp
          level1/level1_test.cpp level1/reply_test.cpp
          lua/cjson_test.cpp lua/cmsgpack_test.cpp lua/libraries_test.cpp lua/string_functions_test.cpp
          lua/struct_functions_test.cpp
          rdb/dump_test.cpp rdb/file_reader_test.cpp
          scripts/bounded_state_test.cpp scripts/dialect_test.cpp scripts/function_commands_test.cpp
          scripts/sandbox_test.cpp scripts/script_commands_test.cpp
          users/user_test.cpp
  TEST_LINK rapidcheck)
# A fused multiplication and addition rounds otherwise, and all servers must store the same scores.
target_compile_options(proa_kv PRIVATE -ffp-contract=off)
