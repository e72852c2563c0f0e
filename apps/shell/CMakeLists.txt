troupe_library(NAME apps_shell
  COLD
    command.cpp
    completion.cpp
    help.cpp
    history_file.cpp
    interpreter.cpp
    key_commands.cpp
    line_editor.cpp
    rules_command.cpp
    shell_command.cpp
    text_table.cpp
    user_name.cpp
    words.cpp
  DEPS troupe::apps_node troupe::router_dubbo_import LibEdit::libedit)
