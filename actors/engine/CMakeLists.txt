troupe_library(NAME actors_engine
  SOURCES
    asio_loop.cpp
    asio_queue.cpp
    asio_scheduler.cpp
    asio_watchdog.cpp
    asio_workers.cpp
    behavior.cpp
    directory.cpp
    engine_config.cpp
    in_worker.cpp
    lean_messages.cpp
    node_clock.cpp
    posix_cores.cpp
    supervisor.cpp
    supervisor_actor.cpp
    system_config.cpp
  DEPS troupe::actors_base Boost::headers)
