troupe_test(RING unit
  SOURCES
    description_test.cpp
    entity_service_test.cpp
    extension_test.cpp
    result_test.cpp
    service_object_test.cpp
    table_test.cpp
  DEPS troupe::kit)

troupe_test(RING simulation
  SOURCES
    jobs_sim.cpp
    outbox_sim.cpp
  DEPS troupe::kit)

troupe_generate(apps_kit_unit shop.proto)
troupe_generate(apps_kit_simulation shop.proto)

troupe_test_tool(miscompiled_method SOURCES miscompiled_method.cpp DEPS troupe::kit)
add_test(NAME "kit: a miscompiled method is recognised" COMMAND miscompiled_method)
troupe_label_test("kit: a miscompiled method is recognised" RING unit NEEDS miscompiled_method)
