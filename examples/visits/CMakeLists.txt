cmake_minimum_required(VERSION 3.25...4.4)
project(visits CXX)
find_package(troupe REQUIRED)
troupe_app(visits INSTALL SOURCES main.cpp PROTOS visits.proto TESTS visits_test.cpp)
