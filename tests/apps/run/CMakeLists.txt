troupe_test(RING unit SOURCES silence_watch_test.cpp DEPS troupe::apps_run)
