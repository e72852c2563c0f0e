troupe_archive(troupe_test_support)
troupe_compile(troupe_test_support 0 support/source_path.cpp support/inprocess_transport.cpp)
troupe_compile(troupe_test_support 1 support/test_main.cpp)
# The one object that differs between checkouts.
set_source_files_properties(support/source_path.cpp PROPERTIES
  COMPILE_DEFINITIONS TROUPE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
target_link_libraries(troupe_test_support
  PUBLIC doctest::doctest troupe::actors_remote PRIVATE troupe_warnings)

# All programs get it, also those that are shipped.
if(TROUPE_SANITIZED)
  add_library(troupe_sanitizers OBJECT)
  if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=thread")
    target_sources(troupe_sanitizers PRIVATE support/thread_sanitizer.cpp)
  else()
    target_sources(troupe_sanitizers PRIVATE support/address_sanitizer.cpp)
  endif()
  target_link_libraries(troupe_sanitizers PUBLIC CAF::core ${CMAKE_DL_LIBS})
endif()

# A folder's tests appear with the folder's first test.
foreach(folder IN LISTS TROUPE_FOLDERS ITEMS simulation integration bench tidy)
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt")
    add_subdirectory(${folder})
  endif()
endforeach()

# For each suite, its program and the flag that selects it.
get_property(suites GLOBAL PROPERTY TROUPE_SUITES)
file(WRITE "${PROJECT_BINARY_DIR}/suites.txt" "${suites}")
