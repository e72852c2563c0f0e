troupe_test(RING unit
  SOURCES
    copy_transfer_test.cpp
    copy_wire_test.cpp
    incoming_copy_test.cpp
  DEPS troupe::actors_sim troupe::storage_checkpoint)
