troupe_test(RING unit
  SOURCES
    definitions_test.cpp
    inserts_test.cpp
    plan_test.cpp
    rows_test.cpp
  DEPS troupe::router_sql_plan)

troupe_fuzzer(sql_plan_fuzz.cpp
  router/sql/protocol/lexer.cpp
  router/sql/plan/binding.cpp router/sql/plan/definitions.cpp
  router/sql/plan/edits.cpp router/sql/plan/input.cpp router/sql/plan/inserts.cpp
  router/sql/plan/keys.cpp router/sql/plan/others.cpp router/sql/plan/plan.cpp
  router/sql/syntax/query.cpp router/sql/plan/rows.cpp
  router/sql/plan/sessions.cpp router/sql/plan/shows.cpp router/sql/plan/spread.cpp
  router/sql/plan/table_lists.cpp router/sql/syntax/tokens.cpp
  DEPS troupe::router_sql_plan)
