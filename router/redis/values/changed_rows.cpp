#include "router/redis/values/changed_rows.hpp"

#include "actors/base/containers.hpp"
#include "router/redis/values/packed_bytes.hpp"
#include "storage/model/families.hpp"
#include "storage/model/patch.hpp"

#include <utility>

namespace troupe::router::redis {

using storage::last_family_key;

namespace {

constexpr auto work_of_a_row = std::size_t{64};

/// Each entry of a page says where the next begins, so a search would wait for line after line.
void prefetch_page(std::string_view bytes) {
  constexpr auto line_bytes = std::size_t{64};
  constexpr auto bytes_max = std::size_t{1} << 10;
  for (auto at = line_bytes; at < std::min(bytes.size(), bytes_max); at += line_bytes)
    __builtin_prefetch(&bytes[at]);
}

template <class Log, class Changes>
void remember_change(Log& log, const Changes& changes, const std::string& key) {
  const auto [place, is_new] = log.try_emplace(key);
  if (const auto found = changes.find(key); is_new && found != changes.end())
    place->second.emplace(found->second);
}

template <class Log, class Changes>
void restore_changes(Log& log, Changes& changes) {
  for (auto& [key, before] : log)
    if (before)
      changes.insert_or_assign(key, *std::move(before));
    else
      changes.erase(key);
}

} // namespace

bool changed_rows::key_order::operator()(std::string_view a, std::string_view b) const {
  return compare_keys(a, b) < 0;
}

void changed_rows::look_at_time(duration ahead) const {
  next_look_ = work_ + work_between_looks;
  if (!stored_->has_time(ahead))
    throw out_of_time{};
}

void changed_rows::add_work(std::size_t bytes) {
  work_ += bytes;
  if (work_ >= next_look_)
    look_at_time(std::chrono::microseconds{bytes / 256});
}

void changed_rows::count_read(std::size_t bytes) const {
  work_ += work_of_a_row + bytes;
  if (work_ >= next_look_) [[unlikely]]
    look_at_time({});
}

void changed_rows::count_write(std::size_t bytes) {
  count_read(bytes);
  changed_bytes_ += work_of_a_row + bytes;
}

// -- keys

changed_rows::key_change* changed_rows::find_change(std::string_view key) {
  if (!first_)
    return nullptr;
  if (!first_->is_replaced && first_->key == key)
    return &first_->what;
  return find_or_null(later_, key);
}

void changed_rows::remember_key(std::string_view key) {
  const auto [place, is_new] = undo_->keys.try_emplace(std::string{key});
  if (const auto* change = find_change(key); is_new && change != nullptr)
    place->second = *change;
}

changed_rows::key_change& changed_rows::replace(std::string_view key) {
  if (undo_)
    remember_key(key);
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

std::optional<storage::row_ref> changed_rows::find(std::string_view key) {
  if (find_change(key) != nullptr)
    return peek(key);
  last_key_ = key;
  last_found_ = original(key);
  count_read(last_found_ ? last_found_->bytes.size() : 0);
  return last_found_;
}

std::optional<storage::row_ref> changed_rows::peek(std::string_view key) {
  auto result = std::optional<storage::row_ref>{};
  if (const auto* change = find_change(key); change == nullptr)
    result = original(key);
  else if (change->value)
    result = storage::ref_to(*change->value);
  count_read(result ? result->bytes.size() : 0);
  return result;
}

void changed_rows::put(std::string_view key, storage::row&& value) {
  count_write(key.size() + value.bytes.size());
  replace(key).value = std::move(value);
}

storage::row& changed_rows::revise(std::string_view key, const storage::row_ref& found) {
  if (undo_)
    remember_key(key);
  auto* change = find_change(key);
  auto& value = (change != nullptr ? *change : replace(key)).value;
  if (!value) {
    count_write(key.size() + found.bytes.size());
    value = found.copy();
  }
  revised_ = &value;
  revised_bytes_ = value->bytes.size();
  return *value;
}

void changed_rows::remove(std::string_view key) {
  count_write(key.size());
  replace(key);
}

void changed_rows::remove_unread(std::string_view key) {
  count_write(key.size());
  replace(key).stored_family = std::string_view{};
}

// -- families

std::string changed_rows::add_family() {
  const auto last = find_part(last_family_key);
  auto result = storage::family_after(
    last ? std::string{*last} : std::string(storage::family_id_bytes, '\0'));
  put_part(std::string{last_family_key}, result);
  added_families_.insert(result);
  if (undo_)
    undo_->families.push_back(result);
  return result;
}

std::optional<std::string_view> changed_rows::original_part(std::string_view key) const {
  if (added_families_.contains(key.substr(0, storage::family_id_bytes)))
    return std::nullopt; // To look for it on disk would only take time.
  const auto found = stored_->read({in_, storage::space::fields}, key, copies_);
  return found ? std::optional{found->bytes} : std::nullopt;
}

std::optional<std::string_view> changed_rows::find_part(std::string_view key) const {
  auto result = std::optional<std::string_view>{};
  if (const auto found = parts_.find(key); found != parts_.end())
    result = found->second.bytes;
  else
    result = original_part(key);
  prefetch_page(result.value_or(std::string_view{}));
  count_read(result ? result->size() : 0);
  return result;
}

void changed_rows::before_part_changes(const std::string& key, std::size_t bytes) {
  count_write(key.size() + bytes);
  if (undo_)
    remember_change(undo_->parts, parts_, key);
}

void changed_rows::put_part(std::string key, std::string bytes) {
  before_part_changes(key, bytes.size());
  parts_[std::move(key)].bytes = std::move(bytes);
}

void changed_rows::add_part(std::string key, std::string bytes) {
  before_part_changes(key, bytes.size());
  // This evaluation may have removed a stored row with that key.
  const auto [place, is_new] = parts_.try_emplace(std::move(key));
  place->second.bytes = std::move(bytes);
  place->second.is_added |= is_new;
}

void changed_rows::revise_part(std::string key, std::string bytes) {
  before_part_changes(key, bytes.size());
  // A part that this evaluation has put before may never have been read.
  const auto [place, is_new] = parts_.try_emplace(std::move(key));
  place->second.bytes = std::move(bytes);
  place->second.may_be_patch |= is_new;
}

void changed_rows::remove_part(std::string key) {
  before_part_changes(key, 0);
  parts_[std::move(key)].bytes.reset();
}

std::int64_t
changed_rows::growth_of(std::string_view family, std::size_t row_bytes) const {
  const auto is_new = added_families_.contains(family);
  auto added = std::size_t{0};
  auto removed = std::size_t{0};
  for (auto i = parts_.lower_bound(family);
       i != parts_.end() && i->first.starts_with(family); ++i) {
    const auto& [key, change] = *i;
    if (change.bytes)
      added += row_bytes + key.size() + change.bytes->size();
    if (is_new || change.is_added)
      continue;
    if (!change.bytes || change.may_be_patch) {
      if (const auto old = original_part(key))
        removed += row_bytes + key.size() + old->size();
    } else if (
      const auto old = stored_->try_get({in_, storage::space::fields}, key).value) {
      removed += row_bytes + key.size() + old->bytes.size();
    }
  }
  return static_cast<std::int64_t>(added) - static_cast<std::int64_t>(removed);
}

void changed_rows::prefetch(
  storage::space in, std::string_view prefix,
  std::span<const std::string_view> suffixes) const {
  if (!prefetcher_)
    prefetcher_ = dynamic_cast<const storage::row_prefetcher*>(stored_);
  if (*prefetcher_ != nullptr)
    (*prefetcher_)->prefetch({in_, in}, prefix, suffixes);
}

// -- the space of services

std::optional<storage::row_ref> changed_rows::find_side(std::string_view key) const {
  count_read(0);
  if (const auto found = sides_.find(key); found != sides_.end())
    return found->second ? std::optional{storage::ref_to(*found->second)} : std::nullopt;
  return stored_->read({in_, storage::space::app}, key, copies_);
}

void changed_rows::change_side(std::string key, std::optional<storage::row> value) {
  count_write(key.size() + (value ? value->bytes.size() : 0));
  if (undo_)
    remember_change(undo_->sides, sides_, key);
  sides_.insert_or_assign(std::move(key), std::move(value));
}

// -- all changes

void changed_rows::mark() {
  undo_ = changed() ? std::make_unique<undo_log>() : nullptr;
  if (undo_)
    undo_->changed_bytes = changed_bytes_;
}

void changed_rows::undo() {
  revised_ = nullptr;
  if (!undo_)
    return discard();
  if (first_ && undo_->keys.contains(first_->key))
    first_->is_replaced = true;
  restore_changes(undo_->keys, later_);
  restore_changes(undo_->parts, parts_);
  restore_changes(undo_->sides, sides_);
  for (const auto& id : undo_->families)
    added_families_.erase(id);
  changed_bytes_ = undo_->changed_bytes;
  end_command();
  mark();
}

void changed_rows::discard() {
  revised_ = nullptr;
  first_.reset();
  later_.clear();
  parts_.clear();
  sides_.clear();
  added_families_.clear();
  undo_.reset();
  changed_bytes_ = 0;
  end_command();
}

void changed_rows::end_command() {
  // A short SETRANGE makes a large row.
  if (const auto* x = std::exchange(revised_, nullptr);
      x != nullptr && *x && (*x)->bytes.size() > revised_bytes_)
    count_write((*x)->bytes.size() - revised_bytes_);
  replaced_.clear();
  last_key_.reset();
}

/// Returns the family that a changed row owned before the evaluation.
std::string_view changed_rows::stored_family(std::string_view key) const {
  // A plain SET has not read the row: that would be most of its cost. So it reads the row
  // only if the slot has had families.
  if (!stored_->read({in_, storage::space::fields}, last_family_key, copies_))
    return {};
  const auto old = original(key);
  return old ? storage::family_of(*old) : std::string_view{};
}

changed_rows::family_ids changed_rows::ended_families() {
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

storage::evaluation changed_rows::take_changes() {
  auto result = storage::evaluation{};
  const auto ended = ended_families();
  // Fills the effect in its place, because each move of a short text copies it.
  auto add = [&result](storage::space in, bool may_be_patch) -> storage::effect& {
    if (may_be_patch)
      result.revised.push_back(static_cast<std::uint32_t>(result.effects.size()));
    auto& made = result.effects.emplace_back();
    made.space = in;
    return made;
  };
  result.effects.reserve((first_ ? 1 : 0) + later_.size() + ended.size() + parts_.size());
  if (parts_.size() > 1)
    result.revised.reserve(result.effects.capacity());
  for_each_change([&](auto& key, key_change& x) {
    auto& made = add(storage::space::keys, x.may_be_patch && x.value);
    made.key = std::move(key);
    made.value = std::move(x.value);
  });
  for (const auto id : ended)
    result.effects.push_back(storage::end_of_family(id));
  for (auto& [key, part] : parts_) {
    if (ended.contains(std::string_view{key}.substr(0, storage::family_id_bytes)))
      continue;
    auto& made = add(storage::space::fields, part.may_be_patch && part.bytes);
    made.key = key;
    if (part.bytes)
      made.value.emplace().bytes = *std::move(part.bytes);
  }
  for (auto& [key, value] : sides_)
    result.effects.push_back({key, std::move(value), storage::space::app});
  return result;
}

} // namespace troupe::router::redis
