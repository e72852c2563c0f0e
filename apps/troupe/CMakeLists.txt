set(sources main.cpp optimised_strings.cpp)
if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize") # Sanitizers must see each block that is freed.
  list(APPEND sources allocation.cpp)
endif()
troupe_program(NAME troupe SOURCES ${sources} DEPS troupe::entry)
