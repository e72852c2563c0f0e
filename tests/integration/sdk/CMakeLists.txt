troupe_script_test(sdk_asyncio_test 3 20 LONG FOLDERS router/grpc)
troupe_script_test(sdk_conformance_test 4 25 FOLDERS router/grpc)
troupe_script_test(sdk_earlier_test 3 45 LONG FOLDERS router/grpc)
troupe_script_test(sdk_mistakes_test 4 45 LONG FOLDERS router/grpc)
troupe_script_test(sdk_python_test 3 30 LONG FOLDERS router/grpc router/actors/listing)
troupe_script_test(sdk_typescript_test 3 45 LONG FOLDERS router/grpc router/actors/listing)
troupe_script_test(sdk_tickets_test 4 90 LONG FOLDERS router/grpc router/actors/listing)

troupe_script_covers(sdk_asyncio_test sdk/python)
troupe_script_covers(sdk_conformance_test sdk)
troupe_script_covers(sdk_mistakes_test sdk examples/tickets)
troupe_script_covers(sdk_python_test sdk/python)
troupe_script_covers(sdk_tickets_test sdk examples/tickets)
troupe_script_covers(sdk_typescript_test sdk/typescript)

# The driver compiles these files itself.
set(suite_protos ../../../sdk/conformance/book.proto ../../../sdk/conformance/suite.proto)
list(TRANSFORM suite_protos PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
set_property(TEST "integration: sdk_conformance_test" PROPERTY REQUIRED_FILES ${suite_protos})
