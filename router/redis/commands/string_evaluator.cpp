#include "router/redis/commands/string_evaluator.hpp"

#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/live_rows.hpp"
#include "router/redis/protocol/reply.hpp"
#include "storage/model/key_slot.hpp"

#include <utility>

namespace troupe::router {

namespace {

/// Decodes a command. Returns none if it is malformed, or if a key is not in the slot
/// `in`: a row that is stored under another slot would never be found.
std::optional<data_command> understand(const storage::command& what, slot in) {
  auto result = decode_data_command(what.bytes);
  if (!result)
    return std::nullopt;
  auto at_home = true;
  result->for_each_key(
    [&](std::string_view key) { at_home = at_home && key_slot(key) == in; });
  return at_home ? std::move(result) : std::nullopt;
}

/// A record of the log must fit into a message to the slaves. It may be a little larger
/// than the command, and much larger if that adds fields to a hash with long names.
byte_size most_changed(const string_evaluator_config& x) {
  return {x.reply_max.bytes + mib(1).bytes};
}

std::size_t bytes_of(const storage::evaluation& x) {
  constexpr auto effect_bytes = std::size_t{32};
  auto result = x.reply.size();
  for (const auto& e : x.effects)
    result += effect_bytes + e.key.size() + (e.value ? e.value->bytes.size() : 0);
  return result;
}

std::string too_many_changes(const string_evaluator_config& x) {
  return error_reply(
    "ERR the command would change more than " + to_text(most_changed(x))
    + " (resp.request_max); nothing was changed, so try with fewer keys or fields");
}

std::string not_understood() {
  return error_reply(
    "ERR malformed command, or one that this node's version does not know");
}

} // namespace

error string_evaluator_config::validate() const {
  return first_error({
    check_range("resp.bulk_max", value_max, byte_size{1}, mib(512)),
    check_range("resp.request_max", reply_max, kib(1), gib(1)),
  });
}

storage::evaluation string_evaluator::evaluate(
  const storage::command& what, slot in, const storage::row_view& rows,
  std::uint64_t wall_ms) const {
  auto found = understand(what, in);
  if (!found)
    return {{}, not_understood()};
  auto live = live_rows{rows, in, wall_ms, config_.hash_seed};
  auto result = storage::evaluation{};
  result.reply = found->spec->evaluate(*found, live, config_);
  result.effects = live.take_effects();
  if (bytes_of(result) > most_changed(config_).bytes)
    return {{}, too_many_changes(config_)};
  return result;
}

std::optional<std::string> string_evaluator::query(
  const storage::command& what, slot in, const storage::row_view& rows,
  std::uint64_t wall_ms) const {
  auto found = understand(what, in);
  if (!found || !is_read(found->spec->id))
    return not_understood();
  return query(*found, in, rows, wall_ms);
}

std::optional<std::string> string_evaluator::query(
  const data_command& what, slot in, const storage::row_view& rows,
  std::uint64_t wall_ms) const {
  auto live = live_rows{rows, in, wall_ms};
  auto reply = what.spec->evaluate(what, live, config_);
  if (live.changed())
    return std::nullopt;
  return reply;
}

bool string_evaluator::answer(
  const data_command& what, slot in, const storage::row_view& rows, std::uint64_t wall_ms,
  std::string& out) const {
  const auto reply = query(what, in, rows, wall_ms);
  if (reply)
    out += *reply;
  return reply.has_value();
}

} // namespace troupe::router
