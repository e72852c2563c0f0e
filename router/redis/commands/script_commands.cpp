// A script is one evaluation. Source: Redis 7.0, eval.c and script.c.
#include "router/redis/commands/script_commands.hpp"

#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/script_calls.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/lua/script_text.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <numeric>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

// The arguments are then: digest, number of keys, keys, other arguments, text, caller.
constexpr auto script_is_attached = data_flag::replaces;
constexpr auto script_attached_count = std::size_t{2};

/// Enough for a look at the time. More would count as a long step that is still to come.
constexpr auto script_work_noted_max = std::uint64_t{64} << 10;

constexpr auto evalsha_number = std::uint16_t{691};
constexpr auto evalsha_ro_number = std::uint16_t{401};

std::vector<std::size_t> script_key_indexes(request_arguments arguments) {
  const auto count = parse_integer(arguments[1]).value_or(0);
  if (count < 0 || static_cast<std::size_t>(count) > arguments.size() - 2)
    return {};
  auto result = std::vector<std::size_t>(static_cast<std::size_t>(count));
  std::iota(result.begin(), result.end(), 2);
  return result;
}

std::string script_stop_reply(script_stop why, const string_evaluator_config& most) {
  auto text = std::string{"it ran too long"};
  if (why == script_stop::memory)
    text = "it needs more than " + to_text(byte_size{script_memory_bytes_max});
  else if (why == script_stop::reply_size)
    text = "its reply exceeds " + to_text(most.reply_max) + " (resp.request_max)";
  else if (why == script_stop::by_host)
    text = "it writes too much";
  return error_reply(
    "ERR the script was stopped because " + text + "; nothing was changed");
}

/// Returns the error if the script must not begin; else "".
std::string_view script_refusal(
  const data_command& x, const script_header& header, const live_rows& rows) {
  if (!header.failure.empty())
    return header.failure;
  const auto may_write = header.has_shebang && !header.is_read_only;
  if (may_write && is_read(x.spec->id))
    return "ERR Can not execute a script with write flag using *_ro command.";
  if (may_write && !header.allows_oom && rows.is_full())
    return "OOM allow-oom flag is not set on the script, can not run it when used memory > "
           "'maxmemory'";
  return {};
}

std::string script_evaluate(
  const data_command& x, live_rows& rows, const string_evaluator_config& most) {
  const auto caller
    = has_script(x) ? decode_script_caller(x.arguments.back()) : std::nullopt;
  if (!caller)
    return error_reply("ERR only the Redis port can send a script");
  if (const auto wrong = key_count_failure(x); !wrong.empty())
    return error_reply(wrong);
  const auto text = x.arguments[x.arguments.size() - 2];
  const auto header = read_script_header(text);
  if (const auto refusal = script_refusal(x, header, rows); !refusal.empty())
    return error_reply(refusal);

  const auto words = x.from(2).first(x.arguments.size() - 2 - script_attached_count);
  const auto keys = words.first(static_cast<std::size_t>(*parse_integer(x.arguments[1])));
  if (header.allows_oom)
    rows.set_full(false);
  rows.mark();
  auto host
    = script_calls{x, *caller, header.is_read_only || is_read(x.spec->id), rows, most};
  auto result = script_result{.stop = script_stop::time};
  try {
    result = run_script(
      {x.arguments[0], text, keys, words.subspan(keys.size()), x.protocol(),
       static_cast<std::uint64_t>(x.number), most.reply_max.bytes,
       most.limits_script_work, [&rows](duration ahead) { return rows.has_time(ahead); }},
      host);
  } catch (const out_of_time&) { // In one of its commands. `result` says so.
  }
  if (!rows.lacks_rows())
    host.write_log(result.stop);
  if (result.stop == script_stop::time)
    throw out_of_time{};
  rows.add_work(std::min(result.work, script_work_noted_max));
  if (rows.lacks_rows()) {
    for (const auto key : keys)
      static_cast<void>(rows.peek(key)); // So that they are loaded, too.
    return null_reply(x.protocol());
  }
  if (result.stop == script_stop::none)
    return std::move(result.reply);
  rows.undo();
  return script_stop_reply(result.stop, most);
}

void script_answer(
  const data_command& x, live_rows& rows, const string_evaluator_config& most,
  std::string& out) {
  out += script_evaluate(x, rows, most);
}

constexpr command_spec script_spec(command_spec x) {
  x.find_keys = script_key_indexes;
  x.is_random = true;
  return x;
}

constexpr command_spec script_subcommand(
  std::string_view name, std::uint16_t number, int arity, std::string_view flags,
  std::string_view since, std::string_view summary) {
  return {name,        command_id{number},
          arity,       flags,
          {},          command_kind::server,
          "scripting", since,
          summary,     {}};
}

