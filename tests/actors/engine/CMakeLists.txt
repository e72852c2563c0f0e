troupe_test(RING unit
  SOURCES
    supervisor_config_test.cpp
    supervisor_model_test.cpp
    supervisor_test.cpp
  DEPS troupe::actors_engine)

troupe_test(RING actor
  SOURCES
    ask_each_test.cpp
    behavior_test.cpp
    inprocess_transport_test.cpp
    lean_messages_test.cpp
    node_clock_test.cpp
    supervisor_actor_test.cpp
    wake_timer_test.cpp
  DEPS troupe::actors_sim)

troupe_test(RING integration ALONE "turn_watchdog"
  SOURCES
    asio_idle_test.cpp
    asio_loop_test.cpp
    asio_wave_test.cpp
    boottime_clock_test.cpp
    posix_cores_test.cpp
  DEPS troupe::actors_engine)
