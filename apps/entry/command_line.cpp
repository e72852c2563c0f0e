#include "apps/entry/command_line.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/nearest.hpp"
#include "apps/base/build_words.hpp"
#include "apps/entry/flag_texts.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <deque>
#include <iostream>
#include <span>
#include <sstream>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>

namespace troupe::apps {

namespace {

constexpr auto exit_misuse = 2;

constexpr auto key_advice
  = "others can read the arguments of a command, so a key or token is never one. Give a token on "
    "the standard input or in TROUPE_TOKEN, and a key in a file";

/// Hides the keys and tokens in `text`, also those that were copied incompletely.
std::string without_keys(std::string text) {
  constexpr auto secret_digits_min = 16;
  constexpr auto start = std::string_view{"troupe-"};
  const auto is_digit
    = [](char x, bool) { return std::isxdigit(static_cast<unsigned char>(x)) != 0; };
  for (auto at = text.find(start); at != text.npos; at = text.find(start, at + 1)) {
    const auto word = text.substr(at, text.find_first_of(" \t\r\n'\"", at) - at);
    const auto is_key
      = word.find("-key:") != word.npos || word.starts_with("troupe-backup-key-");
    if (
      is_key
      && std::search_n(word.begin(), word.end(), secret_digits_min, true, is_digit)
           != word.end())
      text.replace(at, word.size(), "(a key)");
  }
  return text;
}

bool has_key(const std::string& text) { return without_keys(text) != text; }

/// A command and the CLI11 object that parses it.
struct parsed_command {
  const app_command* what;
  CLI::App* app;
  std::vector<CLI::Option*> options{}; // In the order of the flags, if it is named.
};

class command_line {
public:
  command_line(
    const std::string& program, const std::vector<app_command>& commands,
    std::span<char*> arguments)
      : arguments_{arguments}, root_{"Runs and operates clusters of nodes.", program} {
    root_.set_version_flag("--version", program + " " + program_version());
    root_.require_subcommand(0, 1);
    root_.allow_extras();
    for (const auto& x : commands)
      add(root_, x);
  }

  int run() {
    auto* const argv = arguments_.data();
    const auto argc = take_program(static_cast<int>(arguments_.size()), argv);
    try {
      root_.parse(argc, argv);
    } catch (const CLI::ParseError& x) {
      auto complaint = std::ostringstream{};
      const auto code = root_.exit(x, std::cout, complaint);
      std::cerr << without_keys(complaint.str());
      return code == EXIT_SUCCESS ? EXIT_SUCCESS : exit_misuse;
    }
    if (auto failure = check_all_known())
      return complain(
        std::any_of(argv, argv + argc, has_key) ? fail(ec::invalid_argument, key_advice)
                                                : failure);
    for (const auto& x : commands_)
      if (x.app == &used() && x.what->run)
        return run(x);
    std::cerr << used().help();
    return exit_misuse;
  }

private:
  /// The words after `--` belong to the argument PROGRAM..., if the command has one. CLI11 would
  /// split those in brackets. Returns the number of the others.
  int take_program(int argc, char** argv) {
    auto* const dashes = std::find(argv, argv + argc, std::string_view{"--"});
    for (const auto& x : commands_)
      if (
        dashes != argv + argc && argc > 1 && x.what->name == argv[1]
        && !x.what->flags.empty() && x.what->flags.back().value == "PROGRAM...") {
        program_.assign(dashes + 1, argv + argc);
        return static_cast<int>(dashes - argv);
      }
    return argc;
  }

  // CLI11 throws when two commands have the same name, which is a bug in the app's main.
  void add(CLI::App& parent, const app_command& x) {
    TROUPE_ASSERT(x.run != nullptr || !x.commands.empty());
    auto& command = *parent.add_subcommand(x.name, x.about);
    // `check_all_known` rejects unknown arguments and suggests similar ones.
    command.allow_extras();
    command.footer(x.details);
    auto options = std::vector<CLI::Option*>{};
    // CLI11 compares each new flag with all earlier ones, and there are hundreds.
    if (std::ranges::count(arguments_, std::string_view{x.name}) > 0)
      for (const auto& flag : x.flags)
        options.push_back(add(command, flag));
    commands_.push_back({&x, &command, std::move(options)});
    for (const auto& child : x.commands)
      add(command, child);
  }