constexpr auto script_subcommands = std::array{
  script_subcommand("script|debug", 1081, 3, "noscript", "3.2.0", "Accepts only NO"),
  script_subcommand(
    "script|exists", 1082, -3, "noscript", "2.6.0",
    "Tell which of these scripts are kept"),
  script_subcommand("script|flush", 1083, -2, "noscript", "2.6.0", "Forget all scripts"),
  script_subcommand(
    "script|help", 1084, 2, "loading stale", "5.0.0", "List the subcommands of SCRIPT"),
  script_subcommand(
    "script|kill", 1085, 2, "noscript allow_busy", "2.6.0",
    "Always fails: a script that runs too long is stopped without it"),
  script_subcommand(
    "script|load", 1086, 3, "noscript stale", "2.6.0", "Keep a script for all nodes"),
};

constexpr auto script_write_flags
  = std::string_view{"noscript stale skip_monitor no_mandatory_keys movablekeys"};
constexpr auto script_read_flags = std::string_view{
  "readonly noscript stale skip_monitor no_mandatory_keys movablekeys"};

constexpr auto script_rows = std::array{
  script_spec(data_spec(
    "eval", 690, -3, script_write_flags, {}, "scripting", "2.6.0", "Run a Lua script",
    script_evaluate)),
  script_spec(data_spec(
    "eval_ro", 400, -3, script_read_flags, {}, "scripting", "7.0.0",
    "Run a Lua script that only reads", script_answer)),
  script_spec(data_spec(
    "evalsha", evalsha_number, -3, script_write_flags, {}, "scripting", "2.6.0",
    "Run a Lua script that is named by its digest", script_evaluate)),
  script_spec(data_spec(
    "evalsha_ro", evalsha_ro_number, -3, script_read_flags, {}, "scripting", "7.0.0",
    "Run a Lua script that only reads and is named by its digest", script_answer)),
  container_spec(
    "script", 1080, "scripting", "2.6.0", "Commands on the scripts that are kept",
    script_subcommands),
};

/// Takes a number and the space behind it.
std::optional<std::size_t> take_caller_number(std::string_view& bytes) {
  const auto space = bytes.find(' ');
  const auto number = parse_integer(bytes.substr(0, space));
  if (space == std::string_view::npos || !number || *number < 0)
    return std::nullopt;
  bytes.remove_prefix(space + 1);
  return static_cast<std::size_t>(*number);
}

} // namespace

// The number of the database. Limited rights follow, first to read and then to write: the number of
// patterns, and each pattern behind its size. A space ends each number.
std::string encode(const script_caller& x) {
  auto result = std::to_string(x.database_number) + ' ';
  if (!x.rights)
    return result;
  for (const auto right : {actors::right::read, actors::right::write}) {
    result += fmt::format("{} ", x.rights->patterns(right).size());
    for (const auto& pattern : x.rights->patterns(right))
      result += fmt::format("{} {}", pattern.size(), pattern);
  }
  return result;
}

std::optional<script_caller> decode_script_caller(std::string_view bytes) {
  const auto database = bytes.empty() ? std::size_t{0} : take_caller_number(bytes);
  if (!database)
    return std::nullopt;
  auto result = script_caller{.database_number = static_cast<std::uint32_t>(*database)};
  if (bytes.empty())
    return result;
  auto rights = std::make_shared<actors::granted_rights>();
  for (const auto right : {actors::right::read, actors::right::write}) {
    const auto count = take_caller_number(bytes);
    if (!count)
      return std::nullopt;
    auto patterns = std::vector<std::string>{};
    while (patterns.size() < *count) {
      const auto size = take_caller_number(bytes);
      if (!size || *size > bytes.size())
        return std::nullopt;
      patterns.emplace_back(bytes.substr(0, *size));
      bytes.remove_prefix(*size);
    }
    rights->grant(right, std::move(patterns));
  }
  result.rights = std::move(rights);
  return bytes.empty() ? std::optional{std::move(result)} : std::nullopt;
}

bool names_a_digest(const command_spec& spec) {
  return spec.id == command_id{evalsha_number}
         || spec.id == command_id{evalsha_ro_number};
}

std::string_view key_count_failure(const data_command& x) {
  const auto count = parse_integer(x.arguments[1]);
  if (!count)
    return not_an_integer;
  if (*count < 0)
    return "ERR Number of keys can't be negative";
  const auto word_count
    = x.arguments.size() - 2 - (has_script(x) ? script_attached_count : 0);
  if (static_cast<std::size_t>(*count) > word_count)
    return "ERR Number of keys can't be greater than number of args";
  return {};
}

void attach_script(
  data_command& x, std::string_view digest, std::string_view text,
  std::string_view caller) {
  x.arguments.front() = digest;
  x.arguments.push_back(text);
  x.arguments.push_back(caller);
  x.add(script_is_attached);
}

bool has_script(const data_command& x) {
  return x.has(script_is_attached) && x.arguments.size() >= 2 + script_attached_count;
}

std::span<const command_spec> script_commands() { return script_rows; }

} // namespace troupe::router::redis
