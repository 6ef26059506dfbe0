cmake_minimum_required(VERSION 4.4)
project(counter LANGUAGES CXX)

find_package(proa REQUIRED)

add_executable(counter ../../../examples/counter.cpp)
target_link_libraries(counter PRIVATE proa::proa)
