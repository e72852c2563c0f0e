// A script is one evaluation. Source: Redis 7.0, eval.c and script.c.
#include "router/redis/commands/script_commands.hpp"

#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rights.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/lua/interpreter.hpp"
#include "router/redis/lua/script_text.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/values/live_rows.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <numeric>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

/// Executes the commands of one run of a script, on the rows of its evaluation.
///
/// After a cold row the evaluation will be repeated, so nothing that the script does counts. It
/// still goes on for as many commands again, because these ask for further rows. So a script that
/// reads n cold rows needs about log n repetitions, unless each row names the next. After a few
/// repetitions, the master gives the script to a worker, which waits for each row.
class script_calls final : public script_host {
public:
  /// @pre all arguments outlive it.
  script_calls(
    const data_command& script, const script_caller& caller, bool is_read_only,
    live_rows& rows, const bounds& limits)
      : script_{script}, caller_{caller}, is_read_only_{is_read_only}, rows_{rows},
        limits_{limits}, changed_before_{rows.changed_bytes()} {}

  call_result call(script_words request, resp_version in, std::string& out) override;
  [[nodiscard]] script_permit permit_of(script_words request) const override;
  void log(int level, std::string_view text) override;

  /// Passes the lines of `redis.log` on. Call it unless the evaluation will be repeated.
  void write_log(script_stop stop) const;

private:
  void answer(script_words request, resp_version in, std::string& out);
  void
  answer_without_rows(const command_spec& spec, script_words request, std::string& out);
  /// Returns the reply if the script must not execute `x`; else nothing.
  /// @param name as the script has written it
  [[nodiscard]] std::string
  refusal_of_call(const data_command& x, std::string_view name) const;
  [[nodiscard]] bool must_stop(std::string_view reply);

  const data_command& script_;
  const script_caller& caller_;
  bool is_read_only_;
  live_rows& rows_;
  const bounds& limits_;
  std::size_t changed_before_;

  data_command command_; // A member to reuse its memory.
  std::uint64_t call_count_ = 0;
  std::optional<std::uint64_t> last_call_;        // From the first cold row on.
  std::optional<std::chrono::microseconds> time_; // From the first TIME on.
  std::vector<std::pair<int, std::string>> lines_;
};

constexpr auto script_not_allowed = "ERR This Redis command is not allowed from script";

/// A unit of a script's work is as much as this many of `live_rows::work`.
constexpr auto script_row_work_ratio = std::size_t{8};

constexpr auto script_calls_after_cold_min = std::uint64_t{16};
constexpr auto script_lines_max = std::size_t{20};

/// Does not check the number of arguments.
const command_spec* script_command_named(script_words request) {
  const auto* found = find_command(request[0]);
  return found != nullptr && !found->subcommands.empty() && request.size() > 1
           ? find_subcommand(*found, request[1])
           : found;
}

/// XREAD with BLOCK. Redis lets BLMPOP and BZMPOP return at once.
bool script_would_wait(const data_command& x) {
  return x.has(data_flag::blocks) && x.spec->group == "stream";
}

script_host::call_result
script_calls::call(script_words request, resp_version in, std::string& out) {
  const auto work_before = rows_.work();
  ++call_count_;
  answer(request, in, out);
  return {(rows_.work() - work_before) / script_row_work_ratio, must_stop(out)};
}

bool script_calls::must_stop(std::string_view reply) {
  if (!rows_.lacks_rows())
    return rows_.changed_bytes() + rows_.note_bytes()
           > changed_before_ + evaluation_changed_bytes_max;
  if (!last_call_)
    last_call_ = 2 * call_count_ + script_calls_after_cold_min;
  // A command that lacks rows may have left its reply unfinished.
  return call_count_ >= *last_call_ || !elements_of_reply("*1\r\n" + std::string{reply});
}

