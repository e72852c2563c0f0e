troupe_library(NAME actors_base
  SOURCES
    address.cpp
    assert.cpp
    bytes.cpp
    config.cpp
    config_key.cpp
    config_value.cpp
    disk.cpp
    error.cpp
    glob.cpp
    ids.cpp
    iso_time.cpp
    letter_case.cpp
    line_limit.cpp
    log.cpp
    log_queue.cpp
    metrics.cpp
    nearest.cpp
    posix_cgroups.cpp
    posix_folder.cpp
    posix_log_file.cpp
    posix_thread.cpp
    random.cpp
    sip_hash.cpp
    text.cpp
  DEPS CAF::core ISAL::isal fmt::fmt spdlog::spdlog)
