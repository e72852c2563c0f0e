troupe_script_test(log_io_test 1 5 FOLDERS storage/log storage/shards actors/os)
troupe_script_test(shard_failover_test 3 45 LONG FOLDERS storage router/data)
troupe_script_test(grow_and_shrink_test 4 30 LONG FOLDERS storage router/data)
troupe_script_test(slot_moves_test 3 30 LONG FOLDERS storage router/data router/actors/jobs)
troupe_script_test(kill_all_test 3 12 FOLDERS storage)
troupe_script_test(durable_write_test 2 20 FOLDERS storage)
troupe_script_test(damaged_replicas_test 1 35 LONG FOLDERS storage)
troupe_script_test(lost_data_test 1 110 LONG
  FOLDERS storage cluster/link cluster/founding apps/node)
troupe_script_test(lost_records_test 1 6 FOLDERS storage router/data)
troupe_script_test(resync_test 2 18 FOLDERS storage)

troupe_script_case(slot_moves_test test_status_shows_a_move_until_it_ends 8)

troupe_script_form(damaged_replicas_test 1 65)
troupe_script_form(kill_all_test ALONE 35)
troupe_script_form(lost_data_test 1 160)
troupe_script_form(resync_test 4 90)
troupe_script_form(shard_failover_test ALONE 45)
