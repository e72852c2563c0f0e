#include "router/redis/values/live_rows.hpp"

#include "router/redis/values/row_types.hpp"
#include "storage/model/families.hpp"
#include "storage/model/patch.hpp"
#include "storage/model/row_prefetcher.hpp"

#include <utility>

namespace troupe::router {

using storage::last_family_key;

namespace {

bool clients_may_wait_for(const storage::row& x) {
  const auto type = value_type_of(x.type);
  return type == value_type::list || type == value_type::sorted_set
         || type == value_type::stream;
}

} // namespace

live_rows::key_change* live_rows::find_change(std::string_view key) {
  if (!first_)
    return nullptr;
  if (!first_->is_replaced && first_->key == key)
    return &first_->what;
  const auto found = later_.find(key);
  return found == later_.end() ? nullptr : &found->second;
}

live_rows::key_change& live_rows::replace(std::string_view key) {
  auto made = key_change{};
  if (auto* earlier = find_change(key)) {
    if (!earlier->value)
      return *earlier;
    made = {std::nullopt, earlier->stored_family, earlier->may_be_patch};
    if (earlier == &first_->what)
      first_->is_replaced = true;
    else
      replaced_.push_back(later_.extract(later_.find(key)));
  } else if (key == last_key_) {
    made.stored_family
      = last_found_ ? storage::family_of(*last_found_) : std::string_view{};
    made.may_be_patch
      = last_found_ && last_found_->bytes.size() >= storage::patch_keeps_min;
  }
  if (!first_)
    return first_.emplace(first_change{std::string{key}, std::move(made)}).what;
  return later_.emplace(key, std::move(made)).first->second;
}

std::optional<storage::row_ref> live_rows::find(std::string_view key) {
  if (const auto* change = find_change(key))
    return change->value ? std::optional{storage::ref_to(*change->value)} : std::nullopt;
  last_key_ = key;
  last_found_ = stored_->read(in_, key, copies_);
  if (last_found_ && has_expired(last_found_->expire_at_ms)) {
    remove(key);
    notify(event_class::expired, "expired", key);
    return std::nullopt;
  }
  return last_found_;
}

void live_rows::put(std::string_view key, storage::row value) {
  auto& change = replace(key);
  if (!has_expired(value.expire_at_ms))
    change.value = std::move(value);
}

storage::row& live_rows::revise(std::string_view key, const storage::row_ref& found) {
  auto* change = find_change(key);
  auto& value = (change != nullptr ? *change : replace(key)).value;
  if (!value)
    value = found.copy();
  return *value;
}

std::string live_rows::add_family() {
  const auto last = find_part(last_family_key);
  auto result = storage::family_after(
    last ? std::string{*last} : std::string(storage::family_id_bytes, '\0'));
  put_part(std::string{last_family_key}, result);
  added_families_.insert(result);
  return result;
}

std::optional<std::string_view> live_rows::find_part(std::string_view key) const {
  if (const auto found = parts_.find(key); found != parts_.end())
    return found->second.bytes;
  if (added_families_.contains(key.substr(0, storage::family_id_bytes)))
    return std::nullopt; // To look for it on disk would only take time.
  const auto found = stored_->read({in_, storage::space::fields}, key, copies_);
  return found ? std::optional{found->bytes} : std::nullopt;
}

void live_rows::put_part(std::string key, std::string bytes) {
  parts_[std::move(key)].bytes = std::move(bytes);
}

void live_rows::revise_part(std::string key, std::string bytes) {
  // A part that this evaluation has put before may never have been read.
  const auto [place, is_new] = parts_.try_emplace(std::move(key));
  place->second = {std::move(bytes), is_new || place->second.may_be_patch};
}

void live_rows::remove_part(std::string key) { parts_[std::move(key)].bytes.reset(); }

void live_rows::prefetch_parts(
  std::string_view prefix, std::span<const std::string_view> suffixes) const {
  if (const auto* view = dynamic_cast<const storage::row_prefetcher*>(stored_))
    view->prefetch({in_, storage::space::fields}, prefix, suffixes);
}

void live_rows::end_command() {
  replaced_.clear();
  last_key_.reset();
}

template <class Visit>
void live_rows::for_each_change(Visit visit) {
  if (first_ && !first_->is_replaced)
    visit(first_->key, first_->what);
  for (auto& [key, change] : later_)
    visit(key, change);
}

/// Returns the family that a changed row owned before the evaluation.
std::string_view live_rows::stored_family(std::string_view key) const {
  // A plain SET has not read the row: that would be most of its cost. So it reads the row
  // only if the slot has had families.
  if (!stored_->read({in_, storage::space::fields}, last_family_key, copies_))
    return {};
  const auto old = stored_->read(in_, key, copies_);
  return old ? storage::family_of(*old) : std::string_view{};
}

live_rows::family_ids live_rows::ended_families() {
  auto result = family_ids{added_families_.begin(), added_families_.end()};
  for_each_change([&](const std::string& key, const key_change& x) {
    const auto id = x.stored_family ? *x.stored_family : stored_family(key);
    if (!id.empty() && (!x.value || storage::family_of(*x.value) != id))
      result.insert(id);
  });
  if (!result.empty())
    for_each_change([&](const std::string&, const key_change& x) {
      if (x.value)
        result.erase(storage::family_of(*x.value));
    });
  return result;
}

storage::evaluation live_rows::take_changes() {
  auto result = storage::evaluation{};
  const auto ended = ended_families();
  auto add = [&result](storage::effect&& x, bool may_be_patch) {
    if (may_be_patch && x.value)
      result.revised.push_back(static_cast<std::uint32_t>(result.effects.size()));
    result.effects.push_back(std::move(x));
  };
  result.effects.reserve((first_ ? 1 : 0) + later_.size() + ended.size() + parts_.size());
  for_each_change([&](auto& key, key_change& x) {
    if (x.value && clients_may_wait_for(*x.value))
      add_note({note_kind::ready, database_.id, key});
    add({std::move(key), std::move(x.value)}, x.may_be_patch);
  });
  for (const auto id : ended)
    result.effects.push_back(storage::end_of_family(id));
  for (auto& [key, part] : parts_) {
    if (ended.contains(std::string_view{key}.substr(0, storage::family_id_bytes)))
      continue;
    auto value = std::optional<storage::row>{};
    if (part.bytes)
      value = storage::row{0, 0, 0, *std::move(part.bytes)};
    add({key, std::move(value), storage::space::fields}, part.may_be_patch);
  }
  result.notes = std::move(notes_);
  return result;
}

} // namespace troupe::router
