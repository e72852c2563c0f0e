#include "router/redis/scripts/script_feature.hpp"

#include "actors/base/text.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/workers.hpp"
#include "router/redis/commands/script_commands.hpp"
#include "router/redis/databases/database_list.hpp"
#include "router/redis/lua/interpreter.hpp"
#include "router/redis/lua/script_text.hpp"
#include "router/redis/scripts/script_cache.hpp"

#include <array>
#include <chrono>
#include <iterator>
#include <new>
#include <optional>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

constexpr auto no_such_script = "NOSCRIPT No matching script. Please use EVAL.";
constexpr auto transaction_scripts_max = 1'000;
constexpr auto quick_script_bytes_max = std::size_t{16} << 10;
constexpr auto compile_time_max = std::chrono::seconds{5};

std::string script_help() {
  constexpr auto lines = std::to_array<std::string_view>(
    {"SCRIPT has these subcommands:", "DEBUG NO", "    Do nothing. There is no debugger.",
     "EXISTS <sha1> [<sha1> ...]", "    Tell for each digest whether its script is kept.",
     "FLUSH [ASYNC|SYNC]", "    Forget all scripts, on all nodes.", "KILL",
     "    Fail. A script that runs too long is stopped without it, and has no effect.",
     "LOAD <script>", "    Keep a script for all nodes, and return its digest.", "HELP",
     "    Show this text."});
  auto result = std::string{};
  put_lines(result, lines);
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
  const auto& set = x.client.database_set;
  if (x.client.who.rights || (!set.empty() && set != standalone_set))
    return error_reply(
      "NOPERM this user has no permissions to run the 'script|flush' command");
  return std::nullopt;
}

/// Empty if the task brings no script.
std::string_view new_script_of(const port_task& x) {
  if (x.spec->name == "script|load")
    return x.words[2];
  if (x.spec->name.starts_with("eval") && !names_a_digest(*x.spec))
    return x.words[1];
  return {};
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
  return std::nullopt;
}

} // namespace

bool script_feature::serves(const command_spec& spec) const {
  return spec.name.starts_with("eval") || spec.name.starts_with("script|");
}

void script_feature::run(port_task task, task_done done) {
  if (auto reply = script_reply_at_once(task))
    return done(*std::move(reply));
  const auto size = new_script_of(task).size();
  if (size == 0)
    return manager_(std::move(task), std::move(done));
  auto compile
    = [this, task = std::move(task), done](const time_check& has_time) mutable {
        const auto text = new_script_of(task);
        if (const auto wrong = compile_error(script_digest(text), text, has_time);
            !wrong.empty())
          return done(error_reply(wrong));
        manager_(std::move(task), std::move(done));
      };
  if (size <= quick_script_bytes_max || node_ == nullptr || node_->workers == nullptr)
    return compile({});
  auto work = [compile = std::move(compile), clock = node_->clock, done]() mutable {
    const auto end = clock->now() + compile_time_max;
    try {
      compile([&](duration) { return clock->now() < end; });
    } catch (const std::bad_alloc&) {
      done(error_reply("TRYAGAIN this node lacks the memory to compile the script"));
    }
  };
  if (!node_->workers->run(actors::work_kind::rows, std::move(work)))
    done(error_reply("TRYAGAIN too much long work waits on this node"));
}

preparation script_feature::prepare(
  data_command& x, const port_client& client, std::forward_list<std::string>& texts) {
  if (has_script(x))
    return {};
  const auto is_digest = names_a_digest(*x.spec);
  const auto text = x.arguments.front();
  if (is_digest && text.size() != script_digest_size)
    return {error_reply(no_such_script)};
  if (const auto wrong = key_count_failure(x); !wrong.empty())
    return {error_reply(wrong)};
  auto digest = is_digest ? lower_case(text) : script_digest(text);
  // `texts` has digest, text and caller of each script. Those of a transaction share them.
  auto at = texts.begin();
  for (auto count = 1; at != texts.end() && *at != digest; std::advance(at, 3))
    if (++count > transaction_scripts_max)
      return {error_reply(fmt::format(
        "ERR a transaction may have at most {} different scripts",
        transaction_scripts_max))};
  const auto known = cache_->find(digest);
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

} // namespace troupe::router::redis
