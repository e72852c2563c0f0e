#include "storage/replica/row_table.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "actors/base/random.hpp"
#include "storage/model/families.hpp"
#include "storage/model/patch.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

// While most keys are cold, a look into the store's memory would only precede their load. A few
// looks remain, which notice when that changes.
constexpr auto cold_surplus_max = 16U;
constexpr auto cold_surplus_to_skip = 8U;
constexpr auto fetches_for_one_look = 16U;

bool is_last_family(slot_space in, std::string_view key) {
  return in.space == space::fields && key == last_family_key;
}

sip_key hash_key_from(std::uint64_t seed) {
  auto random = random_source{seed};
  const auto first = random();
  return {first, random()};
}

} // namespace

row_table::row_table(const row_view& store, std::size_t bytes_max, std::uint64_t seed)
    : store_{&store}, bytes_max_{bytes_max}, index_{std::make_shared<row_index>(
                                               hash_key_from(seed))},
      last_change_(slot_count), absent_{row_block::make({}, {}, lsn{0}, std::nullopt)} {}

// -- changes

void row_table::add(const record& x) {
  const auto write = write_in(x);
  if (!write)
    return;
  auto has_members = false;
  auto marked = std::string_view{}; // Most records change the rows of one family.
  for (const auto& e : write->effects) {
    add(*write, e, x.at.seq, has_members);
    const auto in = slot_space{write->in, e.space};
    if (const auto family = family_with(in, e.key);
        !family.empty() && std::exchange(marked, family) != family)
      mark_family(in, e.key);
  }
}

bool row_table::add_part(partial_record& x, std::size_t count) {
  for (; count > 0 && x.next != effect_views::end(); --count, ++x.next) {
    add(x.write, *x.next, x.of->at.seq, x.has_members);
    mark_family({x.write.in, x.next->space}, x.next->key);
  }
  return x.next == effect_views::end();
}

void row_table::add(
  const write_view& write, const effect_view& e, lsn at, bool& has_members) {
  const auto in = slot_space{write.in, e.space};
  if (ends_family(e)) {
    const auto marks = slot_space{in.slot, family_marks};
    index_->put(
      index_->hash_of(marks, e.key), row_block::make(marks, e.key, at, std::nullopt));
    if (has_members)
      end_family(write, e, at);
  }
  has_members = has_members || !family_with(in, e.key).empty();
  add(in, e, at);
}

void row_table::add(slot_space in, const effect_view& x, lsn at) {
  if (is_last_family(in, x.key))
    without_families_.reset(in.slot.value());
  const auto hash = index_->hash_again(in, x.key);
  auto value = std::optional<row_ref>{};
  if (x.has_value)
    value = row_ref{x.type, x.version, x.expire_at_ms, x.bytes};
  if (x.patch) {
    const auto* found = index_->find_again(in, x.key);
    const auto old = found != nullptr ? found->value() : std::nullopt;
    TROUPE_ASSERT(value && old && patch_fits(x, old->version, old->bytes));
    index_->put(
      hash, row_block::make(in, x.key, at, *value, patched_pieces(x, old->bytes)));
  } else {
    index_->put(hash, row_block::make(in, x.key, at, value));
  }
  auto& last = last_change_[in.slot.value()];
  changes_.push_back({at, last, hash});
  last = first_change_ + changes_.size() - 1;
}

/// Deletes the rows that the record itself has written before `end`. They are not older than
/// the mark.
void row_table::end_family(const write_view& write, const effect_view& end, lsn at) {
  for (const auto& e : write.effects) {
    if (e.key.data() == end.key.data())
      return;
    const auto in = slot_space{write.in, e.space};
    if (family_with(in, e.key) == end.key)
      index_->put(
        index_->hash_of(in, e.key), row_block::make(in, e.key, at, std::nullopt));
  }
}

/// An earlier mark was dropped only after the store had its record. So the new one is not older.
void row_table::mark_family(slot_space in, std::string_view key) {
  const auto id = family_with(in, key);
  if (id.empty())
    return;
  const auto marks = slot_space{in.slot, family_marks};
  if (index_->find_again(marks, id) == nullptr)
    index_->put(
      index_->hash_of(marks, id), row_block::make(marks, id, stored_, std::nullopt));
}

void row_table::stored(lsn last) {
  stored_ = last;
  may_shrink_ = true;
  for (; !changes_.empty() && changes_.front().at <= last; ++first_change_)
    changes_.pop_front();
}

void row_table::forget(const slot_range& slots) {
  without_families_.reset();
  index_->drop(slots);
}

