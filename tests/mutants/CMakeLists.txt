find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)

add_test(NAME mutants.patches
         COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/patches_test.py)