  static CLI::Option* add(CLI::App& command, const app_flag& flag) {
    const auto about = flag_help(flag);
    auto* option = flag.into.is_switch() ? command.add_flag(flag.name, about)
                                         : command.add_option(flag.name, about);
    if (!flag.into.is_switch())
      option->type_name(flag.value)->expected(1);
    if (flag.into.repeats())
      option->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    if (flag.into.repeats() && !flag.name.starts_with('-'))
      option->expected(1, -1)->allow_extra_args();
    return option->group(flag.hidden ? "" : flag.group);
  }

  /// Commands quote the names of files and nodes in their messages.
  static error read(const app_flag& flag, const std::string& text) {
    const auto is_place
      = flag.value == "FILE" || flag.value == "HOST:PORT" || flag.name.ends_with("_file");
    return is_place && has_key(text) ? fail(ec::invalid_argument, key_advice)
                                     : flag.into.read(text);
  }

  int run(const parsed_command& x) {
    for (std::size_t i = 0; i < x.options.size(); ++i) {
      const auto& flag = x.what->flags[i];
      if (x.options[i]->count() == 0)
        continue;
      for (const auto& text : x.options[i]->results())
        if (const auto why = read(flag, text))
          return complain(fail(
            ec::invalid_argument,
            flag.name.substr(flag.name.find(',') + 1) + ": " + sentence_of(why)));
    }
    for (const auto& word : program_)
      if (const auto why = x.what->flags.back().into.read(word))
        return complain(why);
    const auto code = x.what->run();
    return code ? *code : complain(code.error(), x.what->failure_code);
  }

  int complain(const error& failure, int failure_code = EXIT_FAILURE) {
    std::cerr << root_.get_name() << ": " << without_keys(render(failure)) << '\n';
    const auto misuse = failure == ec::invalid_argument || failure == ec::invalid_config;
    return misuse ? exit_misuse : failure_code;
  }

  /// Returns an error for the first unknown argument, with the most similar known one; or
  /// none.
  error check_all_known() {
    const auto& command = used();
    const auto unknown = root_.remaining(true);
    if (unknown.empty())
      return {};
    auto words = std::vector<std::string>{};
    for (const auto* x : command.get_options())
      for (const auto& name : x->get_lnames())
        words.push_back("--" + name);
    for (const auto* x : command.get_subcommands({}))
      words.push_back(x->get_name());
    const auto wrong = unknown.front().substr(0, unknown.front().find('='));
    const auto guess = nearest(wrong, words);
    auto path = std::string{};
    for (const auto* x = &command; x != &root_; x = x->get_parent())
      path.insert(0, x->get_name() + " ");
    return fail(
      ec::invalid_argument, "unknown argument '" + wrong + "'"
                              + (guess.empty() ? "" : "; did you mean " + guess + "?")
                              + (guess.empty() ? ". See '" : " See '") + root_.get_name()
                              + " " + path + "--help'.");
  }

  /// The innermost command on the command line, or the program itself.
  const CLI::App& used() {
    const auto* result = &root_;
    for (auto given = root_.get_subcommands(); !given.empty();
         given = result->get_subcommands())
      result = given.front();
    return *result;
  }

  std::span<char*> arguments_;
  CLI::App root_;
  std::vector<parsed_command> commands_;
  std::vector<std::string> program_;
};

} // namespace

int run_command_line(
  const std::string& program, const std::vector<app_command>& commands, int argc,
  char** argv) {
  return command_line{program, commands, {argv, argv + argc}}.run();
}

} // namespace troupe::apps
