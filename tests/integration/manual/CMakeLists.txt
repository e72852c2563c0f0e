troupe_script_test(snippets_test 4 110 LONG FOLDERS apps/kit NEEDS package)
troupe_script_test(tutorial_test 4 170 LONG FOLDERS apps/lab apps/local apps/shell apps/kit
  NEEDS package)
troupe_script_test(guides_test 2 290 LONG FOLDERS apps/local apps/shell)

troupe_script_covers(guides_test
  docs/services docs/redis docs/proxy docs/sql docs/operate examples sdk)
set(visits ../../../examples/servlet/src/main/proto/visits.proto)
set_property(TEST "integration: guides_test" PROPERTY REQUIRED_FILES
  "${CMAKE_CURRENT_SOURCE_DIR}/${visits}")
troupe_script_covers(snippets_test cmake examples integration/manual/snippets)
troupe_script_covers(tutorial_test docs/start examples/visits)
troupe_script_case(guides_test test_packages_and_images_are_named_with_this_version 1)
