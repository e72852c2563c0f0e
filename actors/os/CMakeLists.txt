troupe_library(NAME actors_os LEVEL 1
  SOURCES
    fiber.cpp
    file_lock.cpp
    posix_disk.cpp
    posix_program.cpp
    posix_write_ring.cpp
    posix_write_thread.cpp
    process.cpp
    read_text.cpp
    system_error.cpp
  DEPS troupe::actors_base Boost::context Uring::uring Threads::Threads)
