if(PROA_TLS)
  set(tls certificates.cpp tls.cpp tls_credentials.cpp tls_engine.cpp tls_errors.cpp
          tls_files_watch.cpp tls_handshake.cpp tls_renewal.cpp tls_stream.cpp)
  set(openssl OpenSSL::SSL)
else()
  set(tls without_tls.cpp)
  set(openssl "")
endif()

proa_library(runtime
  LAYER   5
  DEPS    base model port store transport node
  HEADERS asio.hpp asio_runtime.hpp certificates.hpp disk_storage.hpp open.hpp posix_file_system.hpp
          queued_logger.hpp runtime_options.hpp spdlog_logger.hpp tcp.hpp tcp_transport.hpp tls.hpp
  SOURCES asio_runtime.cpp clock.cpp direct_writer.cpp disk_storage.cpp
          embedded_runtime.cpp host_resolver.cpp huge_pages.cpp lane_pool.cpp loop_runtime.cpp loop_takeover.cpp
          open.cpp os_thread.cpp posix_file.cpp posix_file_system.cpp queued_logger.cpp socket_events.cpp
          spdlog_logger.cpp system_error.cpp tcp.cpp tcp_dialing.cpp tcp_listener.cpp tcp_stream.cpp
          tcp_transport.cpp timer_heap.cpp tls_files.cpp turn.cpp vanished_peers.cpp watchdog.cpp
          ${tls}
  TESTS   accept_test.cpp asio_runtime_test.cpp async_get_test.cpp
          blocked_server_test.cpp host_names_test.cpp huge_pages_test.cpp lane_pool_test.cpp
          loop_takeover_test.cpp moved_name_test.cpp net_over_tcp_test.cpp open_test.cpp os_thread_test.cpp posix_file_system_test.cpp
          queued_logger_test.cpp socket_events_test.cpp spdlog_logger_test.cpp streams_test.cpp tcp_test.cpp three_servers_test.cpp timer_heap_test.cpp
          byte_pipe_threads_test.cpp foreign_snapshot_files_test.cpp post_queue_test.cpp removed_files_test.cpp
          tls_files_test.cpp tls_stream_test.cpp tls_test.cpp turn_test.cpp watchdog_test.cpp
  TEST_DEPS wire
  LINK    Threads::Threads Boost::headers CLI11::CLI11 ${openssl} spdlog::spdlog)

# All that a program needs that embeds Proa: what proa/raft.hpp and proa/asio.hpp declare.
add_library(proa::proa ALIAS proa_runtime)
