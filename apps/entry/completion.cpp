#include "apps/entry/completion.hpp"

#include "apps/entry/flag_texts.hpp"

#include <string_view>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

/// One word for bash and zsh, in which nothing is expanded.
std::string shell_word(std::string_view text) {
  auto result = std::string{"'"};
  for (const auto c : text)
    if (c == '\'')
      result += "'\\''";
    else
      result += static_cast<unsigned char>(c) < ' ' ? ' ' : c;
  return result + "'";
}

/// Different programs get different functions, also `a-b` and `a_b`.
std::string completer_of(const std::string& program) {
  auto result = std::string{"_troupe_complete_"};
  for (const auto c : program)
    if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'))
      result += c;
    else
      result += fmt::format("_{:02x}", static_cast<unsigned char>(c));
  return result;
}

// The flags of settings have no name for their value.
bool takes_file(const app_flag& x) {
  return x.value.starts_with("FILE") || x.value == "PATH"
         || (x.value.empty() && x.name.ends_with("file"));
}

bool takes_folder(const app_flag& x) {
  return x.value.starts_with("DIR") || (x.value.empty() && x.name.ends_with("dir"));
}

/// The program as a command.
app_command whole_program(const std::vector<app_command>& commands) {
  const auto ignore = [](const std::string&) { return error{}; };
  return {
    .name = "",
    .about = "",
    .flags = {{"--version", "", "print the version", flag_target{ignore, true}}},
    .commands = commands};
}

/// The branches of the two `case` statements in `bash_form`.
struct bash_cases {
  std::string steps;
  std::string offers;
};

/// An option of `compopt`, or "text".
std::string bash_value(const app_flag& x) {
  if (takes_file(x))
    return "default";
  return takes_folder(x) ? "dirnames" : "text";
}

void add_bash_cases(bash_cases& into, const std::string& path, const app_command& x) {
  auto flags = std::string{"--help"};
  auto argument = std::string{"''"};
  for (const auto& flag : x.flags) {
    if (flag.hidden)
      continue;
    const auto names = flag_names(flag);
    if (names.empty())
      argument = bash_value(flag);
    for (const auto& name : names) {
      flags += " " + shell_word(name);
      if (!flag.into.is_switch())
        into.steps += fmt::format(
          "      {}) value={} ;;\n", shell_word(fmt::format("{} {}", path, name)),
          bash_value(flag));
    }
  }
  auto commands = std::string{};
  for (const auto& child : x.commands) {
    const auto below = fmt::format("{} {}", path, child.name);
    commands += (commands.empty() ? "" : " ") + shell_word(child.name);
    into.steps += fmt::format("      {}) path+=\" $word\" ;;\n", shell_word(below));
    add_bash_cases(into, below, child);
  }
  into.offers += fmt::format(
    "    {}) commands=({}) flags=({}) argument={} ;;\n", shell_word(path), commands,
    flags, argument);
}

// bash splits --flag=value into three words.
constexpr auto bash_form = R"bash(# shellcheck shell=bash
{function}() {{
  local current=${{COMP_WORDS[COMP_CWORD]}} path='' value='' argument='' word
  local -a commands=() flags=()
  for word in "${{COMP_WORDS[@]:1:COMP_CWORD-1}}"; do
    if [[ -n $value ]]; then
      [[ $word == = ]] || value=''
      continue
    fi
    case "$path $word" in
{steps}    esac
  done
  case $path in
{offers}  esac
  COMPREPLY=()
  [[ -n $value || $current == -* ]] || value=$argument
  if [[ -n $value ]]; then
    [[ $value == text ]] || compopt -o "$value"
    return 0
  fi
  [[ $current != -* && ${{#commands[@]}} -gt 0 ]] || commands=("${{flags[@]}}")
  for word in "${{commands[@]}}"; do
    [[ $word != "$current"* ]] || COMPREPLY+=("$word")
  done
}}
complete -F {function} -- {program}
)bash";

/// For a field of a specification of `_arguments` or `_describe`.
std::string zsh_field(std::string_view text, std::string_view special = "\\:[]") {
  auto result = std::string{};
  for (const auto c : text) {
    if (special.find(c) != std::string_view::npos)
      result += '\\';
    result += c;
  }
  return result;
}

/// The specifications for `_arguments`, each on a line that continues the one before.
std::string zsh_flag(const app_flag& x) {
  const auto* action = takes_folder(x) ? "_files -/" : " ";
  const auto value = fmt::format(
    ":{}:{}", zsh_field(x.value.empty() ? "VALUE" : x.value),
    takes_file(x) ? "_files" : action);
  const auto* repeats = x.into.repeats() ? "*" : "";
  const auto names = flag_names(x);
  if (names.empty())
    return " \\\n    " + shell_word(repeats + value);
  auto result = std::string{};
  for (const auto& name : names) {
    const auto* joint = name.starts_with("--") ? "=" : "+";
    const auto is_switch = x.into.is_switch();
    result += " \\\n    ";
    result += shell_word(fmt::format(
      "{}{}{}[{}]{}", repeats, name, is_switch ? "" : joint, zsh_field(x.about),
      is_switch ? "" : value));
  }
  return result;
}

/// The function that completes a command, and those of its sub-commands.
std::string zsh_functions(const std::string& function, const app_command& x) {
  auto flags = std::string{"'--help[explain the command]'"};
  for (const auto& flag : x.flags)
    flags += flag.hidden ? "" : zsh_flag(flag);
  if (x.commands.empty())
    return fmt::format("{}() {{\n  _arguments {}\n}}\n", function, flags);
  auto commands = std::string{};
  auto calls = std::string{};
  auto below = std::string{};
  auto number = 0;
  for (const auto& child : x.commands) {
    const auto its = fmt::format("{}__{}", function, ++number);
    commands += fmt::format(
      "    {}\n",
      shell_word(zsh_field(child.name, "\\:") + ":" + zsh_field(child.about, "\\")));
    calls += fmt::format("    rest:{}) {} ;;\n", shell_word(child.name), its);
    below += zsh_functions(its, child);
  }
  return fmt::format(
    R"zsh({}() {{
  local curcontext=$curcontext state state_descr line
  local -A opt_args
  local -a subcommands=(
{}  )
  _arguments -C {} \
    '(-): :->command' '(-)*:: :->rest' && return
  case $state:$words[1] in
    command:*) _describe command subcommands ;;
{}    *) return 1 ;;
  esac
}}
{})zsh",
    function, commands, flags, calls, below);
}

} // namespace

std::string
bash_completion(const std::string& program, const std::vector<app_command>& commands) {
  auto cases = bash_cases{};
  add_bash_cases(cases, "", whole_program(commands));
  return fmt::format(
    fmt::runtime(bash_form), fmt::arg("function", completer_of(program)),
    fmt::arg("steps", cases.steps), fmt::arg("offers", cases.offers),
    fmt::arg("program", shell_word(program)));
}

std::string
zsh_completion(const std::string& program, const std::vector<app_command>& commands) {
  const auto function = completer_of(program);
  // zsh runs a file of `fpath` at each completion, and only then has `compstate`.
  return fmt::format(
    "#compdef {0}\n{1}"
    "if (( $+compstate )); then\n"
    "  {2} \"$@\"\n"
    "else\n"
    "  (( $+functions[compdef] )) || {{ autoload -Uz compinit && compinit -i -D; }}\n"
    "  compdef {2} {3}\n"
    "fi\n",
    program.substr(0, program.find('\n')),
    zsh_functions(function, whole_program(commands)), function, shell_word(program));
}

} // namespace troupe::apps
