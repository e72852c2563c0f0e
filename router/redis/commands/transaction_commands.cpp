#include "router/redis/commands/transaction_commands.hpp"

#include "actors/base/sip_hash.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "storage/model/key_slot.hpp"

#include <array>
#include <deque>
#include <optional>
#include <unordered_map>
#include <utility>

namespace troupe::router::redis {

namespace {

constexpr auto watch_cell_count = std::size_t{1} << 16;
constexpr auto watch_count_bits = std::uint64_t{0xffff'ffff};

/// Returns the upper half of `hash`, as a positive number that is never 0.
std::uint64_t watch_mark_of(std::uint64_t hash) { return ((hash >> 33) | 1U) << 32; }

std::uint64_t next_watch_cell(std::uint64_t cell, std::uint64_t mark) {
  return mark | ((cell + 1) & watch_count_bits);
}

} // namespace

absent_watches::absent_watches(std::uint64_t seed)
    : seed_{seed}, node_mark_{watch_mark_of(sip_hash({seed, 0}, "watches"))} {}

absent_watches::place absent_watches::place_of(std::string_view key) const {
  const auto hash = sip_hash({seed_, 1}, key);
  return {hash % watch_cell_count, watch_mark_of(hash)};
}

std::int64_t absent_watches::version_of(std::uint64_t cell) const {
  return -static_cast<std::int64_t>(node_mark_ | (cell & watch_count_bits));
}

std::int64_t absent_watches::begin(std::string_view key) {
  std::call_once(made_, [this] {
    cells_ = std::vector<std::atomic<std::uint64_t>>(watch_cell_count);
    is_used_.store(true, std::memory_order_release);
  });
  const auto [index, mark] = place_of(key);
  auto cell = cells_[index].load();
  while ((cell & ~watch_count_bits) != mark)
    if (const auto next = next_watch_cell(cell, mark);
        cells_[index].compare_exchange_weak(cell, next))
      cell = next;
  return version_of(cell);
}

void absent_watches::deleted(std::string_view key) {
  if (!is_used())
    return;
  const auto [index, mark] = place_of(key);
  auto cell = cells_[index].load();
  // If this fails, another thread has changed the cell, which ends the same watches.
  if ((cell & ~watch_count_bits) == mark)
    cells_[index].compare_exchange_strong(cell, next_watch_cell(cell, 0));
}

bool absent_watches::was_deleted(std::string_view key, std::int64_t since) const {
  const auto is_own = since <= version_of(0) && since >= version_of(watch_count_bits);
  return is_own && is_used() && version_of(cells_[place_of(key).index].load()) != since;
}

namespace {

/// Longer arguments are sent once, however often they occur. Each EVALSHA carries its script.
constexpr auto transaction_shared_bytes_min = std::size_t{256};

/// Takes a number and the space behind it from `text`. Returns none unless it is below `end`.
std::optional<std::size_t> transaction_index(std::string_view& text, std::size_t end) {
  const auto space = text.find(' ');
  const auto number = parse_integer(text.substr(0, space));
  if (
    space == std::string_view::npos || !number
    || static_cast<std::size_t>(*number) >= end)
    return std::nullopt;
  text.remove_prefix(space + 1);
  return static_cast<std::size_t>(*number);
}

/// Fills in the arguments that the last command shares with itself or with earlier ones.
bool transaction_share(std::string_view references, std::vector<data_command>& commands) {
  auto& arguments = commands.back().arguments;
  while (!references.empty()) {
    const auto to = transaction_index(references, arguments.size());
    const auto command = transaction_index(references, commands.size());
    if (!to || !command)
      return false;
    const auto& earlier = commands[*command].arguments;
    const auto from = transaction_index(references, earlier.size());
    if (!from)
      return false;
    arguments[*to] = earlier[*from];
  }
  return true;
}

bool transaction_has_key(const live_rows& rows, std::string_view key) {
  return !rows.database().is_spread() || storage::key_slot(key) == rows.in();
}

/// Returns none if a command is malformed or unknown, or has a key of another slot.
std::optional<std::vector<data_command>> transaction_decode(
  request_arguments encoded, const command_origin& origin, const live_rows& rows) {
  auto result = std::vector<data_command>{};
  result.reserve(encoded.size() / 2);
  for (std::size_t i = 0; i + 1 < encoded.size(); i += 2) {
    auto command = decode_data_command(encoded[i]);
    if (!command || command->spec->has_flag("internal"))
      return std::nullopt;
    command->origin = origin;
    result.push_back(*std::move(command));
    auto is_valid = transaction_share(encoded[i + 1], result);
    result.back().for_each_key([&](std::string_view key) {
      is_valid = is_valid && transaction_has_key(rows, key);
    });
    if (!is_valid)
      return std::nullopt;
  }
  return result;
}

std::int64_t
transaction_version(live_rows& rows, std::string_view key, absent_watches& watches) {
  if (!rows.database().is_spread())
    return static_cast<std::int64_t>(rows.watch_version(key));
  const auto had_row = rows.find_even_expired(key).has_value();
  if (const auto version = rows.watch_version(key); version != 0)
    return static_cast<std::int64_t>(version);
  if (had_row) // It has expired. That ends earlier watches, but not this one.
    watches.deleted(key);
  return watches.begin(key);
}

/// @param watched the key's element of the reply to WATCH
bool transaction_key_has_changed(
  live_rows& rows, std::string_view key, std::string_view watched,
  const absent_watches& watches) {
  if (!watched.starts_with(":-") || !watched.ends_with("\r\n"))
    return watched != integer_reply(static_cast<std::int64_t>(rows.watch_version(key)));
  const auto since = parse_integer(watched.substr(1, watched.size() - 3));
  return !since || rows.find_even_expired(key) || watches.was_deleted(key, *since);
}

void transaction_watch(
  const data_command& x, live_rows& rows, const bounds& limits, std::string& out) {
  put_array(out, x.arguments.size());
  for (const auto key : x.arguments)
    put_integer(out, transaction_version(rows, key, *limits.watches));
}

/// Returns the reply if the transaction must not begin; else nothing.
std::string transaction_refusal(
  request_arguments watched, std::span<const data_command> commands,
  resp_version protocol, live_rows& rows, const absent_watches& watches) {
  if (!watched.empty() && !rows.forms().writes_owners)
    return error_reply(
      "EXECABORT Transaction discarded because of: WATCH needs format level 3; finish the "
      "upgrade of the cluster");
  auto has_changed = false;
  // No early end, so that all cold rows are loaded at once.
  for (std::size_t i = 0; i < watched.size(); i += 2)
    if (
      !transaction_has_key(rows, watched[i])
      || transaction_key_has_changed(rows, watched[i], watched[i + 1], watches))
      has_changed = true;
  if (has_changed)
    return null_array_reply(protocol);
  for (const auto& command : commands)
    if (const auto full = refusal_if_full(rows, *command.spec); !full.empty())
      return "-EXECABORT Transaction discarded because of: " + full.substr(1);
  return {};
}

void transaction_prefetch(std::span<const data_command> commands, live_rows& rows) {
  auto keys = std::array<std::string_view, storage::announced_rows_max>{};
  auto count = std::size_t{0};
  for (const auto& x : commands.first(std::min(commands.size(), keys.size())))
    if (x.spec->keys.first == 1)
      keys.at(count++) = x.arguments.front();
  if (count > 1)
    rows.prefetch_keys(std::span{keys}.first(count));
}

std::string
transaction_evaluate(const data_command& x, live_rows& rows, const bounds& limits) {
  const auto pairs = x.from(1);
  const auto watched_count = static_cast<std::size_t>(x.number);
  const auto commands
    = pairs.size() % 2 == 0 && watched_count <= pairs.size() / 2
        ? transaction_decode(pairs.subspan(2 * watched_count), x.origin, rows)
        : std::nullopt;
  if (!commands)
    return error_reply(
      "EXECABORT Transaction discarded because of: a malformed command, or one that this "
      "node's version does not know");
  auto result = transaction_refusal(
    pairs.first(2 * watched_count), *commands, x.protocol(), rows, *limits.watches);
  if (!result.empty())
    return result;
  transaction_prefetch(*commands, rows);
  put_array(result, commands->size());
  for (const auto& command : *commands) {
    const auto writes_too_much
      = rows.changed_bytes() + rows.note_bytes() > evaluation_changed_bytes_max;
    if (!writes_too_much)
      execute_on(rows, command, limits, result);
    if (writes_too_much || result.size() > limits.reply_max.bytes) {
      rows.discard();
      return error_reply(
        writes_too_much
          ? "EXECABORT Transaction discarded because of: it writes too much; nothing "
            "was changed, so try with fewer commands"
          : "EXECABORT Transaction discarded because of: its reply exceeds "
            "resp.request_max; nothing was changed");
    }
  }
  return result;
}

constexpr auto transaction_rows = std::array{
  data_spec(
    "watch-versions", 410, -2, "internal", all_keys, "transactions", "2.2.0", "",
    transaction_watch),
  data_spec(
    "transaction", 700, -2, "internal", {}, "transactions", "1.2.0", "",
    transaction_evaluate),
};

} // namespace

const command_spec& watch_versions_spec() { return transaction_rows[0]; }

void end_absent_watches(
  const data_command& x, const storage::evaluation& done, absent_watches& watches) {
  // WATCH reports the expired keys that it deletes itself, before it begins to watch them.
  if (x.spec->id == watch_versions_spec().id)
    return;
  for (const auto& e : done.effects)
    if (!e.value && e.space == storage::space::keys)
      watches.deleted(e.key);
}

storage::command encode_transaction(
  const watched_keys& watched, std::span<const data_command> commands,
  const command_origin& origin) {
  auto result = data_command{};
  result.spec = &transaction_rows[1];
  result.number = static_cast<std::int64_t>(watched.size());
  result.origin = origin;
  result.arguments.emplace_back(); // The key to prefetch.
  for (const auto& [key, version] : watched) {
    result.arguments.emplace_back(key);
    result.arguments.emplace_back(version);
  }
  auto texts = std::deque<std::string>{};
  auto places = std::unordered_map<std::string_view, std::string>{};
  for (std::size_t i = 0; i < commands.size(); ++i) {
    auto command = commands[i];
    command.origin = {};
    if (i == 0 && command.spec->keys.first == 1)
      result.arguments.front() = command.arguments.front();
    auto references = std::string{};
    for (std::size_t k = 0; k < command.arguments.size(); ++k) {
      if (command.arguments[k].size() < transaction_shared_bytes_min)
        continue;
      const auto [place, is_new] = places.try_emplace(
        command.arguments[k], std::to_string(i) + ' ' + std::to_string(k) + ' ');
      if (is_new)
        continue;
      references += std::to_string(k) + ' ' + place->second;
      command.arguments[k] = {};
    }
    result.arguments.emplace_back(texts.emplace_back(encode(command).bytes));
    result.arguments.emplace_back(texts.emplace_back(std::move(references)));
  }
  return encode(result);
}

storage::command encode_transaction(std::span<const std::string_view> commands) {
  auto result = data_command{};
  result.spec = &transaction_rows[1];
  result.origin = origin_of(commands.front());
  result.arguments.reserve(1 + 2 * commands.size());
  result.arguments.push_back(first_argument_of(commands.front()));
  for (const auto x : commands) {
    result.arguments.push_back(x);
    result.arguments.emplace_back(); // It shares no arguments.
  }
  return encode(result);
}

std::span<const command_spec> transaction_commands() { return transaction_rows; }

bool holds_for_all_commands(
  const data_command& x, const std::function<bool(const data_command&)>& test) {
  if (x.spec->evaluate != transaction_evaluate)
    return test(x);
  const auto pairs = x.from(1);
  for (auto i = static_cast<std::size_t>(x.number); i < pairs.size() / 2; ++i)
    if (const auto each = decode_data_command(pairs[2 * i]); !each || !test(*each))
      return false;
  return true;
}

} // namespace troupe::router::redis
