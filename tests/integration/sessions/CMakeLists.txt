troupe_script_test(session_clients_test 2 15 FOLDERS router/sessions router/redis)
troupe_script_test(tomcat_sessions_test 2 25 FOLDERS router/sessions router/front
  NEEDS ${session_manager})
troupe_script_test(tomcat_contract_test 4 50 LONG FOLDERS router/sessions NEEDS ${session_manager})

troupe_script_covers(tomcat_contract_test integrations/tomcat)
