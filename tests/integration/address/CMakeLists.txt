troupe_script_test(address_test 3 115 LONG
  FOLDERS router/address actors/net router/sql/port router/redis/port apps/node)

troupe_script_case(address_test test_a_stop_lets_transactions_end 15)

troupe_script_form(address_test ALONE 180)
