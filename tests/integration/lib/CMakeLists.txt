troupe_script_test(helpers_test 1 2 FOLDERS apps/local)
