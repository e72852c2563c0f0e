# snippets_test.py generates the classes of the .proto files, and compiles their messages once for
# all compilers.
cmake_minimum_required(VERSION 3.25...4.4)
project(snippets CXX)
find_package(troupe REQUIRED)

add_executable(app app.cpp shop.proto "${GENERATED}/messages.o")
target_include_directories(app PRIVATE ../../../.. "${GENERATED}")
target_link_libraries(app PRIVATE troupe::test_main troupe::kit)
target_link_options(app PRIVATE LINKER:--wrap=main)

add_executable(braces braces.cpp)
target_compile_options(braces PRIVATE -O2 -Wall -Wextra -Wshadow -Werror)
target_link_libraries(braces PRIVATE troupe::kit)
