# Compiler options of our own targets. ProaLibrary.cmake links `proa_options` privately, so programs that
# embed the library do not get them.

if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  find_program(PROA_CCACHE ccache)
  if(PROA_CCACHE)
    set(CMAKE_CXX_COMPILER_LAUNCHER ${PROA_CCACHE})
  endif()
endif()

set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

add_library(proa_options INTERFACE)
target_compile_options(proa_options INTERFACE
  -Wall -Wextra -Wpedantic -Wconversion -Wshadow
  # With -O3 or sanitizers g++ has false alarms for std::variant. Other builds keep this warning.
  $<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Release>>:-Wno-maybe-uninitialized>
  $<$<BOOL:${PROA_WERROR}>:-Werror>)
# In a unity build g++ takes each source for a header, which must not use the types of unnamed namespaces.
if(PROA_UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(proa_options INTERFACE -Wno-subobject-linkage)
endif()
if(PROA_SANITIZE AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(proa_options INTERFACE -Wno-maybe-uninitialized)
endif()
# On x86, g++ otherwise clears and copies small objects with `rep stos` and `rep movs`. They take longer
# than a call of memset or memcpy.
include(CheckCXXCompilerFlag)
check_cxx_compiler_flag(-mstringop-strategy=libcall PROA_HAS_STRINGOP_STRATEGY)
if(PROA_HAS_STRINGOP_STRATEGY)
  target_compile_options(proa_options INTERFACE $<$<NOT:$<CONFIG:Debug>>:-mstringop-strategy=libcall>)
endif()

# For the copy of the tree that contains the known bugs (tests/mutants). They change inline functions
# too, so every file needs the same definition.
if(PROA_MUTANTS)
  add_compile_definitions(PROA_MUTANTS=1)
endif()

if(PROA_SANITIZE)
  add_compile_options(-fsanitize=${PROA_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${PROA_SANITIZE})
  # The sanitizer does not know the fences of Asio. A lock beside each of them it does know.
  if(PROA_SANITIZE MATCHES "thread" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options(-Wno-tsan)
  endif()
endif()
