troupe_script_test(up_down_test 2 105 LONG FOLDERS apps/local apps/node cluster)
troupe_script_test(caught_up_test 2 25 LONG FOLDERS apps/node monitor/health monitor/http)
troupe_script_test(first_cluster_test 2 35 FOLDERS apps/setup router/join)
troupe_script_test(changed_machine_test 2 45 LONG FOLDERS apps/setup router/join)
troupe_script_test(joining_test 1 8 FOLDERS cluster/link cluster/founding)
troupe_script_test(replaced_node_test 1 70 LONG FOLDERS storage/catalog apps/shell router/access)

troupe_script_form(joining_test ALONE 45)
