#include "router/redis/scripts/script_feature.hpp"

#include "actors/base/letter_case.hpp"
#include "router/redis/commands/script_commands.hpp"
#include "router/redis/lua/interpreter.hpp"
#include "router/redis/lua/script_text.hpp"
#include "router/redis/scripts/script_book.hpp"

#include <array>
#include <iterator>
#include <optional>

#include <fmt/format.h>

namespace troupe::router {

namespace {

constexpr auto no_such_script = "NOSCRIPT No matching script. Please use EVAL.";
constexpr auto transaction_scripts_max = 1'000;

std::string script_help() {
  constexpr auto lines = std::to_array<std::string_view>(
    {"SCRIPT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:", "DEBUG NO",
     "    Do nothing. There is no debugger.", "EXISTS <sha1> [<sha1> ...]",
     "    Tell for each digest whether its script is kept.", "FLUSH [ASYNC|SYNC]",
     "    Forget all scripts, on all nodes.", "KILL",
     "    Fail. A script that runs too long is stopped without it, and has no effect.",
     "LOAD <script>", "    Keep a script for all nodes, and return its digest.", "HELP",
     "    Prints this help."});
  auto result = std::string{};
  put_array(result, lines.size());
  for (const auto x : lines)
    put_simple(result, x);
  return result;
}

std::string script_debug_reply(std::string_view mode) {
  if (equals_ignoring_case(mode, "no"))
    return simple_reply("OK");
  return error_reply(
    equals_ignoring_case(mode, "yes") || equals_ignoring_case(mode, "sync")
      ? "ERR troupe has no debugger for scripts"
      : "ERR Use SCRIPT DEBUG YES/SYNC/NO");
}

std::optional<std::string> script_flush_refusal(const port_task& x) {
  const auto has_mode
    = x.words.size() == 3
      && (equals_ignoring_case(x.words[2], "sync") || equals_ignoring_case(x.words[2], "async"));
  if (x.words.size() > 2 && !has_mode)
    return error_reply("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  // All clients share the scripts.
  if (x.client.who.rights || !x.client.database_set.empty())
    return error_reply(
      "NOPERM this user has no permissions to run the 'script|flush' command");
  return std::nullopt;
}

std::optional<std::string> script_compile_refusal(std::string_view text) {
  const auto wrong = compile_error(script_digest(text), text);
  return wrong.empty() ? std::nullopt : std::optional{error_reply(wrong)};
}

/// Returns none if the task needs the catalog.
std::optional<std::string> script_reply_at_once(const port_task& x) {
  const auto name = x.spec->name;
  if (name == "script|help")
    return script_help();
  if (name == "script|kill")
    return error_reply("NOTBUSY No scripts in execution right now.");
  if (name == "script|debug")
    return script_debug_reply(x.words[2]);
  if (name == "script|flush")
    return script_flush_refusal(x);
  if (name == "script|load")
    return script_compile_refusal(x.words[2]);
  if (name == "script|exists" || names_a_digest(*x.spec))
    return std::nullopt;
  return script_compile_refusal(x.words[1]);
}

} // namespace

bool script_feature::serves(const command_spec& spec) const {
  return spec.name.starts_with("eval") || spec.name.starts_with("script|");
}

void script_feature::run(port_task task, task_done done) {
  if (auto reply = script_reply_at_once(task))
    done(*std::move(reply));
  else
    keeper_(std::move(task), std::move(done));
}

preparation script_feature::prepare(
  data_command& x, const port_client& client, std::forward_list<std::string>& texts) {
  if (has_script(x))
    return {};
  const auto is_digest = names_a_digest(*x.spec);
  const auto text = x.arguments.front();
  if (is_digest && text.size() != script_digest_size)
    return {error_reply(no_such_script)};
  if (const auto wrong = key_count_trouble(x); !wrong.empty())
    return {error_reply(wrong)};
  auto digest = is_digest ? lower_case(text) : script_digest(text);
  // `texts` has digest, text and caller of each script. Those of a transaction share them.
  auto at = texts.begin();
  for (auto count = 1; at != texts.end() && *at != digest; std::advance(at, 3))
    if (++count > transaction_scripts_max)
      return {error_reply(fmt::format(
        "ERR a transaction may have at most {} different scripts",
        transaction_scripts_max))};
  const auto known = book_->find(digest);
  if (at == texts.end()) {
    if (is_digest && !known)
      return {error_reply(no_such_script), true};
    texts.push_front(encode(script_caller{client.who.rights, client.database_number}));
    texts.emplace_front(is_digest ? std::string_view{*known} : text);
    texts.push_front(std::move(digest));
    at = texts.begin();
  }
  attach_script(x, *at, *std::next(at), *std::next(at, 2));
  return {.needs_task = !known && !is_digest};
}

} // namespace troupe::router
