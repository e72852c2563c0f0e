#include "router/redis/commands/string_evaluator.hpp"

#include "router/redis/commands/blocking.hpp"
#include "router/redis/commands/database_commands.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/awaited_keys.hpp"
#include "router/redis/values/eviction.hpp"
#include "router/redis/values/stored_hash.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <array>

namespace troupe::router::redis {

namespace {

/// Decodes a command. Returns none if it is malformed, or if a key is not in the slot
/// `in`: a row that is stored under another slot would never be found.
std::optional<data_command> understand(const storage::command& what, slot in) {
  auto result = decode_data_command(what.bytes);
  if (result && result->origin.database.id >= database_id_end)
    result.reset();
  if (!result || !result->origin.database.is_spread())
    return result;
  auto at_home = true;
  result->for_each_key(
    [&](std::string_view key) { at_home = at_home && storage::key_slot(key) == in; });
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

std::string ran_too_long() {
  return error_reply(
    "ERR the command was stopped because it ran too long for resp.deadline, or read too much; "
    "nothing was changed");
}

bool writes_collections(const storage::evaluation& x) {
  return std::ranges::any_of(x.effects, [](const storage::effect& e) {
    return e.space == storage::space::keys && e.value
           && needs_collections_format(e.value->type);
  });
}

std::string format_too_low() {
  return error_reply(
    "TRYAGAIN lists, sets, sorted sets, streams and further databases need format level 4, which "
    "this shard gets when all nodes are upgraded; nothing was changed");
}

/// These limit their own changes, and would fail for ever if they were refused.
bool is_upkeep(const data_command& x) {
  return x.spec->id == expire_rows_id || x.spec->id == make_room_id;
}

/// Others must not fail, or wait for the disk, because the database is full.
bool evicts_first(const data_command& x) {
  return !x.origin.database.is_spread() && is_write(x.spec->id)
         && x.spec->id != flushdb_id && x.spec->id != expire_rows_id;
}

// Not all writes without `denyoom`: RENAME, EXPIRE and scripts can take much space. Moves between
// lists and reads of groups free nothing, but no reliable queue can be drained without them.
constexpr auto removal_names = std::to_array<std::string_view>(
  {"blmove",
   "blmpop",
   "blpop",
   "brpop",
   "brpoplpush",
   "bzmpop",
   "bzpopmax",
   "bzpopmin",
   "del",
   "delete-keys",
   "dellease",
   "expire-rows",
   "flushall",
   "flushdb",
   "getdel",
   "hdel",
   "lmove",
   "lmpop",
   "lpop",
   "lrem",
   "ltrim",
   "make-room",
   "rpop",
   "rpoplpush",
   "spop",
   "srem",
   "unlink",
   "xack",
   "xautoclaim",
   "xclaim",
   "xdel",
   "xgroup|delconsumer",
   "xgroup|destroy",
   "xreadgroup",
   "xtrim",
   "zmpop",
   "zpopmax",
   "zpopmin",
   "zrem",
   "zremrangebylex",
   "zremrangebyrank",
   "zremrangebyscore"});
static_assert(std::ranges::is_sorted(removal_names));

// A read changes rows only to delete those that have expired.
bool removes_or_reads(const data_command& x) {
  return is_read(x.spec->id) || std::ranges::binary_search(removal_names, x.spec->name);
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
  const storage::row_view& rows, std::uint64_t wall_ms) const try {
  const auto found = understand(what, in);
  if (!found)
    return {{}, not_understood()};
  auto forms = forms_at(format, config_);
  forms.uses = uses_.get();
  if (awaited_ != nullptr && awaited_->has_any(found->origin.database.id))
    forms.awaited = awaited_;
  if (auto* listener = config_.listener) {
    forms.noted_events = listener->wanted_events();
    forms.leases = listener->leases().any_at(wall_ms) ? &listener->leases() : nullptr;
  }
  const auto& database = found->origin.database;
  auto live = live_rows{rows, in, wall_ms, forms, database};
  if (evicts_first(*found))
    make_room(live, database, what.bytes.size());
  auto reply = std::string{};
  execute_on(live, *found, config_, reply);
  auto result = live.take_changes();
  result.reply = std::move(reply);
  if (
    format < collections_format
    && (database.is_spread() ? writes_collections(result) : !result.effects.empty()))
    result = {{}, format_too_low()};
  else if (bytes_of(result) > most_changed(config_).bytes && !is_upkeep(*found))
    result = {{}, too_many_changes(config_)};
  else if (live.counts() != key_counts{} && !rows.lacks_rows())
    statistics_->add(database.id, live.counts());
  if (watches_->is_used() && !rows.lacks_rows())
    end_absent_watches(*found, result, *watches_);
  return result;
} catch (const out_of_time&) {
  return {{}, ran_too_long()};
}

std::optional<storage::command> string_evaluator::command_to_expire(
  slot in, std::span<const std::string_view> keys) const {
  const auto is_of_database = [in](std::string_view x) { return is_database_row(in, x); };
  if (std::ranges::any_of(keys, is_of_database))
    return command_to_expire_rows(database_in(in), keys);
  const auto events = config_.listener != nullptr ? config_.listener->wanted_events() : 0;
  if ((events & static_cast<int>(event_class::expired)) != 0)
    return command_to_expire_rows(0, keys);
  for (const auto key : keys)
    watches_->deleted(key);
  statistics_->add(0, {.expired = keys.size()});
  return std::nullopt;
}

std::string_view string_evaluator::first_key(const storage::command& what) const {
  return first_argument_of(what.bytes);
}

std::uint64_t string_evaluator::lane_of(const storage::command& what) const {
  return origin_of(what.bytes).lane;
}

bool string_evaluator::is_removal(const storage::command& what) const {
  const auto found = decode_data_command(what.bytes);
  return found && holds_for_all_commands(*found, removes_or_reads);
}

void string_evaluator::appended(slot in, std::string_view notes) const {
  if (config_.listener != nullptr)
    config_.listener->evaluated(in, notes);
}

bool string_evaluator::must_wait(
  const storage::command& what, slot in, bool is_behind_others, duration waited) const {
  if (
    awaited_ == nullptr || !(is_behind_others || awaited_->has_turns())
    || !awaited_->has_any(origin_of(what.bytes).database.id))
    return false;
  const auto x = decode_data_command(what.bytes);
  const auto is_held = [&](std::optional<std::string_view> key) {
    return config_.listener->must_wait(
      {in, x->origin.database.id, key, is_behind_others, waited});
  };
  return x && !x->has(data_flag::has_waited)
         && uses_awaited_key(*x, *awaited_, std::cref(is_held));
}

bool string_evaluator::concerns_waiters(const data_command& what) const {
  return awaited_ != nullptr && awaited_->has_any(what.origin.database.id)
         && uses_awaited_key(what, *awaited_, [](auto) { return true; });
}

void string_evaluator::committed(std::string_view notes) const {
  if (config_.listener != nullptr)
    config_.listener->take(notes);
}

void string_evaluator::dropped(std::string_view notes) const {
  if (config_.listener != nullptr)
    config_.listener->dropped(notes);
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
  auto live = live_rows{rows, in, wall_ms, {.uses = uses_.get()}, what.origin.database};
  live.set_reading(true);
  try {
    announce_arguments(what, live);
    what.spec->answer(what, live, config_, out);
  } catch (const out_of_time&) {
    out.resize(begin);
    out += ran_too_long();
    return true;
  }
  if (live.changed())
    out.resize(begin);
  else if (!rows.lacks_rows())
    statistics_->add(what.origin.database.id, live.counts());
  return !live.changed();
}

// -- one command of an evaluation. Transactions and scripts call this for each of theirs.

std::string refusal_if_full(const live_rows& rows, const command_spec& spec) {
  if (!rows.is_full() || !spec.has_flag("denyoom"))
    return {};
  return error_reply("OOM command not allowed when used memory > 'maxmemory'.");
}

void execute_on(
  live_rows& rows, const data_command& x, const string_evaluator_config& limits,
  std::string& out) {
  announce_arguments(x, rows);
  const auto changed_before = rows.changed_bytes();
  rows.set_reading(x.spec->evaluate == nullptr);
  if (x.spec->evaluate == nullptr) {
    x.spec->answer(x, rows, limits, out);
  } else if (x.has(data_flag::has_waited)) {
    out += resume_write(x, rows, limits);
  } else if (rows.is_full() && x.spec->has_flag("denyoom")) {
    out += refusal_if_full(rows, *x.spec);
  } else {
    if (out.empty())
      out = x.spec->evaluate(x, rows, limits);
    else
      out += x.spec->evaluate(x, rows, limits);
    if (rows.changed_bytes() > changed_before) // What has begun to write may finish.
      rows.set_full(false);
  }
  rows.set_reading(false);
  rows.end_command();
}

} // namespace troupe::router::redis
