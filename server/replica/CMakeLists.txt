proa_library(server_replica
  LAYER   6
  DEPS    base model port transport node kv
  SOURCES expirer.cpp forwarded_messages.cpp memory_budget.cpp raft_replica.cpp raft_replica_reads.cpp
          reply_codec.cpp store_answers.cpp store_reads.cpp
  TESTS   forwarded_messages_test.cpp large_answers_test.cpp memory_budget_test.cpp
          store_answers_test.cpp store_reads_test.cpp
  TEST_DEPS testing)
