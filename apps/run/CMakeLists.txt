troupe_library(NAME apps_run COLD command.cpp DEPS troupe::apps_node)
