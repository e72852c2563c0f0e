troupe_program(NAME troupe SOURCES main.cpp optimised_strings.cpp DEPS troupe::ledger)

set(fact_DESCRIPTION "runtime for stateful services on a fault-tolerant cluster")
set(fact_LICENSE "${PROJECT_SOURCE_DIR}/LICENSE")
troupe_package(troupe fact "PACKAGE_BUILD_DIR=${PROJECT_BINARY_DIR}")
add_dependencies(troupe-deb package)
