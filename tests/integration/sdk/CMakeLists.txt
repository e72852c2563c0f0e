troupe_script_test(sdk_mistakes_test 4 45 LONG FOLDERS router/grpc)
troupe_script_test(sdk_python_test 3 30 LONG FOLDERS router/grpc router/actors/listing)
troupe_script_test(sdk_typescript_test 3 45 LONG FOLDERS router/grpc router/actors/listing)
troupe_script_test(sdk_tickets_test 4 50 LONG FOLDERS router/grpc router/actors/listing)

troupe_script_covers(sdk_mistakes_test sdk examples/tickets)
troupe_script_covers(sdk_python_test sdk/python)
troupe_script_covers(sdk_tickets_test sdk examples/tickets)
troupe_script_covers(sdk_typescript_test sdk/typescript)
