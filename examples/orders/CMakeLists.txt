cmake_minimum_required(VERSION 3.25...4.4)
project(orders CXX)
find_package(troupe REQUIRED)
troupe_app(orders INSTALL SOURCES main.cpp PROTOS orders.proto TESTS orders_test.cpp)
