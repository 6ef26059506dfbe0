find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)

foreach(tool check_layers condition_scanner paper_map proa_library setup words)
  add_test(NAME tools.${tool} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${tool}_test.py)
endforeach()
add_test(NAME tools.this_tree COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/check_layers)
add_test(NAME tools.reference_pages
         COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/reference_pages $<TARGET_FILE:proa> --check)
