#include "apps/lab/check/moved_rows.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/encoding.hpp"
#include "apps/lab/check/replication_checker.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/model/families.hpp"
#include "storage/model/patch.hpp"
#include "storage/model/record_view.hpp"

#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

using rows_by_place = std::map<storage::row_place, storage::row>;

void change_row(rows_by_place& rows, slot in, const storage::effect_view& x) {
  auto place = storage::row_place{{in, x.space}, std::string{x.key}};
  if (x.patch) {
    const auto found = rows.find(place);
    if (found == rows.end() || !apply_patch(x, found->second))
      throw property_violated{
        "rows: a patch does not fit its row in slot " + to_string(in)};
  } else if (auto whole = x.copy(); whole.value) {
    rows.insert_or_assign(std::move(place), *std::move(whole.value));
  } else if (ends_family(x)) {
    rows.erase(
      rows.lower_bound(place),
      rows.lower_bound({place.in, storage::family_after(place.key)}));
  } else {
    rows.erase(place);
  }
}

} // namespace

void moved_rows_checker::handled(shard_id shard, const storage::replica_output& out) {
  if (shard == storage::catalog_shard || !out.apply)
    return;
  auto& known = shards_[shard];
  for (const auto& x : out.apply->records) {
    if (x->at.seq <= known.applied)
      continue;
    known.applied = x->at.seq;
    for_each_change(
      *x, [&](slot in, const storage::effect_view& e) { change_row(known.rows, in, e); });
    const auto* move = x->get_if<storage::slot_move_record>();
    if (move == nullptr)
      continue;
    if (move->step == storage::move_step::freeze)
      sources_[move->move] = shard;
    else if (move->step == storage::move_step::own)
      compare(shard, *move);
    else if (move->step == storage::move_step::drop)
      std::erase_if(known.rows, [move](const auto& each) {
        return move->slots.contains(each.first.in.slot);
      });
  }
}

void moved_rows_checker::compare(
  shard_id target, const storage::slot_move_record& own) const {
  const auto* source = find_or_null(sources_, own.move);
  if (source == nullptr)
    throw property_violated{"moves: slots that were never frozen get a new owner"};
  const auto complaint = [&](const storage::row_place& at, std::string_view what) {
    return property_violated{fmt::format(
      "moves: a row {}: {} (hex) of space {} in slot {}, from shard {}", what,
      to_hex(at.key), static_cast<int>(at.in.space), at.in.slot.value(),
      to_string(*source))};
  };
  const auto& frozen = shards_.at(*source).rows;
  const auto& arrived = shards_.at(target).rows;
  for (const auto& [at, x] : frozen)
    if (const auto* copy = find_or_null(arrived, at);
        own.slots.contains(at.in.slot) && (copy == nullptr || *copy != x))
      throw complaint(at, "arrives without its last write");
  for (const auto& [at, x] : arrived)
    if (own.slots.contains(at.in.slot) && !frozen.contains(at))
      throw complaint(at, "arrives although it was deleted");
}

} // namespace troupe::lab
