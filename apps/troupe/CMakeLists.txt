troupe_program(NAME troupe SOURCES main.cpp optimised_strings.cpp DEPS troupe::entry)
