#include "storage/shards/outbox_pages.hpp"

#include "storage/model/record_view.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

namespace troupe::storage {

namespace {

/// By key. Null: the row is deleted.
using newer_rows = std::map<std::string_view, const row*>;

/// Visits the rows of a slot from the key `from` on, with `newer` laid over those of the store.
void scan_outbox(
  const row_view& stored, const newer_rows& newer, slot in, std::string_view from,
  const row_visitor& visit) {
  auto next = newer.lower_bound(from);
  auto goes_on = true;
  const auto visit_next = [&] {
    goes_on = next->second == nullptr || visit(next->first, *next->second);
    ++next;
  };
  stored.scan({in, space::outbox}, from, [&](std::string_view key, const row& x) {
    while (goes_on && next != newer.end() && next->first < key)
      visit_next();
    if (goes_on && next != newer.end() && next->first == key)
      visit_next();
    else if (goes_on)
      goes_on = visit(key, x);
    return goes_on;
  });
  while (goes_on && next != newer.end())
    visit_next();
}

class outbox_page_maker {
public:
  outbox_page_maker(const row_view& stored, const read_outbox& what)
      : stored_{&stored}, what_{&what} {}

  void add_slot(slot in, const newer_rows& newer) {
    const auto kept = std::string{kept_rows_mark};
    auto from = in == what_->from.in ? what_->from.key : std::string{};
    if (what_->kept_rows) {
      scan_outbox(*stored_, newer, in, std::max(from, kept), [&](auto key, const row& x) {
        return key.starts_with(kept) && add(in, key, x);
      });
      return;
    }
    auto skips = false;
    const auto visit = [&](std::string_view key, const row& x) {
      skips = key.starts_with(kept);
      return !skips && add(in, key, x) && !key.starts_with(timed_rows_mark);
    };
    scan_outbox(*stored_, newer, in, from, visit);
    if (skips)
      scan_outbox(*stored_, newer, in, std::string(1, kept_rows_mark + 1), visit);
  }

  [[nodiscard]] bool is_full() const { return page_.next.has_value(); }
  [[nodiscard]] outbox_page take() { return std::move(page_); }

private:
  bool add(slot in, std::string_view key, const row& x) {
    if (page_.rows.size() == what_->count_max || bytes_ >= what_->bytes_max) {
      page_.next = outbox_place{in, std::string{key}};
      return false;
    }
    page_.rows.push_back({in, std::string{key}, x.bytes, x.version});
    bytes_ += key.size() + x.bytes.size();
    return true;
  }

  const row_view* stored_;
  const read_outbox* what_;
  outbox_page page_;
  std::size_t bytes_ = 0;
};

const slot_move_record* dropping_of(const record& x) {
  const auto* move = x.get_if<slot_move_record>();
  return move != nullptr && move->step == move_step::drop ? move : nullptr;
}

bool has_slot(const std::vector<slot_range>& ranges, slot x) {
  const auto found = std::ranges::lower_bound(ranges, x, {}, &slot_range::last);
  return found != ranges.end() && found->contains(x);
}

} // namespace

bool concerns_outbox(const record& x) {
  const auto write = write_in(x);
  if (!write)
    return dropping_of(x) != nullptr;
  for (const auto& each : write->effects)
    if (each.space == space::outbox)
      return true;
  return false;
}

std::vector<slot_range> outbox_pages::open(const outbox_opened& x) {
  auto arrived = std::vector<slot_range>{};
  for (const auto& range : x.slots)
    for (auto in = range.first; in <= range.last; in = in.next()) {
      if (has_slot(slots_, in))
        continue;
      if (!arrived.empty() && arrived.back().last.next() == in)
        arrived.back().last = in;
      else
        arrived.push_back({in, in});
    }
  rows_ = x.rows;
  slots_ = x.slots;
  forget_up_to(x.applied);
  return arrived;
}

std::vector<outbox_row> outbox_pages::add(const outbox_committed& x) {
  forget_up_to(x.applied);
  auto result = std::vector<outbox_row>{};
  for (const auto& each : x.records) {
    unapplied_.push_back(each);
    if (const auto write = write_in(*each))
      for (const auto& change : write->effects)
        if (change.space == space::outbox && change.has_value)
          result.push_back(
            {write->in, std::string{change.key}, std::string{change.bytes},
             change.version});
  }
  return result;
}

void outbox_pages::forget_up_to(lsn applied) {
  while (!unapplied_.empty() && unapplied_.front()->at.seq <= applied)
    unapplied_.pop_front();
}

// The store deletes their rows before the replica says that the slots have left.
bool outbox_pages::is_losing_slots() const {
  return std::ranges::any_of(unapplied_, [this](const record_ptr& x) {
    const auto* move = dropping_of(*x);
    return move != nullptr && has_slot(slots_, move->slots.first);
  });
}

outbox_page outbox_pages::read(const read_outbox& what) const {
  auto newer = std::map<slot, newer_rows>{};
  for (const auto& x : unapplied_)
    if (const auto* write = x->get_if<write_record>();
        write != nullptr && what.from.in <= write->in && write->in <= what.last)
      for (const auto& change : write->effects)
        if (change.space == space::outbox)
          newer[write->in][change.key] = change.value ? &*change.value : nullptr;
  const auto none = newer_rows{};
  auto maker = outbox_page_maker{*rows_, what};
  try {
    for (const auto& range : slots_)
      for (auto in = std::max(range.first, what.from.in);
           in <= std::min(range.last, what.last) && !maker.is_full(); in = in.next()) {
        const auto found = newer.find(in);
        maker.add_slot(in, found == newer.end() ? none : found->second);
      }
  } catch (const unreadable_row& failure) {
    if (failure.why() != ec::corrupt)
      throw;
    return {.rows = {}, .next = {}, .may_lack_rows = true};
  }
  auto result = maker.take();
  result.may_lack_rows = is_losing_slots();
  return result;
}

} // namespace troupe::storage
