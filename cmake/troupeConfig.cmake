# The package of `make install`: find_package(troupe) gives troupe_app().
cmake_minimum_required(VERSION 3.25...4.4)

# With /bin first in the PATH, CMake finds the Debian package in /lib, which is a link to /usr/lib.
if(CMAKE_CURRENT_LIST_DIR STREQUAL "/lib/cmake/troupe" AND IS_SYMLINK /lib)
  include(/usr/lib/cmake/troupe/troupeConfig.cmake)
  return()
endif()

# CMake would scan an app's own targets for modules, with a program that Debian's clang lacks.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT CMAKE_CXX_COMPILER_CLANG_SCAN_DEPS
   AND NOT DEFINED CMAKE_CXX_SCAN_FOR_MODULES)
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
endif()

list(PREPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_LIST_DIR}")
include("${CMAKE_CURRENT_LIST_DIR}/dependencies.cmake")
list(POP_FRONT CMAKE_MODULE_PATH)
include("${CMAKE_CURRENT_LIST_DIR}/troupe_app.cmake")

cmake_path(GET CMAKE_CURRENT_LIST_DIR PARENT_PATH troupe_prefix) # PREFIX/lib/cmake/troupe
cmake_path(GET troupe_prefix PARENT_PATH troupe_prefix)
cmake_path(GET troupe_prefix PARENT_PATH troupe_prefix)

add_executable(troupe::generator IMPORTED)
set_target_properties(troupe::generator PROPERTIES
  IMPORTED_LOCATION "${troupe_prefix}/bin/protoc-gen-troupe")

add_library(troupe::kit STATIC IMPORTED)
set_target_properties(troupe::kit PROPERTIES
  IMPORTED_LOCATION "${troupe_prefix}/lib/libtroupe.a"
  INTERFACE_INCLUDE_DIRECTORIES "${troupe_prefix}/include"
  INTERFACE_LINK_LIBRARIES "${TROUPE_APP_DEPENDENCIES}")

add_library(troupe::test_main STATIC IMPORTED)
set_target_properties(troupe::test_main PROPERTIES
  IMPORTED_LOCATION "${troupe_prefix}/lib/libtroupe_test_main.a")

# For apps that were written for release 0.1.
add_library(troupe::legacy INTERFACE IMPORTED)
set_target_properties(troupe::legacy PROPERTIES
  INTERFACE_INCLUDE_DIRECTORIES "${troupe_prefix}/include/troupe-legacy"
  INTERFACE_LINK_LIBRARIES troupe::kit)

enable_testing() # For the TESTS of troupe_app().
