troupe_test(RING unit
  SOURCES
    cron_test.cpp
    job_model_test.cpp
    job_text_test.cpp
    schedule_test.cpp
    shard_jobs_test.cpp
    time_zone_test.cpp
  DEPS troupe::router_actors_jobs)

troupe_test(RING actor
  SOURCES jobs_actor_test.cpp
  DEPS troupe::actors_sim troupe::router_actors_jobs)

troupe_test_tool(cron_times SOURCES cron_times.cpp DEPS troupe::router_actors_jobs)
# Debian's interpreter has python3-croniter; that of CMake may be another one.
add_test(NAME "cron: due times are those of croniter"
  COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/compare_with_croniter.py"
    $<TARGET_FILE:cron_times>)
troupe_label_test("cron: due times are those of croniter" RING unit NEEDS cron_times)
