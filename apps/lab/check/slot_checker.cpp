#include "apps/lab/check/slot_checker.hpp"

#include "apps/lab/check/replication_checker.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/model/record_view.hpp"

namespace troupe::lab {

using namespace storage;

namespace {

/// How many of these slots the shard serves.
std::size_t served_count(const slot_ownership& ownership, const slot_range& x) {
  const auto frozen = slot_ownership{{{ownership.last.slots}}};
  return ownership.count_of(x)
         - (ownership.last.step == move_step::freeze ? frozen.count_of(x) : 0);
}

void check_format(const record& x, std::uint32_t format) {
  for_each_change(x, [&](slot, const effect_view& e) {
    const auto is_small_hash
      = e.space == space::keys && e.type == router::redis::small_hash_row;
    if (
      (e.patch && format < patches_format)
      || (is_small_hash && format < router::redis::small_hashes_format))
      throw property_violated{
        "formats: " + to_string(x.at) + " has what level " + std::to_string(format)
        + " does not allow"};
  });
}

} // namespace

void slot_checker::handled(shard_id shard, const replica_output& out) {
  if (shard == catalog_shard || !out.apply)
    return;
  auto& known = shards_[shard];
  for (const auto& x : out.apply->records) {
    if (x->at.seq <= known.applied)
      continue;
    known.applied = x->at.seq;
    const auto* write = x->get_if<write_record>();
    if (write != nullptr && !known.slots.serves(write->in))
      throw property_violated{
        "I12: " + to_string(x->at) + " writes to slot " + to_string(write->in)
        + ", which its shard does not serve"};
    check_versions(*x);
    if (const auto* config = x->get_if<shard_config>())
      known.format = config->format;
    check_format(*x, known.format);
    if (!known.slots.apply(*x))
      continue;
    move_count_ += known.slots.last.step == move_step::own ? 1 : 0;
    check_owners(shard);
  }
}

void slot_checker::check_versions(const record& x) {
  const auto* write = x.get_if<write_record>();
  if (write == nullptr)
    return;
  const auto before = versions_[write->in];
  for (const auto& e : write->effects) {
    if (!e.value)
      continue;
    if (e.value->version <= before)
      throw property_violated{
        "versions: " + to_string(x.at) + " gives a row of slot " + to_string(write->in)
        + " a version that is not above all earlier ones"};
    versions_[write->in] = e.value->version;
  }
}

void slot_checker::check_owners(shard_id changed) const {
  const auto& own = shards_.at(changed).slots;
  for (const auto& slots : own.owned) {
    if (served_count(own, slots) < slots.size())
      continue; // They were checked before some of them were frozen.
    for (const auto& [shard, other] : shards_)
      if (shard != changed && served_count(other.slots, slots) > 0)
        throw property_violated{
          "I12: shards " + to_string(shard) + " and " + to_string(changed)
          + " both serve some of the slots " + to_string(slots)};
  }
}

bool slot_checker::is_settled() const {
  constexpr auto all = slot_range{slot{0}, slot{slot_count - 1}};
  auto count = std::size_t{0};
  for (const auto& [shard, x] : shards_) {
    if (x.slots.last.is_open())
      return false;
    count += x.slots.count_of(all);
  }
  return count == slot_count;
}

} // namespace troupe::lab
