troupe_script_test(recovery_test 3 180 LONG
  FOLDERS apps/node apps/backup router/backups router/documents router/sql/keeper storage/space
    router/actors)

troupe_script_covers(recovery_test integration/recovery)
troupe_script_case(recovery_test Completeness 1)
