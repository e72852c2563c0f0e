troupe_script_test(first_release_test 4 65 LONG FOLDERS apps/legacy apps/node NEEDS package)
troupe_script_test(earlier_data_test 3 105 FOLDERS apps/migration apps/mall storage router/actors
  NEEDS till_app)
troupe_script_test(earlier_examples_test 3 45 LONG
  FOLDERS apps/node router/front router/grpc router/rules)

troupe_script_covers(earlier_examples_test examples sdk)
troupe_script_case(earlier_examples_test test_settings 5)
troupe_script_case(first_release_test test_limit_metric_and_mall 5)
