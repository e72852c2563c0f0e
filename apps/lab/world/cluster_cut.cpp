#include "apps/lab/world/cluster_cut.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/encoding.hpp"
#include "router/actors/entities/job_receipt.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/actors/outbox/receipts.hpp"
#include "router/redis/values/database.hpp"
#include "router/zookeeper/tree/row_keys.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/catalog/rows.hpp"
#include "storage/model/families.hpp"
#include "storage/model/receipt_keys.hpp"
#include "storage/shards/restore_gate.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

using storage::space;

struct slot_value {
  std::string content;
  bool expires = false;
};

using value_name = std::pair<space, std::string>;
using slot_values = std::map<value_name, slot_value>;

/// Nodes write these rows also while a shard is closed, or a restore gives them other names.
bool is_bookkeeping(storage::slot_space in, std::string_view key, const storage::row& x) {
  if (in.space == space::fields)
    return key == storage::last_family_key;
  return zookeeper::is_transient(in, key, x)
         || (in.space == space::app
             && (key.starts_with('m') || key == storage::restore_mark_key
                 || key == router::receipt_horizon::key
                 || key.starts_with(storage::receipt_list_prefix)));
}

/// A restore gives families other ids, so their rows count as content of their owners.
slot_values values_in(const cluster_cut& cut, slot in) {
  auto result = slot_values{};
  auto owners = std::map<std::string, slot_value*, std::less<>>{};
  for (const auto part : {space::keys, space::app, space::outbox, space::fields})
    cut.rows_of(in).scan(
      {in, part}, {}, [&](std::string_view key, const storage::row& x) {
        if (is_bookkeeping({in, part}, key, x))
          return true;
        if (const auto owner = owners.find(key.substr(0, storage::family_id_bytes));
            part == space::fields && owner != owners.end()) {
          owner->second->content
            += fmt::format("\n{}={}", key.substr(storage::family_id_bytes), x.bytes);
          return true;
        }
        const auto id = part == space::keys ? storage::family_of(x) : std::string_view{};
        auto& added = result[{part, std::string{key}}];
        added.expires = x.expire_at_ms != 0;
        if (part != space::outbox) // Messages get another order.
          added.content = fmt::format("{} {}", x.type, x.bytes.substr(id.size()));
        if (!id.empty())
          owners.emplace(id, &added);
        return true;
      });
  return result;
}

/// Whether the row is part of an entity, a job or a database that `backup` has.
bool is_part_of(const slot_values& backup, const value_name& x) {
  const auto is_of_database = [](const value_name& y) {
    return y.first == space::keys
           && y.second.starts_with(router::redis::database_row_prefix);
  };
  if (x.first == space::keys)
    return is_of_database(x) && std::ranges::any_of(backup, [&](const auto& y) {
             return is_of_database(y.first);
           });
  auto key = std::string_view{x.second};
  if (const auto job = router::job_of_receipt(key); x.first == space::app && !job.empty())
    return backup.contains({space::outbox, std::string{job}});
  if (x.first == space::outbox && key.starts_with(router::failed_mark))
    key.remove_prefix(1);
  return backup.contains({space::app, std::string{router::entity_of_row(key)}});
}

/// Returns the first wrong row, and what is wrong with it; an empty text if all are right.
std::pair<value_name, std::string_view> wrong_value(
  const slot_values& backup, const slot_values& closed, const slot_values& restored) {
  for (const auto& [name, x] : backup) {
    const auto* found = find_or_null(restored, name);
    if (found == nullptr ? !x.expires : found->content != x.content)
      return {name, "is not restored"};
  }
  for (const auto& [name, x] : restored) {
    const auto* earlier = find_or_null(closed, name);
    if (
      !backup.contains(name)
      && (earlier == nullptr || earlier->content != x.content || is_part_of(backup, name)))
      return {name, "is extra after a restore"};
  }
  for (const auto& [name, x] : closed)
    if (
      !restored.contains(name) && !x.expires && !is_part_of(backup, name)
      && name.first != space::outbox && name.first != space::fields)
      return {name, "is not of the backup, but the restore has deleted it"};
  return {};
}

/// Whether a new family would get the id of an existing one, and so share its rows.
bool reuses_family_id(const storage::row_view& rows, slot in) {
  auto highest = std::string{};
  rows.scan({in, space::keys}, {}, [&](std::string_view, const storage::row& x) {
    highest = std::max(highest, std::string{storage::family_of(x)});
    return true;
  });
  if (highest.empty())
    return false;
  const auto last = rows.get({in, space::fields}, storage::last_family_key);
  return !last || last->bytes < highest;
}

} // namespace

const storage::row_view& cluster_cut::rows_of(slot in) const {
  return *shards.at(sources.at(in.value()).value());
}

std::string cluster_cut::bytes_of(slot in, std::string_view key) const {
  const auto found = rows_of(in).get({in, space::app}, key);
  return found ? found->bytes : std::string{};
}

router::backup_entries cluster_cut::entries() const {
  auto result = router::backup_entries{};
  shards.at(storage::catalog_shard)
    ->scan(storage::catalog_slot, {}, [&](std::string_view name, const storage::row& x) {
      if (const auto key = storage::key_of_entry(name); key && !key->starts_with("lab/"))
        result.emplace(*key, x.bytes);
      return true;
    });
  return result;
}

std::string cluster_cut::fault_of_slots() const {
  if (!apps::backup::slots_without(sources).empty())
    return "a cut lacks slots";
  for (const auto& [shard, slots] : ownerships)
    for (const auto& range : slots.owned)
      for (auto x = range.first; x <= range.last; x = x.next())
        if (sources[x.value()] != shard && !slots.is_moving(x))
          return fmt::format(
            "a cut takes slot {} from shard {}, but shard {} serves it", x.value(),
            sources[x.value()].value().value(), shard.value());
  return {};
}

std::string fault_of_restore(
  const cluster_cut& backup, const cluster_cut& closed, const cluster_cut& restored) {
  for (auto in = slot{0}; in < slot{storage::slot_count}; in = in.next())
    if (const auto [name, fault] = wrong_value(
          values_in(backup, in), values_in(closed, in), values_in(restored, in));
        !fault.empty())
      return fmt::format(
        "the row {} (hex) of space {} in slot {} {}", to_hex(name.second),
        static_cast<int>(name.first), in.value(), fault);
  for (auto in = slot{0}; in < slot{storage::slot_count}; in = in.next())
    if (reuses_family_id(restored.rows_of(in), in))
      return fmt::format("after a restore, slot {} would use an id twice", in.value());
  return {};
}

} // namespace troupe::lab
