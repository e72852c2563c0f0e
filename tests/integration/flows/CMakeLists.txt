set(of_messages router/actors/outbox router/grpc apps/run)
troupe_script_test(bad_messages_test 1 200 LONG FOLDERS ${of_messages})
troupe_script_test(checkout_faults_test 4 70 LONG FOLDERS ${of_messages})
troupe_script_test(fan_out_test 3 25 LONG FOLDERS ${of_messages})
troupe_script_test(flows_test 2 50 LONG FOLDERS ${of_messages})
troupe_script_test(slow_messages_test 1 150 LONG FOLDERS ${of_messages})
troupe_script_test(waiting_flows_test 3 40 LONG FOLDERS ${of_messages})

foreach(name IN ITEMS bad_messages_test checkout_faults_test fan_out_test flows_test
    slow_messages_test waiting_flows_test)
  troupe_script_covers(${name} sdk)
endforeach()
troupe_script_covers(checkout_faults_test examples/checkout)
troupe_script_covers(flows_test examples/checkout)
set_property(TEST "integration: flows_test"
  PROPERTY REQUIRED_FILES "${CMAKE_CURRENT_SOURCE_DIR}/chores/chores.proto")

troupe_script_case(flows_test PythonOrders.test_a_route 10)
troupe_script_case(slow_messages_test PythonChores.test_a_stopping_worker 12)

troupe_script_form(bad_messages_test ALONE 450)
troupe_script_form(checkout_faults_test 4 150)
troupe_script_form(fan_out_test ALONE 50)
troupe_script_form(slow_messages_test ALONE 400)
troupe_script_form(waiting_flows_test 4 500)
