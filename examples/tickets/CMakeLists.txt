cmake_minimum_required(VERSION 3.25...4.4)
project(tickets CXX)
find_package(troupe REQUIRED)
troupe_app(tickets INSTALL SOURCES main.cpp PROTOS tickets.proto)
