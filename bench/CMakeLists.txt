# Benchmarks, one folder for each kind.
file(GLOB folders RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS */CMakeLists.txt)
foreach(folder IN LISTS folders)
  get_filename_component(folder ${folder} DIRECTORY)
  add_subdirectory(${folder})
endforeach()

find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
add_test(NAME bench.Report COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/report_test.py)
