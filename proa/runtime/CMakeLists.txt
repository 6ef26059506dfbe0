if(PROA_TLS)
  set(tls tls/certificates.cpp tls/tls.cpp tls/tls_admission.cpp tls/tls_credentials.cpp tls/tls_engine.cpp
          tls/tls_errors.cpp tls/tls_files_watch.cpp tls/tls_gate.cpp tls/tls_handshake.cpp tls/tls_renewal.cpp
          tls/tls_stream.cpp)
  set(openssl OpenSSL::SSL)
else()
  set(tls tls/without_tls.cpp)
  set(openssl "")
endif()

set_source_files_properties(${tls} PROPERTIES UNITY_GROUP tls)  # tests/without replaces it

proa_library(runtime
  LAYER   5
  DEPS    base model port wire store transport node founding
  SOURCES disk_storage.cpp open.cpp open_copy.cpp open_parts.cpp tcp_transport.cpp
          files/direct_writer.cpp files/huge_pages.cpp files/posix_file.cpp files/posix_file_system.cpp
          logging/file_logger.cpp logging/queued_logger.cpp
          loop/asio_runtime.cpp loop/embedded_runtime.cpp loop/host_resolver.cpp loop/lane_pool.cpp
          loop/loop_runtime.cpp loop/loop_takeover.cpp loop/socket_events.cpp loop/timer_heap.cpp
          loop/turn.cpp loop/watchdog.cpp
          os/clock.cpp os/os_thread.cpp os/system_error.cpp
          tcp/tcp.cpp tcp/tcp_dialing.cpp tcp/tcp_listener.cpp tcp/tcp_stream.cpp tcp/vanished_peers.cpp
          tls/tls_files.cpp
          ${tls}
  TESTS   blocked_server_test.cpp open_test.cpp open_parts_test.cpp three_servers_test.cpp
          files/foreign_snapshot_files_test.cpp files/huge_pages_test.cpp files/posix_file_system_test.cpp
          files/removed_files_test.cpp
          logging/file_logger_test.cpp logging/queued_logger_test.cpp
          loop/asio_runtime_test.cpp loop/async_get_test.cpp loop/byte_pipe_threads_test.cpp
          loop/lane_pool_test.cpp loop/loop_takeover_test.cpp loop/post_queue_test.cpp
          loop/socket_events_test.cpp loop/timer_heap_test.cpp loop/turn_test.cpp loop/watchdog_test.cpp
          os/os_thread_test.cpp
          tcp/accept_test.cpp tcp/host_names_test.cpp tcp/moved_name_test.cpp tcp/net_over_tcp_test.cpp
          tcp/server_port_test.cpp tcp/streams_test.cpp tcp/tcp_test.cpp
          tls/tls_admission_test.cpp tls/tls_files_test.cpp tls/tls_stream_test.cpp tls/tls_test.cpp
  LINK    Threads::Threads Boost::headers CLI11::CLI11 ${openssl})

# All that a program needs that embeds Proa: what proa/raft.hpp and proa/asio.hpp declare.
add_library(proa::proa ALIAS proa_runtime)
