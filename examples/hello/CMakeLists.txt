cmake_minimum_required(VERSION 3.25...4.4)
project(hello CXX)
find_package(troupe REQUIRED)
troupe_app(hello INSTALL SOURCES main.cpp PROTOS hello.proto TESTS hello_test.cpp)
