#include "router/redis/commands/live_rows.hpp"

#include "storage/model/families.hpp"

#include <cstddef>

namespace troupe::router {

using storage::last_family_key;

std::optional<storage::row> live_rows::find(std::string_view key) {
  if (!changes_.empty()) {
    if (auto found = changes_.find(key); found != changes_.end())
      return found->second;
  }
  auto result = stored_->get(in_, key);
  const auto family = result ? storage::family_of(*result) : std::string_view{};
  if (family.empty())
    last_other_ = key;
  else
    owners_.emplace(key, family);
  if (result && has_expired(*result)) {
    remove(key);
    return std::nullopt;
  }
  return result;
}

void live_rows::put(std::string_view key, storage::row value) {
  auto& change = changes_[key];
  if (has_expired(value))
    change.reset();
  else
    change = std::move(value);
}

std::string live_rows::add_family() {
  const auto last = find_part(last_family_key);
  added_family_
    = storage::family_after(last.value_or(std::string(storage::family_id_bytes, '\0')));
  put_part(std::string{last_family_key}, added_family_);
  return added_family_;
}

std::optional<std::string> live_rows::find_part(std::string_view key) const {
  if (!parts_.empty()) {
    if (const auto found = parts_.find(key); found != parts_.end())
      return found->second;
  }
  if (!added_family_.empty() && key.starts_with(added_family_))
    return std::nullopt; // To look for it on disk would only take time.
  auto result = stored_->get({in_, storage::space::fields}, key);
  if (!result)
    return std::nullopt;
  return std::move(result->bytes);
}

void live_rows::put_part(std::string key, std::string bytes) {
  parts_.insert_or_assign(std::move(key), std::move(bytes));
}

void live_rows::remove_part(std::string key) {
  parts_.insert_or_assign(std::move(key), std::nullopt);
}

/// Returns the family that a changed row owned before the command.
std::string live_rows::stored_family(std::string_view key) const {
  if (const auto found = owners_.find(key); found != owners_.end())
    return found->second;
  // A plain SET has not read the row: that would be most of its cost. So it reads the row
  // only if the slot has had families.
  if (key == last_other_ || !stored_->get({in_, storage::space::fields}, last_family_key))
    return {};
  const auto old = stored_->get(in_, key);
  return old ? std::string{storage::family_of(*old)} : std::string{};
}

live_rows::family_ids live_rows::ended_families() const {
  auto result = family_ids{};
  if (!added_family_.empty())
    result.insert(added_family_);
  for (const auto& [key, value] : changes_)
    if (auto id = stored_family(key); !id.empty())
      result.insert(std::move(id));
  for (const auto& [key, value] : changes_)
    if (value && !result.empty())
      result.erase(std::string{storage::family_of(*value)});
  return result;
}

std::vector<storage::effect> live_rows::take_effects() {
  const auto ended = ended_families();
  auto result = std::vector<storage::effect>{};
  result.reserve(changes_.size() + ended.size() + parts_.size());
  for (auto& [key, value] : changes_)
    result.push_back({std::string{key}, std::move(value)});
  for (const auto& id : ended)
    result.push_back(storage::end_of_family(id));
  for (auto& [key, bytes] : parts_) {
    if (ended.contains(std::string_view{key}.substr(0, storage::family_id_bytes)))
      continue;
    auto value = std::optional<storage::row>{};
    if (bytes)
      value = storage::row{0, 0, 0, *std::move(bytes)};
    result.push_back({key, std::move(value), storage::space::fields});
  }
  changes_.clear();
  parts_.clear();
  return result;
}

} // namespace troupe::router
