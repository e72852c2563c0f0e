troupe_script_test(building_test 3 45 FOLDERS apps/kit NEEDS package)
troupe_script_test(examples_test 4 175 LONG FOLDERS apps/kit apps/entry router/actors
  NEEDS package)
troupe_script_test(actors_test 1 8 FOLDERS apps/kit NEEDS switchboard_app)
troupe_script_test(mistakes_test 4 10 LONG FOLDERS apps/kit NEEDS protoc-gen-troupe)
troupe_script_test(shop_test 3 40 LONG FOLDERS apps/mall router/front)
troupe_script_test(run_test 4 50 LONG FOLDERS apps/mall monitor/live monitor/console)

troupe_script_covers(examples_test cmake examples)
troupe_script_case(examples_test test_hello 40)
troupe_script_case(run_test Run 20)

troupe_script_form(building_test 8 1500)
troupe_script_form(examples_test 4 420)

troupe_script_test(lean_build_test 4 25 LONG FOLDERS apps/node)
troupe_script_form(lean_build_test 8 600)

set_property(TEST "integration: building_test LONG=1" "integration: lean_build_test LONG=1"
  APPEND PROPERTY LABELS rebuild)

troupe_script_test(relocation_test 2 10 FOLDERS apps/local apps/troupe NEEDS troupe_protoc)
troupe_script_covers(relocation_test cmake packaging)
