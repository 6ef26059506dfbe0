proa_library(server_redis
  LAYER   7
  DEPS    base model port kv server_replica
  SOURCES access.cpp acl_commands.cpp batch_runner.cpp blocked_clients.cpp blocking_command.cpp
          blocking_commands.cpp client_batch.cpp client_closing.cpp client_commands.cpp client_connection.cpp
          client_deadline.cpp client_description.cpp client_memory.cpp cluster_commands.cpp
          command_commands.cpp command_counts.cpp command_description.cpp config_commands.cpp
          connection_commands.cpp counted_replies.cpp denial_log.cpp discovery.cpp dispatcher.cpp
          error_text.cpp event_watch.cpp failed_logins.cpp flush_queue.cpp info_commands.cpp login.cpp
          long_work.cpp monitors.cpp open_batches.cpp outbox.cpp pushes.cpp redis_server.cpp reply_order.cpp
          reply_parser.cpp request_parser.cpp request_reader.cpp script_kill_commands.cpp sentinel_clients.cpp
          sentinel_commands.cpp server_command.cpp server_commands.cpp slow_log.cpp slow_log_commands.cpp
          split_words.cpp subscribe_commands.cpp subscriptions.cpp sync_commands.cpp tracked_keys.cpp
          tracking.cpp tracking_commands.cpp transaction.cpp users.cpp waiting_lines.cpp
  TESTS   access_test.cpp blocked_clients_test.cpp client_batch_test.cpp client_commands_test.cpp
          client_connection_test.cpp client_deadline_test.cpp client_failures_test.cpp
          client_observer_test.cpp client_pipeline_test.cpp cluster_messages_test.cpp discovery_test.cpp
          flush_queue_test.cpp long_work_test.cpp operator_commands_test.cpp redis_server_test.cpp
          reply_test.cpp request_parser_test.cpp server_commands_test.cpp subscriptions_test.cpp
          tracking_test.cpp transaction_test.cpp users_test.cpp
  TEST_DEPS runtime store testing
  TEST_LINK rapidcheck)
