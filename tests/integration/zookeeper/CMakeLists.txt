troupe_script_test(dubbo_test 2 30 FOLDERS router/dubbo/import router/dubbo/registry
  NEEDS mirror_app)
troupe_script_test(zookeeper_test 2 55 LONG FOLDERS router/zookeeper router/backups)
troupe_script_test(zookeeper_comparison_test 3 6 FOLDERS router/zookeeper)
troupe_script_test(dubbo_java_test 1 30 LONG FOLDERS router/dubbo/registry router/grpc/providers)

troupe_script_sanitize(zookeeper_comparison_test)

troupe_script_form(zookeeper_comparison_test 3 90)
troupe_script_form(zookeeper_test 2 70)
