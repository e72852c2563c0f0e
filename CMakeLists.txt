cmake_minimum_required(VERSION 3.25...4.4)
project(troupe VERSION 0.5.0 LANGUAGES C CXX)

list(PREPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # There are none, and a scan preprocesses each source again.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bin")

# Links a program in about a second. The default linker needs ten.
find_program(MOLD_PROGRAM mold)
if(MOLD_PROGRAM)
  add_link_options(-fuse-ld=mold)
endif()

# Each library that is loaded slows down the search for the symbols of all others.
add_link_options(LINKER:--as-needed)

# Templates and RocksDB bring much code that nothing calls.
add_link_options(LINKER:--gc-sections)

# The order is the layering: each folder may use those before it (tests/tidy/layering.py).
# Folders between two empty lines are a group, whose sources are compiled together.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cmake/folders.txt)
file(READ cmake/folders.txt groups)
string(REPLACE "\r" "" groups "${groups}")
set(TROUPE_WITHOUT "" CACHE STRING "Features to leave out, with all tests: sql, front or sql;front")
foreach(feature IN LISTS TROUPE_WITHOUT)
  if(NOT feature MATCHES "^(sql|front)$")
    message(FATAL_ERROR "TROUPE_WITHOUT takes sql and front, not '${feature}'")
  endif()
  string(REGEX REPLACE "(router|apps)/${feature}[^\n]*\n" "" groups "${groups}")
  string(TOUPPER "TROUPE_WITHOUT_${feature}" macro)
  list(APPEND TROUPE_WITHOUT_MACROS ${macro})
endforeach()
string(REGEX MATCHALL "[^\n]+" TROUPE_FOLDERS "${groups}")
string(REGEX MATCHALL "[^\n]+\n\n" TROUPE_ENDS_OF_GROUPS "${groups}\n\n")
list(TRANSFORM TROUPE_ENDS_OF_GROUPS STRIP)

if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  # The build leaves out what it has not found, so it looks again when packages have changed.
  if(EXISTS /var/lib/dpkg/status)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS /var/lib/dpkg/status)
  endif()
else()
  include(troupe_subproject)
endif()

# For the precompiled header. Apps do not get these: ccache would return an old __DATE__.
# In its depend mode, ccache does not preprocess a source before it is compiled. Without
# `locale`, a shell with another LANG would compile everything again.
set(TROUPE_CCACHE_SETTINGS
  CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1 CCACHE_SLOPPINESS=pch_defines,time_macros,locale)

include(dependencies)
include(troupe_library)
include(troupe_app)
if(PROJECT_IS_TOP_LEVEL)
  include(troupe_test)
  enable_testing()
endif()

foreach(folder IN LISTS TROUPE_FOLDERS)
  if(folder STREQUAL "apps/base") # Only apps/ knows which features a program has.
    add_compile_definitions(${TROUPE_WITHOUT_MACROS})
  endif()
  # The console is a page, which monitor/http embeds.
  if(NOT folder STREQUAL "monitor/console")
    add_subdirectory(${folder})
  endif()
endforeach()
if(PROJECT_IS_TOP_LEVEL AND NOT TROUPE_WITHOUT)
  add_subdirectory(integrations/tomcat)
  add_subdirectory(tests)
endif()
