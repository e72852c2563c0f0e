#include "router/redis/values/live_rows.hpp"

#include "storage/model/families.hpp"
#include "storage/model/patch.hpp"
#include "storage/model/row_prefetcher.hpp"

#include <utility>

namespace troupe::router {

using storage::last_family_key;

storage::effect* live_rows::find_change(std::string_view key) {
  if (changes_.empty())
    return nullptr;
  if (changes_.front().key == key)
    return &changes_.front();
  const auto found = later_changes_.find(key);
  return found == later_changes_.end() ? nullptr : &changes_[found->second];
}

storage::effect& live_rows::change_of(std::string_view key) {
  if (auto* found = find_change(key))
    return *found;
  if (!changes_.empty())
    later_changes_.emplace(key, changes_.size());
  return changes_.emplace_back(storage::effect{std::string{key}, std::nullopt});
}

std::optional<storage::row_ref> live_rows::find(std::string_view key) {
  if (const auto* change = find_change(key))
    return change->value ? std::optional{storage::ref_to(*change->value)} : std::nullopt;
  last_key_ = key;
  last_found_ = stored_->read(in_, key, copies_);
  if (last_found_ && has_expired(last_found_->expire_at_ms)) {
    remove(key);
    return std::nullopt;
  }
  return last_found_;
}

void live_rows::put(std::string_view key, storage::row value) {
  if (has_expired(value.expire_at_ms))
    remove(key);
  else
    change_of(key).value = std::move(value);
}

storage::row& live_rows::revise(std::string_view key, const storage::row_ref& found) {
  auto& value = change_of(key).value;
  if (!value)
    value = found.copy();
  return *value;
}

std::string live_rows::add_family() {
  const auto last = find_part(last_family_key);
  added_family_ = storage::family_after(
    last ? std::string{*last} : std::string(storage::family_id_bytes, '\0'));
  put_part(std::string{last_family_key}, added_family_);
  return added_family_;
}

std::optional<std::string_view> live_rows::find_part(std::string_view key) const {
  if (const auto found = parts_.find(key); found != parts_.end())
    return found->second;
  if (!added_family_.empty() && key.starts_with(added_family_))
    return std::nullopt; // To look for it on disk would only take time.
  const auto found = stored_->read({in_, storage::space::fields}, key, copies_);
  return found ? std::optional{found->bytes} : std::nullopt;
}

void live_rows::put_part(std::string key, std::string bytes) {
  parts_.insert_or_assign(std::move(key), std::move(bytes));
}

void live_rows::remove_part(std::string key) {
  parts_.insert_or_assign(std::move(key), std::nullopt);
}

void live_rows::prefetch_parts(
  std::string_view prefix, std::span<const std::string_view> suffixes) const {
  if (const auto* view = dynamic_cast<const storage::row_prefetcher*>(stored_))
    view->prefetch({in_, storage::space::fields}, prefix, suffixes);
}

/// Returns the family that a changed row owned before the command.
std::string_view live_rows::stored_family(std::string_view key) const {
  if (key == last_key_)
    return last_found_ ? storage::family_of(*last_found_) : std::string_view{};
  // A plain SET has not read the row: that would be most of its cost. So it reads the row
  // only if the slot has had families.
  if (!stored_->read({in_, storage::space::fields}, last_family_key, copies_))
    return {};
  const auto old = stored_->read(in_, key, copies_);
  return old ? storage::family_of(*old) : std::string_view{};
}

live_rows::family_ids live_rows::ended_families() const {
  auto result = family_ids{};
  if (!added_family_.empty())
    result.insert(added_family_);
  for (const auto& x : changes_) {
    const auto id = stored_family(x.key);
    if (!id.empty() && (!x.value || storage::family_of(*x.value) != id))
      result.insert(id);
  }
  for (const auto& x : changes_)
    if (x.value && !result.empty())
      result.erase(storage::family_of(*x.value));
  return result;
}

storage::evaluation live_rows::take_changes() {
  auto result = storage::evaluation{};
  const auto ended = ended_families();
  if (last_found_ && last_found_->bytes.size() >= storage::patch_keeps_min)
    if (const auto* change = find_change(*last_key_); change != nullptr && change->value)
      result.revised = {static_cast<std::uint32_t>(change - changes_.data())};
  result.effects = std::move(changes_);
  result.effects.reserve(result.effects.size() + ended.size() + parts_.size());
  for (const auto id : ended)
    result.effects.push_back(storage::end_of_family(id));
  for (auto& [key, bytes] : parts_) {
    if (ended.contains(std::string_view{key}.substr(0, storage::family_id_bytes)))
      continue;
    auto value = std::optional<storage::row>{};
    if (bytes)
      value = storage::row{0, 0, 0, *std::move(bytes)};
    result.effects.push_back({key, std::move(value), storage::space::fields});
  }
  return result;
}

} // namespace troupe::router