void script_calls::answer(script_words request, resp_version in, std::string& out) {
  const auto* spec = script_command_named(request);
  if (spec == nullptr)
    return put_error(out, "ERR Unknown Redis command called from script");
  if (!spec->accepts(request.size()))
    return put_error(out, "ERR Wrong number of args calling Redis command from script");
  if (spec->has_flag("noscript"))
    return put_error(out, script_not_allowed);
  if (!spec->is_data())
    return answer_without_rows(*spec, request, out);
  if (is_read_only_ && is_write(spec->id))
    return put_error(out, "ERR Write commands are not allowed from read-only scripts.");
  command_.origin = script_.origin;
  command_.origin.protocol = in;
  if (const auto wrong = parse_data_command(*spec, request, command_); !wrong.empty())
    return put_error(out, wrong);
  out = refusal_of_call(command_, request[0]);
  if (!out.empty())
    return;
  command_.drop(data_flag::blocks);
  if (spec->is_random)
    command_.number = static_cast<std::int64_t>(
      static_cast<std::uint64_t>(script_.number) ^ call_count_ * 0x9e37'79b9'7f4a'7c15U);
  execute_on(rows_, command_, limits_, out);
}

std::string
script_calls::refusal_of_call(const data_command& x, std::string_view name) const {
  if (auto refusal = refusal_of(x, caller_.rights); !refusal.empty()) {
    if (!refusal.starts_with("-NOPERM"))
      return refusal;
    return error_reply(
      x.spec->group == "pubsub"
        ? "ERR The user executing the script can't publish to the channel mentioned in the "
          "command"
        : "ERR The user executing the script can't access at least one of the keys mentioned "
          "in the command arguments");
  }
  if (script_would_wait(x))
    return error_reply(
      fmt::format("ERR {} command is not allowed with BLOCK option from scripts", name));
  // The limit of the port: two such values fit into a record.
  const auto is_too_long
    = [this](std::string_view y) { return y.size() > limits_.value_max.bytes; };
  if (std::ranges::any_of(x.arguments, is_too_long))
    return error_reply(
      "ERR an argument exceeds " + to_text(limits_.value_max) + " (resp.bulk_max)");
  auto is_in_slot = true;
  if (rows_.database().is_spread() && x.spec->group != "pubsub")
    x.for_each_key([&](std::string_view key) {
      is_in_slot = is_in_slot && storage::key_slot(key) == rows_.in();
    });
  if (is_in_slot)
    return {};
  return error_reply(
    "ERR Script attempted to access a non local key in a cluster node: in database 0, all keys "
    "must be in the slot of the declared ones; give them one hash tag, or select another "
    "database");
}

void script_calls::answer_without_rows(
  const command_spec& spec, script_words request, std::string& out) {
  if (spec.id == command_id::ping && request.size() > 2) {
    put_error(out, "ERR wrong number of arguments for 'ping' command");
  } else if (spec.id == command_id::ping && request.size() == 1) {
    put_simple(out, "PONG");
  } else if (spec.id == command_id::ping || spec.id == command_id::echo) {
    put_bulk(out, request[1]);
  } else if (spec.id == command_id::time) {
    if (!time_)
      time_ = limits_.script_time->next(std::chrono::milliseconds{rows_.wall_ms()});
    put_array(out, 2);
    put_bulk(out, std::to_string(time_->count() / 1'000'000));
    put_bulk(out, std::to_string(time_->count() % 1'000'000));
  } else if (spec.id != command_id::select) {
    put_error(out, script_not_allowed);
  } else if (const auto number = parse_integer(request[1]); !number) {
    put_error(out, not_an_integer);
  } else if (*number != caller_.database_number) {
    put_error(
      out, "ERR a script cannot select another database, which has another master");
  } else {
    put_simple(out, "OK");
  }
}

script_permit script_calls::permit_of(script_words request) const {
  const auto* spec = script_command_named(request);
  if (spec == nullptr)
    return script_permit::unknown_command;
  if (!spec->is_data() || !spec->accepts(request.size()))
    return script_permit::granted;
  auto command = data_command{};
  // A command with wrong options still has its keys.
  static_cast<void>(parse_data_command(*spec, request, command));
  return refusal_of(command, caller_.rights).empty() ? script_permit::granted
                                                     : script_permit::refused;
}

void script_calls::log(int level, std::string_view text) {
  if (lines_.size() < script_lines_max)
    lines_.emplace_back(level, text);
}

void script_calls::write_log(script_stop stop) const {
  auto* log = limits_.script_lines;
  if (log == nullptr)
    return;
  for (const auto& [level, text] : lines_)
    log->write(level, script_.arguments.front(), text);
  if (stop != script_stop::none)
    log->stopped(script_.arguments.front());
}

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

std::string script_stop_reply(script_stop why, const bounds& most) {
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

std::string script_evaluate(const data_command& x, live_rows& rows, const bounds& most) {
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
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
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
