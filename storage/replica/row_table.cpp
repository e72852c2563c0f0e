#include "storage/replica/row_table.hpp"

#include "storage/model/families.hpp"

#include <utility>

namespace troupe::storage {

namespace {

// About 190 for the node of the tree, 30 for that of the clock, and 25 to 50 for the index.
constexpr auto container_bytes = std::size_t{256};

// A drop must not take long, even if all rows were used.
constexpr auto looks_max = 16;

std::size_t bytes_of(std::string_view key, const std::optional<row>& value) {
  return container_bytes + key.size() + (value ? value->bytes.size() : 0);
}

bool is_last_family(slot_space in, std::string_view key) {
  return in.space == space::fields && key == last_family_key;
}

} // namespace

void row_table::add(const record& x) {
  const auto* write = x.get_if<write_record>();
  if (write == nullptr)
    return;
  requests_[write->request] = x.at.seq;
  for (const auto& e : write->effects) {
    const auto in = slot_space{write->in, e.space};
    if (ends_family(e)) {
      auto& rows = rows_[in];
      for (auto i = rows.upper_bound(e.key);
           i != rows.end() && std::string_view{i->first}.starts_with(e.key); ++i)
        set(*i, std::nullopt, x.at.seq);
    }
    if (is_last_family(in, e.key))
      without_families_.reset(in.slot.value());
    auto* which = row_at(in, e.key);
    if (which != nullptr)
      which->second.used = true;
    else
      which = &add_row(in, e.key);
    set(*which, e.value, x.at.seq);
  }
}

void row_table::stored(const record& x) {
  if (const auto* write = x.get_if<write_record>())
    requests_.erase(write->request);
  stored_ = x.at.seq;
  shrink();
}

void row_table::forget(const slot_range& slots) {
  without_families_.reset();
  for (auto& [in, rows] : rows_)
    while (slots.contains(in.slot) && !rows.empty())
      drop(*rows.begin());
}

row_table::row_of_table* row_table::row_at(slot_space in, std::string_view key) const {
  const auto found = index_.find(row_place_view{in, key});
  return found == index_.end() ? nullptr : *found;
}

row_table::row_of_table& row_table::add_row(slot_space in, std::string_view key) const {
  auto& added = *rows_[in].emplace(key, entry{}).first;
  added.second.in = in;
  added.second.place = clock_.insert(clock_.end(), &added);
  index_.insert(&added);
  bytes_ += bytes_of(added.first, std::nullopt);
  return added;
}

void row_table::set(row_of_table& which, const std::optional<row>& value, lsn at) {
  auto& [key, x] = which;
  bytes_ -= bytes_of(key, x.value);
  x.value = value;
  bytes_ += bytes_of(key, x.value);
  x.pending = at;
}

/// Clears `pending` if the store has the change. In `stored`, that would cost a cache miss.
row_table::entry& row_table::up_to_date(entry& x) const {
  if (x.pending <= stored_)
    x.pending = lsn{0};
  return x;
}

void row_table::shrink() const {
  while (bytes_ > bytes_max_ && drop_one()) {
  }
}

/// Drops a row by the CLOCK algorithm: one that was used since the last look stays. To keep
/// the rows in the order of their use would cost more than to find them. Returns false if it
/// has seen only rows that the store lacks.
bool row_table::drop_one() const {
  auto* oldest = static_cast<row_of_table*>(nullptr);
  for (auto i = 0; i < looks_max && !clock_.empty(); ++i) {
    auto* which = clock_.front();
    if (up_to_date(which->second).pending == lsn{0}) {
      oldest = which;
      if (!std::exchange(which->second.used, false))
        break;
    }
    clock_.splice(clock_.end(), clock_, clock_.begin());
  }
  if (oldest != nullptr)
    drop(*oldest);
  return oldest != nullptr;
}

void row_table::drop(row_of_table& which) const {
  const auto& [key, x] = which;
  bytes_ -= bytes_of(key, x.value);
  clock_.erase(x.place);
  index_.erase(&which);
  auto& rows = rows_[x.in];
  rows.erase(rows.find(key));
}

const row_table::known_row* row_table::find(slot_space in, std::string_view key) const {
  static const auto absent = known_row{};
  if (is_last_family(in, key) && without_families_.test(in.slot.value()))
    return &absent;
  auto* found = row_at(in, key);
  // The end of a family deletes its rows, but the store may still have them. A late
  // conditional write must not bring them back.
  if (found == nullptr && in.space == space::fields && key.size() > family_id_bytes)
    found = row_at(in, key.substr(0, family_id_bytes));
  if (found == nullptr)
    return nullptr;
  found->second.used = true;
  return &up_to_date(found->second);
}

row_table::keyed_row row_table::first_from(slot_space in, std::string_view from) const {
  const auto of_slot = rows_.find(in);
  if (of_slot == rows_.end())
    return {};
  const auto found = of_slot->second.lower_bound(from);
  if (found == of_slot->second.end())
    return {};
  return {found->first, &up_to_date(found->second)};
}

lsn row_table::pending(slot_space in, std::string_view key) const {
  auto* found = row_at(in, key);
  return found == nullptr ? lsn{0} : up_to_date(found->second).pending;
}

lsn row_table::pending(const request_id& request) const {
  auto found = requests_.find(request);
  return found == requests_.end() ? lsn{0} : found->second;
}

std::optional<row> row_table::get(slot_space in, std::string_view key) const {
  if (const auto* found = find(in, key))
    return found->value;
  auto result = store_->get(in, key);
  if (!result && is_last_family(in, key)) {
    without_families_.set(in.slot.value());
    return result;
  }
  auto& added = add_row(in, key);
  added.second.value = result;
  bytes_ += result ? result->bytes.size() : 0;
  shrink();
  return result;
}

void row_table::scan(
  slot_space in, std::string_view from, const row_visitor& visit) const {
  const auto& rows = rows_[in];
  auto next = rows.lower_bound(from);
  auto go_on = true;
  auto visit_own = [&] {
    if (next->second.value)
      go_on = visit(next->first, *next->second.value);
    ++next;
  };
  store_->scan(in, from, [&](std::string_view key, const row& value) {
    while (go_on && next != rows.end() && std::string_view{next->first} < key)
      visit_own();
    if (go_on && next != rows.end() && key == next->first)
      visit_own();
    else if (go_on)
      go_on = visit(key, value);
    return go_on;
  });
  while (go_on && next != rows.end())
    visit_own();
}

} // namespace troupe::storage
