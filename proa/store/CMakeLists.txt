if(PROA_HEADERS_ONLY)
  set(boost_json boost_json.cpp)
else()
  set(boost_json "")
endif()

proa_library(store
  LAYER   3
  DEPS    base model port wire
  HEADERS buffered_file_system.hpp detail/directory.hpp detail/header.hpp
          detail/json_member.hpp detail/little_endian.hpp detail/log_outline.hpp detail/snapshot_folder.hpp
          detail/snapshot_meta_json.hpp detail/wal_batch_records.hpp detail/wal_format.hpp detail/wal_index.hpp
          detail/wal_partly_read.hpp detail/wal_read.hpp detail/wal_records.hpp detail/wal_recovery.hpp detail/wal_segment.hpp
          detail/wal_spares.hpp detail/wal_writer.hpp file_snapshot_store.hpp
          file_stable_store.hpp memory_log_store.hpp memory_snapshot_store.hpp
          memory_stable_store.hpp peers_json.hpp storage.hpp wal.hpp
  SOURCES ${boost_json} buffered_file_system.cpp directory.cpp file_snapshot_store.cpp file_stable_store.cpp header.cpp log_outline.cpp
          memory_log_store.cpp memory_snapshot_store.cpp memory_stable_store.cpp peers_json.cpp
          snapshot_folder.cpp snapshot_meta_json.cpp storage.cpp wal.cpp wal_format.cpp wal_index.cpp
          wal_batch_records.cpp wal_read.cpp wal_records.cpp wal_recovery.cpp wal_segment.cpp wal_spares.cpp wal_writer.cpp
  TESTS   buffered_file_system_test.cpp file_snapshot_store_test.cpp file_stable_store_test.cpp log_outline_test.cpp
          memory_stores_test.cpp peers_json_test.cpp snapshot_folder_test.cpp snapshot_list_test.cpp
          snapshot_writes_test.cpp storage_test.cpp
          wal_damage_test.cpp wal_format_test.cpp wal_full_disk_test.cpp wal_read_test.cpp wal_records_test.cpp
          wal_joined_read_test.cpp wal_lost_segment_test.cpp wal_misplaced_batch_test.cpp wal_sizes_test.cpp wal_test.cpp
          wal_wrong_footer_test.cpp wal_wrong_size_test.cpp
  TEST_DEPS testing
  LINK    Boost::json)
proa_define_folders(file_snapshot_store_test.cpp)
