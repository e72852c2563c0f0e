cmake_minimum_required(VERSION 3.25...4.4)
project(checkout CXX)
find_package(troupe REQUIRED)
troupe_app(checkout INSTALL SOURCES main.cpp PROTOS checkout.proto TESTS checkout_test.cpp)