void row_table::settle() {
  // The name is that of `fetch`, so that the same seeds evict rows and miss them.
  if (may_shrink_ && buggify<"storage: rows must be loaded from a slow disk">())
    static_cast<void>(index_->shrink(0, stored_));
  if (may_shrink_)
    may_shrink_ = index_->shrink(bytes_max_, stored_);
  index_->collect();
}

bool row_table::is_congested() const {
  return index_->retired_bytes() > retired_bytes_max;
}

// -- single rows

const row_block* row_table::find(slot_space in, std::string_view key) const {
  if (is_last_family(in, key) && without_families_.test(in.slot.value()))
    return absent_.get();
  const auto* found = index_->find_again(in, key);
  const auto family = family_with(in, key);
  if (family.empty())
    return found;
  const auto* mark = index_->find_again({in.slot, family_marks}, family);
  if (
    found != nullptr
    && (mark != nullptr ? found->at() >= mark->at() : found->at() > stored_))
    return found;
  // The end of a family deletes its rows, but the store may still have them. A late
  // conditional write must not bring them back.
  return mark != nullptr && mark->at() > stored_ ? mark : nullptr;
}

const row_block* row_table::fetch(slot_space in, std::string_view key) {
  if (buggify<"storage: rows must be loaded from a slow disk">())
    return nullptr;
  const auto is_key = in.space == space::keys;
  if (
    is_key && cold_surplus_ >= cold_surplus_to_skip
    && ++skipped_count_ % fetches_for_one_look != 0)
    return nullptr;
  const auto found = store_->try_get(in, key);
  if (is_key && found.is_cold)
    cold_surplus_ = std::min(cold_surplus_ + 1, cold_surplus_max);
  else if (is_key && cold_surplus_ > 0)
    --cold_surplus_;
  return found.is_cold ? nullptr : &keep(in, key, found.value);
}

const row_block&
row_table::keep(slot_space in, std::string_view key, const std::optional<row>& value) {
  if (!value && is_last_family(in, key)) {
    without_families_.set(in.slot.value());
    return *absent_;
  }
  may_shrink_ = true;
  mark_family(in, key);
  const auto ref = value ? std::optional{ref_to(*value)} : std::nullopt;
  return index_->put(index_->hash_of(in, key), row_block::make(in, key, stored_, ref));
}

lsn row_table::pending(slot_space in, std::string_view key) const {
  const auto* found = find(in, key);
  return found == nullptr ? lsn{0} : pending(*found);
}

lsn row_table::newest_unstored(slot in) const {
  const auto number = last_change_[in.value()];
  return number >= first_change_ ? changes_[number - first_change_].at : lsn{0};
}

// -- scans

template <class Visit>
void row_table::for_each_unstored(slot in, const Visit& visit) const {
  for (auto number = last_change_[in.value()]; number >= first_change_;) {
    const auto& x = changes_[number - first_change_];
    visit(x);
    number = x.previous;
  }
}

std::size_t row_table::unstored_count(slot in) const {
  auto result = std::size_t{0};
  for_each_unstored(in, [&](const change&) { ++result; });
  return result;
}

std::vector<const row_block*>
row_table::unstored(slot_space in, std::string_view prefix, std::string_view from) const {
  auto result = std::vector<const row_block*>{};
  auto found = std::vector<const row_block*>{};
  for_each_unstored(in.slot, [&](const change& x) {
    found.clear();
    index_->find_all(x.hash, found);
    for (const auto* each : found)
      if (
        each->at() == x.at && each->in() == in && each->key().starts_with(prefix)
        && each->key() >= from)
        result.push_back(each);
  });
  std::ranges::sort(result, {}, &row_block::key);
  result.erase(std::unique(result.begin(), result.end()), result.end());
  return result;
}

void row_table::scan(
  slot_space in, std::string_view from, const row_visitor& visit) const {
  const auto rows = unstored(in, {}, from);
  auto next = rows.begin();
  auto go_on = true;
  auto visit_own = [&] {
    if (const auto value = (*next)->value())
      go_on = visit((*next)->key(), value->copy());
    ++next;
  };
  store_->scan(in, from, [&](std::string_view key, const row& value) {
    while (go_on && next != rows.end() && (*next)->key() < key)
      visit_own();
    if (go_on && next != rows.end() && key == (*next)->key())
      visit_own();
    else if (go_on)
      go_on = visit(key, value);
    return go_on;
  });
  while (go_on && next != rows.end())
    visit_own();
}

} // namespace troupe::storage
