troupe_program(NAME troupe SOURCES main.cpp DEPS troupe::entry)
