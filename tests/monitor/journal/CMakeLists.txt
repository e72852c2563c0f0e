troupe_test(RING unit
  SOURCES journal_test.cpp
  DEPS troupe::monitor_journal)
