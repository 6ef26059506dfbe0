proa_library(server_redis
  LAYER   7
  DEPS    base model port kv server_replica
  SOURCES access.cpp client_closing.cpp client_commands.cpp client_connection.cpp client_deadline.cpp
          client_description.cpp client_failures.cpp client_long_work.cpp client_pipeline.cpp
          client_replies.cpp client_transaction.cpp client_writes.cpp combined_writes.cpp
          command_arguments.cpp command_commands.cpp command_facts.cpp command_syntax.cpp command_table.cpp
          config_commands.cpp connection_commands.cpp dump_commands.cpp error_text.cpp expiry_commands.cpp
          flush_queue.cpp info.cpp key_commands.cpp long_work.cpp open_writes.cpp outbox.cpp redis_server.cpp
          reply_parser.cpp reply_queue.cpp reply_writer.cpp request_parser.cpp server_command_table.cpp
          server_commands.cpp split_words.cpp string_commands.cpp
  TESTS   access_test.cpp client_commands_test.cpp client_connection_test.cpp client_deadline_test.cpp
          client_failures_test.cpp
          client_pipeline_test.cpp combined_writes_test.cpp flush_queue_test.cpp long_work_test.cpp
          open_writes_test.cpp redis_server_test.cpp reply_test.cpp request_parser_test.cpp
          server_commands_test.cpp transaction_test.cpp
  TEST_DEPS runtime store testing
  TEST_LINK rapidcheck)
