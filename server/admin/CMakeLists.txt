proa_library(server_admin
  LAYER   6
  DEPS    base model port store transport node kv
  HEADERS admin_service.hpp backup_service.hpp call_kinds.hpp cluster_bootstrap.hpp divergence.hpp
          identity.hpp leader_calls.hpp listed_server.hpp membership_note.hpp messages.hpp promotion.hpp
  SOURCES admin_service.cpp backup_service.cpp cluster_bootstrap.cpp identity.cpp
          leader_calls.cpp listed_server.cpp membership_note.cpp messages.cpp promotion.cpp
  TESTS   cluster_bootstrap_test.cpp identity_test.cpp membership_note_test.cpp messages_test.cpp
          admin_service_test.cpp backup_service_test.cpp
  TEST_DEPS testing)
