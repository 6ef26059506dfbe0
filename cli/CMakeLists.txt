if(NOT TARGET proa_server_process)
  message(STATUS "The program proa is left out: it needs toml++ and prometheus-cpp (tools/setup)")
  return()
endif()

proa_library(cli
  LAYER   9
  DEPS    base model port transport node runtime server_admin server_redis server_process
  HEADERS admin_client.hpp backup_file.hpp child_process.hpp cluster_view.hpp
          cluster_options.hpp commands.hpp demo_cluster.hpp demo_load.hpp demo_script.hpp
          demo_signals.hpp exit.hpp output.hpp program.hpp redis_client.hpp service_manager.hpp
  SOURCES admin_client.cpp backup_command.cpp backup_file.cpp child_process.cpp
          cluster_options.cpp cluster_view.cpp demo_cluster.cpp demo_command.cpp demo_keys.cpp
          demo_load.cpp demo_script.cpp demo_signals.cpp leader_command.cpp member_command.cpp
          output.cpp program.cpp recover_command.cpp redis_client.cpp serve_command.cpp
          service_manager.cpp status_command.cpp tls_command.cpp version_command.cpp
  LINK    CLI11::CLI11 Boost::headers Boost::json
  TESTS   backup_file_test.cpp cluster_view_test.cpp output_test.cpp)
