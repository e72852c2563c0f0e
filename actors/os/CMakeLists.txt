troupe_library(NAME actors_os LEVEL 1
  SOURCES
    file_lock.cpp
    posix_disk.cpp
    posix_program.cpp
    process.cpp
    read_text.cpp
    system_error.cpp
  DEPS troupe::actors_base)
