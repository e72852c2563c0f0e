#include "storage/store/change_buffer.hpp"

#include "storage/model/families.hpp"
#include "storage/model/store_rows.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <new>
#include <utility>

#include <absl/hash/hash.h>

namespace troupe::storage {

/// Its bytes follow it in memory.
struct change_buffer::version {
  const version* older = nullptr;
  std::atomic<change_number> number = 0; // Readers read the rest only if they may see it.
  std::uint32_t capacity = 0;
  std::uint32_t size = 0;
  bool is_deleted = false;

  [[nodiscard]] char* data() { return reinterpret_cast<char*>(this + 1); }
  [[nodiscard]] std::string_view bytes() const {
    return {reinterpret_cast<const char*>(this + 1), size};
  }
};

struct change_buffer::dropping {
  const dropping* older = nullptr;
  change_number number = 0;
  slot_range slots;
};

struct change_buffer::bucket {
  std::atomic<entry*> what = nullptr;
  std::size_t hash = 0; // Set before `what`.
};

namespace {

constexpr auto family_key_bytes = row_key_prefix_bytes + family_id_bytes;

constexpr auto cache_line_bytes = std::size_t{64};
constexpr auto spare_bytes_max = std::size_t{4} << 10;

// Small values would cost more time to copy than their memory is worth.
constexpr auto large_value_bytes = std::size_t{8} << 10;
constexpr auto outdated_bytes_min = std::size_t{2} << 20;

std::uint32_t first_bytes_of(std::string_view key) {
  auto result = std::uint32_t{0};
  for (std::size_t i = 0; i < sizeof(result); ++i)
    result = result << 8U | (i < key.size() ? static_cast<std::uint8_t>(key[i]) : 0U);
  return result;
}

constexpr auto in_key_order
  = [](const change_buffer::sorted_entry& a, const change_buffer::sorted_entry& b) {
      return a.prefix != b.prefix ? a.prefix < b.prefix : a.what->key() < b.what->key();
    };

} // namespace

// The seed differs between processes, so clients cannot choose keys that collide.
hashed_key::hashed_key(std::string_view key)
    : text{key}, hash{absl::Hash<std::string_view>{}(key)} {}

bool is_family_key(std::string_view key) {
  if (key.size() != family_key_bytes)
    return false;
  const auto in = place_of(key);
  return in && in->space == space::fields;
}

// -- memory

// Blocks begin small, because a node may have a thousand stores with a few changes each.
std::byte* change_buffer::arena::allocate(std::size_t bytes) {
  constexpr auto block_bytes_min = std::size_t{1} << 10;
  constexpr auto block_bytes_max = std::size_t{64} << 10;
  constexpr auto alignment = alignof(void*);
  bytes = (bytes + alignment - 1) / alignment * alignment;
  if (bytes > left_) {
    const auto block_bytes = std::clamp(bytes_, block_bytes_min, block_bytes_max);
    if (bytes > block_bytes / 8)
      return add_block(bytes);
    next_ = add_block(block_bytes);
    left_ = block_bytes;
  }
  left_ -= bytes;
  return std::exchange(next_, next_ + bytes);
}

std::byte* change_buffer::arena::add_block(std::size_t bytes) {
  bytes_ += bytes;
  return blocks_.emplace_back(static_cast<std::byte*>(::operator new(bytes))).get();
}

change_buffer::change_buffer() : sorted_{std::make_shared<sorted_entries>()} { grow(); }

change_buffer::~change_buffer() = default;

std::size_t change_buffer::bytes() const {
  if (last_change_ == 0)
    return 0;
  // The smaller tables together are as large as the last one.
  return keys_.bytes() + values_.bytes() + 2 * tables_.back()->size() * sizeof(bucket)
         + 2 * entry_count_ * sizeof(sorted_entry)
         + expiries_.capacity() * sizeof(expiring_entry);
}

// -- the hash table

const change_buffer::entry* change_buffer::entry_of(const hashed_key& key) const {
  const auto& buckets = *table_.load(std::memory_order_acquire);
  for (auto i = key.hash;; ++i) {
    const auto& x = buckets[i & (buckets.size() - 1)];
    const auto* found = x.what.load(std::memory_order_acquire);
    if (found == nullptr || (x.hash == key.hash && found->key_ == key.text))
      return found;
  }
}

void change_buffer::prefetch(std::span<const hashed_key> keys) const {
  const auto& buckets = *tables_.back();
  const auto mask = buckets.size() - 1;
  for (const auto& key : keys)
    __builtin_prefetch(&buckets[key.hash & mask]);
  for (const auto& key : keys)
    for (auto i = key.hash;; ++i) {
      const auto* found = buckets[i & mask].what.load(std::memory_order_relaxed);
      if (found == nullptr)
        break;
      if (buckets[i & mask].hash == key.hash) {
        __builtin_prefetch(found);
        __builtin_prefetch(
          reinterpret_cast<const char*>(found + 1) + key.text.size() - 1);
        break;
      }
    }
}

void change_buffer::prefetch_value(const hashed_key& key, std::size_t bytes) const {
  constexpr auto bytes_max = std::size_t{1} << 10; // The processor fetches the rest.
  const auto* found = entry_of(key);
  if (found == nullptr)
    return;
  const auto* value = reinterpret_cast<const char*>(found->newest_.load());
  const auto end = sizeof(version) + std::min(bytes, bytes_max);
  for (auto at = std::size_t{0}; at < end; at += cache_line_bytes)
    __builtin_prefetch(value + at);
}

change_buffer::entry& change_buffer::enter(const hashed_key& wanted) {
  if (4 * entry_count_ >= 3 * tables_.back()->size())
    grow();
  const auto& [key, hash] = wanted;
  auto& buckets = *tables_.back();
  for (auto i = hash;; ++i) {
    auto& x = buckets[i & (buckets.size() - 1)];
    if (auto* found = x.what.load(std::memory_order_relaxed)) {
      if (x.hash == hash && found->key_ == key)
        return *found;
      continue;
    }
    auto* made = new (keys_.allocate(sizeof(entry) + key.size())) entry{};
    auto* text = reinterpret_cast<char*>(made + 1);
    made->key_ = {text, key.copy(text, key.size())};
    x.hash = hash;
    x.what.store(made, std::memory_order_release);
    ++entry_count_;
    unpublished_.push_back({first_bytes_of(key), made});
    return *made;
  }
}

// A reader of the old table lacks only keys that were published after it has begun.
void change_buffer::grow() {
  constexpr auto first_size = std::size_t{16};
  auto larger
    = std::make_unique<table>(tables_.empty() ? first_size : 2 * tables_.back()->size());
  const auto mask = larger->size() - 1;
  if (!tables_.empty())
    for (const auto& x : *tables_.back())
      if (auto* what = x.what.load(std::memory_order_relaxed)) {
        auto i = x.hash & mask;
        while ((*larger)[i].what.load(std::memory_order_relaxed) != nullptr)
          i = (i + 1) & mask;
        (*larger)[i].hash = x.hash;
        (*larger)[i].what.store(what, std::memory_order_relaxed);
      }
  table_.store(larger.get(), std::memory_order_release);
  tables_.push_back(std::move(larger));
}

// -- writing

// A version that is not published is used again, so a key needs one for each batch.
change_buffer::version& change_buffer::next_version(entry& of, std::size_t bytes) {
  auto* result = of.newest_.load(std::memory_order_relaxed);
  const auto is_unseen = of.last_change_ > published_.load(std::memory_order_relaxed);
  of.last_change_ = ++last_change_;
  // A value that has grown within this batch, such as the page of a queue, may grow again.
  const auto room = bytes + (is_unseen ? std::min(bytes / 2, spare_bytes_max) : 0);
  if (!is_unseen || result->capacity < bytes) {
    if (result != nullptr) {
      outdated_bytes_ += sizeof(version) + room;
      large_outdated_bytes_ += room >= large_value_bytes ? room : 0;
    }
    result = new (values_.allocate(sizeof(version) + room))
      version{.older = result, .capacity = static_cast<std::uint32_t>(room)};
  }
  result->number.store(last_change_, std::memory_order_relaxed);
  result->size = static_cast<std::uint32_t>(bytes);
  of.newest_.store(result, std::memory_order_release);
  return *result;
}

void change_buffer::put(
  const hashed_key& key, std::string_view header, std::string_view bytes,
  std::uint64_t expire_at_ms) {
  put_pieces(key, header, {std::string_view{}, bytes, {}}, expire_at_ms);
}

void change_buffer::put_pieces(
  const hashed_key& key, std::string_view header,
  const std::array<std::string_view, 3>& pieces, std::uint64_t expire_at_ms) {
  const auto& [front, middle, back] = pieces;
  const auto middle_at = header.size() + front.size();
  const auto back_at = middle_at + middle.size();
  auto& changed = enter(key);
  auto& made = next_version(changed, back_at + back.size());
  made.is_deleted = false;
  // In a version that is used again, the middle may overwrite the old place of the back.
  std::char_traits<char>::move(made.data() + back_at, back.data(), back.size());
  std::char_traits<char>::move(made.data() + header.size(), front.data(), front.size());
  middle.copy(made.data() + middle_at, middle.size());
  header.copy(made.data(), header.size());
  if (expire_at_ms != 0)
    add_expiry({expire_at_ms, &changed});
}

void change_buffer::remove(const hashed_key& key) {
  next_version(enter(key), 0).is_deleted = true;
  if (is_family_key(key.text))
    ends_families_.store(true, std::memory_order_relaxed);
}

void change_buffer::drop(const slot_range& slots) {
  const auto* made = new (values_.allocate(sizeof(dropping)))
    dropping{last_drop_.load(std::memory_order_relaxed), ++last_change_, slots};
  last_drop_.store(made, std::memory_order_release);
}

void change_buffer::publish() {
  if (!unpublished_.empty()) {
    const auto lock = std::scoped_lock{unsorted_mutex_};
    unsorted_.insert(unsorted_.end(), unpublished_.begin(), unpublished_.end());
    unpublished_.clear();
  }
  published_.store(last_change_, std::memory_order_release);
}

// -- old versions

// So a copy has at most a third of the bytes that were written since the last one.
bool change_buffer::is_mostly_outdated() const {
  return large_outdated_bytes_ >= outdated_bytes_min
         && large_outdated_bytes_ >= 3 * (bytes() - outdated_bytes_);
}

// Changes keep their numbers, which order them among dropped slots and ended families.
std::shared_ptr<change_buffer> change_buffer::without_old_versions() const {
  auto result = std::make_shared<change_buffer>();
  for (const auto& x : *tables_.back())
    if (const auto* from = x.what.load(std::memory_order_relaxed)) {
      const auto& newest = *from->newest_.load(std::memory_order_relaxed);
      auto& to = result->enter(from->key_);
      auto& copy = result->next_version(to, newest.size);
      copy.number = to.last_change_ = from->last_change_;
      copy.is_deleted = newest.is_deleted;
      newest.bytes().copy(copy.data(), newest.size);
    }
  auto drops = std::vector<const dropping*>{};
  for (const auto* x = last_drop_.load(); x != nullptr; x = x->older)
    drops.push_back(x);
  // NOLINTNEXTLINE(modernize-loop-convert): clang-tidy 14 cannot parse views::reverse.
  for (auto i = drops.rbegin(); i != drops.rend(); ++i) {
    result->last_change_ = (*i)->number - 1;
    result->drop((*i)->slots);
  }
  for (const auto& x : expiries_)
    result->add_expiry({x.at_ms, result->entry_of(x.what->key_)});
  result->ends_families_ = ends_families_.load();
  result->last_change_ = last_change_;
  result->publish();
  return result;
}

// -- times of expiry

void change_buffer::add_expiry(const expiring_entry& x) {
  expiries_.push_back(x);
  std::push_heap(expiries_.begin(), expiries_.end(), std::greater<>{});
}

std::optional<change_buffer::expiring_entry>
change_buffer::take_expiry(std::uint64_t until_ms) {
  if (expiries_.empty() || expiries_.front().at_ms > until_ms)
    return std::nullopt;
  const auto result = expiries_.front();
  while (!expiries_.empty() && expiries_.front() == result) { // A row may keep its time.
    std::pop_heap(expiries_.begin(), expiries_.end(), std::greater<>{});
    expiries_.pop_back();
  }
  return result;
}

std::optional<std::uint64_t> change_buffer::next_expiry_ms() const {
  return expiries_.empty() ? std::nullopt : std::optional{expiries_.front().at_ms};
}

// -- reading

const change_buffer::version*
change_buffer::version_of(const entry* x, change_number as_of) {
  const version* result
    = x != nullptr ? x->newest_.load(std::memory_order_acquire) : nullptr;
  while (result != nullptr && result->number.load(std::memory_order_relaxed) > as_of)
    result = result->older;
  return result;
}

/// Returns the last change that has dropped the key's slot or ended its family; 0 if none has.
change_number
change_buffer::last_range_deletion(std::string_view key, change_number as_of) const {
  auto result = change_number{0};
  for (const auto* x = last_drop_.load(std::memory_order_acquire); x != nullptr;
       x = x->older) {
    const auto in = place_of(key);
    if (x->number <= as_of && in && x->slots.contains(in->slot))
      result = std::max(result, x->number);
  }
  const auto family = key.substr(0, family_key_bytes);
  if (ends_families_.load(std::memory_order_relaxed) && is_family_key(family))
    if (const auto* end = version_of(entry_of(family), as_of);
        end != nullptr && end->is_deleted)
      result = std::max(result, end->number.load(std::memory_order_relaxed));
  return result;
}

buffered_value change_buffer::value_of(
  std::string_view key, const entry* found, change_number as_of) const {
  const auto deleted_at = last_range_deletion(key, as_of);
  const auto* last = version_of(found, as_of);
  if (last == nullptr)
    return {deleted_at != 0};
  if (last->is_deleted || last->number.load(std::memory_order_relaxed) < deleted_at)
    return {true};
  return {true, last->bytes()};
}

std::shared_ptr<const change_buffer::sorted_entries> change_buffer::in_order() const {
  const auto sorting = std::scoped_lock{sorted_mutex_};
  auto added = sorted_entries{};
  {
    const auto lock = std::scoped_lock{unsorted_mutex_};
    added.swap(unsorted_);
  }
  if (added.empty())
    return sorted_;
  std::sort(added.begin(), added.end(), in_key_order);
  auto all = sorted_entries{};
  all.reserve(sorted_->size() + added.size());
  // Searches instead of comparing with each older key, because few may have been added.
  auto older = sorted_->begin();
  for (const auto& x : added) {
    const auto behind = std::lower_bound(older, sorted_->end(), x, in_key_order);
    all.insert(all.end(), std::exchange(older, behind), behind);
    all.push_back(x);
  }
  all.insert(all.end(), older, sorted_->end());
  sorted_ = std::make_shared<const sorted_entries>(std::move(all));
  return sorted_;
}

std::size_t change_buffer::lower_bound(const sorted_entries& all, std::string_view key) {
  const auto prefix = first_bytes_of(key);
  const auto found
    = std::partition_point(all.begin(), all.end(), [&](const sorted_entry& x) {
        return x.prefix != prefix ? x.prefix < prefix : x.what->key() < key;
      });
  return static_cast<std::size_t>(found - all.begin());
}

void change_buffer::prefetch_ahead(const sorted_entries& all, std::size_t index) {
  constexpr auto distance = std::size_t{8};
  if (index + 2 * distance >= all.size())
    return;
  __builtin_prefetch(all[index + 2 * distance].what);
  const auto& soon = *all[index + distance].what;
  const auto* value = reinterpret_cast<const char*>(soon.newest_.load());
  __builtin_prefetch(&soon.key_.back());
  __builtin_prefetch(value);
  __builtin_prefetch(value + cache_line_bytes);
}

std::vector<slot_range> change_buffer::dropped_slots() const {
  auto result = std::vector<slot_range>{};
  for (const auto* x = last_drop_.load(std::memory_order_acquire); x != nullptr;
       x = x->older)
    result.push_back(x->slots);
  return result;
}

} // namespace troupe::storage
