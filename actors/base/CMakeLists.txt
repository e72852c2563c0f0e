troupe_library(NAME base
  SOURCES
    assert.cpp
    bytes.cpp
    config.cpp
    config_key.cpp
    config_value.cpp
    disk.cpp
    error.cpp
    ids.cpp
    line_limit.cpp
    log.cpp
    log_queue.cpp
    metrics.cpp
    nearest.cpp
    posix_folder.cpp
    posix_thread.cpp
    random.cpp
    text.cpp
    glob.cpp
  DEPS CAF::core ISAL::isal spdlog::spdlog)
