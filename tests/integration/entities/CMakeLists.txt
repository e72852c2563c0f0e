troupe_script_test(stored_types_test 1 40 FOLDERS router/actors/types apps/local NEEDS till_app)
troupe_script_test(failed_messages_test 1 18 FOLDERS router/actors router/backups NEEDS till_app)
troupe_script_test(timers_test 1 20 FOLDERS router/actors apps/kit NEEDS till_app)
troupe_script_test(small_memory_test 2 10 FOLDERS router/actors storage/store NEEDS till_app)
troupe_script_test(saga_outage_test 3 55 LONG FOLDERS router/actors)
troupe_script_test(listing_test 2 12 FOLDERS router/actors/listing monitor/console NEEDS archive_app)

troupe_script_form(timers_test 4 630)
troupe_script_form(small_memory_test 4 1800)
