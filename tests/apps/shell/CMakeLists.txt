troupe_test(RING unit
  SOURCES
    node_commands_test.cpp
    shell_command_test.cpp
    shell_completion_test.cpp
    shell_inject_test.cpp
    shell_interpreter_test.cpp
    shell_options_test.cpp
    shell_text_table_test.cpp
    shell_words_test.cpp
  DEPS troupe::apps_shell)

troupe_test(RING integration
  SOURCES shell_history_file_test.cpp
  DEPS troupe::apps_shell)
