#include "router/redis/commands/script_calls.hpp"

#include "router/redis/commands/command_rights.hpp"
#include "router/redis/commands/element_limits.hpp"
#include "router/redis/commands/execute.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/script_log.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply_parts.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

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

} // namespace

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

} // namespace troupe::router::redis
