#include "router/redis/commands/string_evaluator.hpp"

#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/execute.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/live_rows.hpp"
#include "router/redis/values/small_hash.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

/// Decodes a command. Returns none if it is malformed, or if a key is not in the slot
/// `in`: a row that is stored under another slot would never be found.
std::optional<data_command> understand(const storage::command& what, slot in) {
  auto result = decode_data_command(what.bytes);
  if (!result || !result->origin.database.is_spread())
    return result;
  auto at_home = true;
  result->for_each_key(
    [&](std::string_view key) { at_home = at_home && key_slot(key) == in; });
  if (!at_home)
    result.reset();
  return result;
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

write_forms forms_at(std::uint32_t format, const string_evaluator_config& x) {
  if (format < small_hashes_format)
    return {.hash_seed = x.hash_seed};
  return {
    .hash_seed = x.hash_seed,
    .small_hash_bytes_max
    = std::min<std::size_t>(x.small_hash_max.bytes, small_hash_bytes_limit),
    .writes_owners = true};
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
  return evaluate_at_level(1, what, in, rows, wall_ms);
}

storage::evaluation string_evaluator::evaluate_at_level(
  std::uint32_t format, const storage::command& what, slot in,
  const storage::row_view& rows, std::uint64_t wall_ms) const {
  const auto found = understand(what, in);
  if (!found)
    return {{}, not_understood()};
  auto forms = forms_at(format, config_);
  if (config_.listener != nullptr)
    forms.noted_events = config_.listener->wanted_events();
  auto live = live_rows{rows, in, wall_ms, forms, found->origin.database};
  auto reply = std::string{};
  execute_on(live, *found, config_, reply);
  auto result = live.take_changes();
  result.reply = std::move(reply);
  if (bytes_of(result) > most_changed(config_).bytes)
    result = {{}, too_many_changes(config_)};
  return result;
}

std::string_view string_evaluator::first_key(const storage::command& what) const {
  return first_argument_of(what.bytes);
}

std::uint64_t string_evaluator::lane_of(const storage::command& what) const {
  return origin_of(what.bytes).lane;
}

void string_evaluator::committed(std::string_view notes) const {
  if (config_.listener != nullptr)
    config_.listener->take(notes);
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
  auto result = std::optional<std::string>{std::in_place};
  if (!answer(what, in, rows, wall_ms, *result))
    result.reset();
  return result;
}

bool string_evaluator::answer(
  const data_command& what, slot in, const storage::row_view& rows, std::uint64_t wall_ms,
  std::string& out) const {
  const auto begin = out.size();
  auto live = live_rows{rows, in, wall_ms, {}, what.origin.database};
  what.spec->answer(what, live, config_, out);
  if (live.changed())
    out.resize(begin);
  return !live.changed();
}

} // namespace troupe::router
