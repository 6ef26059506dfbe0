# With PROA_HEADERS_ONLY: the C++ libraries from their headers alone, under the names that their packages
# give them. proa/store/format/boost_json.cpp compiles Boost.JSON.

function(_proa_from_headers target header)
  if(TARGET ${target})
    return()
  endif()
  string(MAKE_C_IDENTIFIER "PROA_${target}_headers" folder)
  find_path(${folder} ${header} ${ARGN})
  if(${folder})
    add_library(${target} INTERFACE IMPORTED)
    target_include_directories(${target} INTERFACE ${${folder}})
  endif()
endfunction()

find_package(Boost 1.75 QUIET CONFIG)
_proa_from_headers(Boost::headers boost/asio.hpp REQUIRED)
_proa_from_headers(Boost::json boost/json.hpp REQUIRED)
_proa_from_headers(CLI11::CLI11 CLI/CLI.hpp REQUIRED)
if(PROA_PROGRAM OR PROA_TESTS)
  _proa_from_headers(tomlplusplus::tomlplusplus toml++/toml.h)
endif()
