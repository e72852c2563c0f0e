#include "storage/model/slot_ownership.hpp"

#include <utility>

namespace troupe::storage {

namespace {

std::size_t common_count(const slot_range& a, const slot_range& b) {
  const auto both = slot_range{std::max(a.first, b.first), std::min(a.last, b.last)};
  return both.first <= both.last ? both.size() : 0;
}

void remove_slots(std::vector<owned_range>& from, const slot_range& x) {
  for (const auto& each : std::exchange(from, {})) {
    const auto before = slot{static_cast<std::uint16_t>(x.first.value() - 1)};
    if (each.first < x.first)
      from.push_back({{each.first, std::min(each.last, before)}, each.version_base});
    if (each.last > x.last)
      from.push_back(
        {{std::max(each.first, x.last.next()), each.last}, each.version_base});
  }
}

void add_slots(std::vector<owned_range>& to, const owned_range& x) {
  remove_slots(to, x);
  to.insert(std::ranges::upper_bound(to, x.first, {}, &slot_range::first), x);
}

/// Whether a shard can begin its part of a move with this step.
bool may_begin(const slot_ownership& book, const slot_move_record& x) {
  const auto owned_count = book.count_of(x.slots);
  if (x.step == move_step::freeze || x.step == move_step::thaw)
    return owned_count == x.slots.size();
  return owned_count == 0 && x.step != move_step::own && x.page == 0;
}

bool may_follow(const move_mark& last, const slot_move_record& x) {
  if (last.step == move_step::freeze)
    return x.step == move_step::thaw || x.step == move_step::drop;
  return last.step == move_step::receive
         && (x.step == move_step::own || x.step == move_step::drop || (x.step == move_step::receive && x.page == last.page + 1));
}

} // namespace

std::vector<slot_range> slot_ownership::ranges() const {
  auto result = std::vector<slot_range>{};
  for (const auto& x : owned) {
    if (!result.empty() && result.back().last.next() == x.first)
      result.back().last = x.last;
    else
      result.push_back({x.first, x.last});
  }
  return result;
}

std::size_t slot_ownership::count_of(const slot_range& x) const {
  auto result = std::size_t{0};
  for (const auto& each : owned)
    result += common_count(each, x);
  return result;
}

std::uint64_t slot_ownership::version_max(const slot_range& x, lsn end) const {
  auto base = std::uint64_t{0};
  for (const auto& each : owned)
    if (common_count(each, x) > 0)
      base = std::max(base, each.version_base);
  return base + end.value();
}

slot_ownership::verdict slot_ownership::judge(const slot_move_record& x) const {
  if (x.move > last.move)
    return !last.is_open() && may_begin(*this, x) ? verdict::next : verdict::refused;
  if (x.move < last.move || x.slots != last.slots)
    return verdict::refused;
  if (x.step == last.step && x.page <= last.page)
    return verdict::repeated;
  return may_follow(last, x) ? verdict::next : verdict::refused;
}

bool slot_ownership::apply(const record& x) {
  if (const auto* own = x.get_if<slot_own_record>()) {
    for (const auto& each : own->slots)
      add_slots(owned, each);
    return true;
  }
  const auto* move = x.get_if<slot_move_record>();
  if (move == nullptr)
    return false;
  last = {move->move, move->step, move->slots, move->page};
  if (move->step == move_step::own)
    add_slots(owned, {move->slots, move->version_base});
  else if (move->step == move_step::drop)
    remove_slots(owned, move->slots);
  return true;
}

const slot_range* dropped_by(const record& x) {
  const auto* move = x.get_if<slot_move_record>();
  return move != nullptr && move->step == move_step::drop ? &move->slots : nullptr;
}

} // namespace troupe::storage
