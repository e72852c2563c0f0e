# A program with a service and a command that loads it, for tests of calls.
troupe_protos(troupe_counter_proto counter.proto)
troupe_test_tool(counter_app SOURCES counter_app.cpp counter_load.cpp
  DEPS troupe::entry troupe_counter_proto)

# A shop whose entities send each other messages, for tests of backups.
troupe_test_tool(till_app SOURCES till_app.cpp DEPS troupe::kit)
troupe_generate(till_app till.proto)

# A service that uses threads and actors.
troupe_test_tool(switchboard_app SOURCES switchboard_app.cpp DEPS troupe::kit)
troupe_generate(switchboard_app switchboard.proto)
