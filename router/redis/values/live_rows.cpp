#include "router/redis/values/live_rows.hpp"

#include "router/redis/values/awaited_keys.hpp"
#include "router/redis/values/leases.hpp"
#include "router/redis/values/recent_uses.hpp"
#include "router/redis/values/row_types.hpp"
#include "storage/model/families.hpp"

#include <array>

namespace troupe::router::redis {

namespace {

/// Returns none unless clients may wait for the elements of such a value.
std::optional<event_class> awaited_type_of(const storage::row& x) {
  switch (value_type_of(x.type)) {
    case value_type::list:
      return event_class::list;
    case value_type::sorted_set:
      return event_class::sorted_set;
    case value_type::stream:
      return event_class::stream;
    default:
      return std::nullopt;
  }
}

} // namespace

live_rows live_rows::scratch() const {
  auto forms = forms_;
  forms.uses = nullptr;
  return {rows_.stored(), in(), wall_ms_, forms, database_};
}

slot_database& live_rows::in_one_slot() {
  if (!one_slot_)
    one_slot_.emplace(rows_, wall_ms_, forms_.hash_seed);
  return *one_slot_;
}

void live_rows::note_use(std::string_view key) {
  if (forms_.uses != nullptr && database_.goes_by_uses())
    forms_.uses->add(database_.id, key);
}

std::optional<storage::row_ref> live_rows::peek(std::string_view key) {
  auto result = find_even_expired(key);
  if (result && has_expired(result->expire_at_ms)) {
    expire(key);
    result.reset();
  }
  return result;
}

std::optional<storage::row_ref> live_rows::find(std::string_view key) {
  auto result = peek(key);
  if (is_reading_) {
    ++(result ? counts_.hits : counts_.misses);
    if (result)
      note_use(key);
  }
  return result;
}

void live_rows::before_write(std::string_view key) {
  if (is_noted(event_class::new_key) && !peek(key))
    notify(event_class::new_key, "new", key);
  note_use(key);
}

void live_rows::put(std::string_view key, storage::row value) {
  if (has_expired(value.expire_at_ms))
    return remove(key);
  before_write(key);
  rows_.put(row_to_change(key), std::move(value));
}

storage::row& live_rows::revise(std::string_view key, const storage::row_ref& found) {
  before_write(key);
  return rows_.revise(row_to_change(key), found);
}

void live_rows::prefetch_keys(std::span<const std::string_view> keys) {
  const auto prefix
    = database_.is_spread() ? std::string_view{} : in_one_slot().row_of({});
  rows_.prefetch(storage::space::keys, prefix, keys);
}

void live_rows::prefetch_for_revision(std::string_view key) const {
  const auto suffixes
    = std::array{key.substr(storage::family_id_bytes), family_bytes_suffix};
  prefetch_parts(
    key.substr(0, storage::family_id_bytes),
    std::span{suffixes}.first(database_.is_spread() ? 1 : 2));
}

std::uint64_t live_rows::watch_version(std::string_view key) {
  if (const auto found = peek(key))
    return 2 * found->version + 1;
  return database_.is_spread() ? 0 : 2 * in_one_slot().creation_version(key);
}

void live_rows::expire(std::string_view key) {
  remove(key);
  notify(event_class::expired, "expired", key);
  ++counts_.expired;
}

void live_rows::evict(std::string_view key) {
  remove(key);
  notify(event_class::evicted, "evicted", key);
  ++counts_.evicted;
}

std::optional<database_terms> live_rows::expire_row(std::string_view row) {
  const auto found = rows_.peek(row);
  if (!found || !has_expired(found->expire_at_ms))
    return std::nullopt;
  if (database_.is_spread()) {
    expire(row);
  } else if (!row.starts_with(database_row_prefix)) { // A key of the spread database.
    rows_.remove(row);
    if (is_noted(event_class::expired))
      add_note({note_kind::event, 0, row, "expired", event_class::expired});
  } else if (const auto key = in_one_slot().key_of(row)) {
    expire(*key);
  } else {
    return in_one_slot().take_expired(row, *found);
  }
  return std::nullopt;
}

void live_rows::mark() {
  if (one_slot_)
    one_slot_->save();
  rows_.mark();
  marked_note_bytes_ = notes_.size();
  marked_expired_ = counts_.expired;
}

void live_rows::undo() {
  rows_.undo();
  one_slot_.reset();
  notes_.resize(marked_note_bytes_);
  counts_.expired = marked_expired_;
}

void live_rows::discard() {
  rows_.discard();
  one_slot_.reset();
  notes_.clear();
  marked_note_bytes_ = 0;
  counts_.expired = counts_.evicted = marked_expired_ = 0;
}

void live_rows::wake_waiters(std::string_view key, const storage::row& value) {
  const auto ends_lease
    = forms_.leases != nullptr && forms_.leases->may_have(database_.id, key, wall_ms_);
  if (ends_lease)
    remove_side(lease_row_key(database_.id, key));
  if (const auto type = awaited_type_of(value); type || ends_lease)
    add_note(
      {note_kind::ready, database_.id, key, {}, type.value_or(event_class::generic)});
}

void live_rows::tell_waiters(
  event_class of, std::string_view event, std::string_view key) {
  if (forms_.awaited != nullptr && forms_.awaited->may_have(database_.id, key))
    add_note({note_kind::touched, database_.id, key, event, of});
}

storage::evaluation live_rows::take_changes() {
  if (!database_.is_spread() && changed())
    in_one_slot().finish();
  rows_.for_each_value(
    [this](std::string_view row, const std::optional<storage::row>& value) {
      if (!value)
        return;
      if (const auto key = one_slot_ ? one_slot_->key_of(row) : std::optional{row})
        wake_waiters(*key, *value);
    });
  auto result = rows_.take_changes();
  result.notes = std::move(notes_);
  return result;
}

} // namespace troupe::router::redis
