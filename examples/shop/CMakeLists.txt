cmake_minimum_required(VERSION 3.25...4.4)
project(shop CXX)
find_package(troupe REQUIRED)
troupe_app(shop INSTALL
  SOURCES accounts.cpp item.cpp main.cpp office.cpp version.cpp web.cpp
  PROTOS shop.proto
  LIBRARIES crypt
  TESTS shop_test.cpp)
