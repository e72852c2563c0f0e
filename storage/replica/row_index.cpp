#include "storage/replica/row_index.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/bytes.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <new>
#include <string>
#include <utility>

namespace troupe::storage {

namespace {

// The low bits of a hash choose the cell, and the next ones the segment.
constexpr auto cell_bits = 10U;
constexpr auto cell_count = std::size_t{1} << cell_bits;
constexpr auto segment_rows_max = cell_count * 11 / 16;
constexpr auto segment_bits_max = 32U - cell_bits;

constexpr auto cache_line_bytes = std::size_t{64};
constexpr auto prefetched_lines_max = std::size_t{8}; // The processor fetches the rest.

// The hand of `shrink` visits one group of cells in each segment, and then another group that
// is far from the first. If it went from cell to cell, all free cells would be right behind it,
// and searches in front of it would be long.
constexpr auto group_cells = std::size_t{8};
constexpr auto group_count = cell_count / group_cells;
constexpr auto group_stride = std::size_t{49};

// Dropping a row must not take long, even if all rows were used or are not stored.
constexpr auto spared_rows_max = std::size_t{64};

// A grace period costs about as much as to free a few blocks.
constexpr auto collected_bytes_min = std::size_t{4} << 10;

constexpr auto relaxed = std::memory_order_relaxed;

std::size_t cell_after(std::size_t x) { return (x + 1) % cell_count; }

std::uint64_t space_number(slot_space in) {
  return std::uint64_t{in.slot.value()} << 8U | static_cast<unsigned>(in.space);
}

using key_ends = std::pair<std::uint64_t, std::uint64_t>;

/// Returns the first and the last eight bytes, which may overlap.
[[gnu::always_inline]] inline key_ends ends_of(std::string_view key) {
  auto result = key_ends{};
  auto& [first, last] = result;
  if (key.size() < sizeof(last))
    return {0, load_little_endian(key)};
  std::memcpy(&first, key.data(), sizeof(first));
  std::memcpy(&last, &key[key.size() - sizeof(last)], sizeof(last));
  return result;
}

/// Most keys of families are so short that they need no call of `memcmp`.
[[gnu::always_inline]] inline bool is_same_key(std::string_view a, std::string_view b) {
  const auto ends_decide
    = a.size() >= sizeof(std::uint64_t) && a.size() <= sizeof(key_ends);
  return a.size() == b.size() && (ends_decide ? ends_of(a) == ends_of(b) : a == b);
}

std::size_t cost_of(const row_block& x) {
  return x.size_bytes() + row_index::row_overhead_bytes;
}

std::uint8_t lines_of(const row_block& x) {
  const auto offset = reinterpret_cast<std::uintptr_t>(&x) % cache_line_bytes;
  const auto lines = (offset + x.size_bytes() + cache_line_bytes - 1) / cache_line_bytes;
  return static_cast<std::uint8_t>(std::min(lines, prefetched_lines_max));
}

} // namespace

row_block::pointer row_block::make(
  slot_space in, std::string_view key, lsn at, const row_ref& value,
  const std::array<std::string_view, 3>& pieces) {
  const auto value_size = pieces[0].size() + pieces[1].size() + pieces[2].size();
  auto* memory = ::operator new(sizeof(row_block) + key.size() + value_size);
  auto result = pointer{new (memory) row_block{}};
  result->at_ = at;
  result->version_ = value.version;
  result->expire_at_ms_ = value.expire_at_ms;
  result->key_size_ = static_cast<std::uint32_t>(key.size());
  result->value_size_ = static_cast<std::uint32_t>(value_size);
  result->in_ = in;
  result->type_ = value.type;
  auto* next = static_cast<char*>(memory) + sizeof(row_block);
  next += key.copy(next, key.size());
  for (const auto piece : pieces)
    next += piece.copy(next, piece.size());
  return result;
}

row_block::pointer row_block::make(
  slot_space in, std::string_view key, lsn at, const std::optional<row_ref>& value) {
  const auto whole = value.value_or(row_ref{});
  auto result = make(in, key, at, whole, {whole.bytes, {}, {}});
  result->exists_ = value.has_value();
  return result;
}

/// A reader may see fields of different rows. So only `block` tells which row it has found.
struct row_index::cell {
  std::atomic<row_block*> block{nullptr}; ///< Null if the cell is free.
  std::atomic<std::uint32_t> hash{0};
  slot in{};                          ///< Only for the owner.
  std::atomic<std::uint8_t> lines{0}; ///< Cache lines of the block that are prefetched.
  std::atomic<bool> is_used{false};   ///< Since the hand of `shrink` was here.

  [[nodiscard]] row_block* load() const { return block.load(std::memory_order_acquire); }

  void take(const cell& x) {
    hash.store(x.hash.load(relaxed), relaxed);
    in = x.in;
    lines.store(x.lines.load(relaxed), relaxed);
    is_used.store(x.is_used.load(relaxed), relaxed);
    block.store(x.load(), std::memory_order_release);
  }
};

struct row_index::segment {
  std::array<cell, cell_count> cells{};
  std::size_t size = 0;
  unsigned bits = 0;      ///< Its hashes agree in so many of the bits for segments.
  std::size_t number = 0; ///< In `segments_`.

  /// Returns the first cell for which `is_wanted(block)` holds, or else the free cell that ends
  /// the search. Returns null only to a reader with whom the owner keeps pace.
  template <class Predicate>
  [[nodiscard]] cell* search(std::uint32_t hash, const Predicate& is_wanted) {
    for (auto i = std::size_t{0}; i < cell_count; ++i) {
      auto& x = cells[(hash + i) % cell_count];
      auto* block = x.load();
      if (block == nullptr || (x.hash.load(relaxed) == hash && is_wanted(x, *block)))
        return &x;
    }
    return nullptr;
  }

  /// Like `search`, for the owner, who always leaves cells free.
  template <class Predicate>
  [[nodiscard]] cell& place_for(std::uint32_t hash, const Predicate& is_wanted) {
    auto* result = search(hash, is_wanted);
    TROUPE_ASSERT(result != nullptr);
    return *result;
  }
};

struct row_index::directory {
  explicit directory(std::size_t count) : mask{count - 1}, segments(count) {}

  const std::size_t mask;
  std::vector<std::atomic<segment*>> segments;
};

/// The progress of one `shrink`.
struct row_index::sweep {
  std::size_t bytes_max = 0;
  lsn stored;
  // Rows that have stayed since the last one was dropped.
  std::size_t used_count = 0;
  std::size_t kept_count = 0;
};

row_index::row_index(const sip_key& seed) : seed_{seed}, directory_{new directory{1}} {
  static_assert(sizeof(cell) == 16);
  directory_.load()->segments[0]
    = segments_.emplace_back(std::make_unique<segment>()).get();
}

row_index::~row_index() {
  for (const auto& each : segments_)
    for (const auto& x : each->cells)
      row_block::deleter{}(x.load());
  delete directory_.load();
}

// -- reading

// Many slots have rows with the same key, such as the first field of their first hash.
std::uint32_t row_index::hash_of(slot_space in, std::string_view key) const {
  return static_cast<std::uint32_t>(
    sip_hash_1_3({seed_[0], seed_[1] ^ space_number(in)}, key));
}

row_index::segment& row_index::segment_of(std::uint32_t hash) const {
  const auto* all = directory_.load(std::memory_order_acquire);
  return *all->segments[hash >> cell_bits & all->mask].load(std::memory_order_acquire);
}

const row_block*
row_index::find(std::uint32_t hash, slot_space in, std::string_view key) const {
  const row_block* result = nullptr;
  static_cast<void>(segment_of(hash).search(hash, [&](cell& x, const row_block& block) {
    if (block.in() != in || !is_same_key(block.key(), key))
      return false;
    if (!x.is_used.load(relaxed)) // A write would take the line from the other cores.
      x.is_used.store(true, relaxed);
    result = &block;
    return true;
  }));
  return result;
}

void row_index::find_all(std::uint32_t hash, std::vector<const row_block*>& out) const {
  static_cast<void>(segment_of(hash).search(hash, [&](const cell&, const row_block& x) {
    out.push_back(&x);
    return false;
  }));
}

void row_index::prefetch_cell(std::uint32_t hash) const {
  const auto& cells = segment_of(hash).cells;
  __builtin_prefetch(&cells[hash % cell_count]);
  __builtin_prefetch(&cells[(hash + 2) % cell_count]); // A search may go that far.
}

void row_index::prefetch_block(std::uint32_t hash) const {
  static_cast<void>(segment_of(hash).search(hash, [](const cell& x, const row_block& at) {
    const auto lines = std::size_t{x.lines.load(relaxed)};
    for (auto i = std::size_t{0}; i < lines; ++i)
      __builtin_prefetch(reinterpret_cast<const char*>(&at) + i * cache_line_bytes);
    return true;
  }));
}

void row_index::prefetch(
  slot_space in, std::string_view prefix,
  std::span<const std::string_view> suffixes) const {
  auto hashes = std::array<std::uint32_t, announced_rows_max + 1>{};
  auto count = std::min(suffixes.size(), announced_rows_max);
  auto key = std::string{prefix};
  for (auto i = std::size_t{0}; i < count; ++i) {
    key.resize(prefix.size());
    key += suffixes[i];
    hashes[i] = hash_of(in, key);
    prefetch_cell(hashes[i]);
  }
  if (const auto family = family_with(in, key); !family.empty()) {
    hashes[count] = hash_of({in.slot, family_marks}, family); // Each read needs the mark.
    prefetch_cell(hashes[count++]);
  }
  for (const auto hash : std::span{hashes}.first(count))
    prefetch_block(hash);
}

std::size_t row_index::longest_search() const {
  auto result = std::size_t{0};
  for (const auto& each : segments_)
    for (auto i = std::size_t{0}; i < cell_count; ++i)
      if (const auto& x = each->cells[i]; x.load() != nullptr)
        result = std::max(result, (i - x.hash.load(relaxed)) % cell_count + 1);
  return result;
}

// -- repeated reads

// Fibonacci hashing (Knuth, volume 3, section 6.4).
inline std::size_t
row_index::recent_rows::place_for(slot_space in, std::string_view key) {
  constexpr auto golden_ratio = std::uint64_t{0x9e37'79b9'7f4a'7c15};
  const auto [first, last] = ends_of(key);
  const auto mixed = (std::rotl(first, 32) ^ last) + space_number(in);
  return mixed * golden_ratio >> (64U - place_bits);
}

[[gnu::always_inline]] inline const row_index::recent_rows::entry*
row_index::recent_rows::find(slot_space in, std::string_view key) const {
  if (is_empty_)
    return nullptr;
  const auto place = place_for(in, key);
  const auto& x = entries_[place];
  return is_valid_[place] && x.block->in() == in && is_same_key(x.block->key(), key)
           ? &x
           : nullptr;
}

void row_index::recent_rows::add(const entry& x) {
  const auto place = place_for(x.block->in(), x.block->key());
  entries_[place] = x;
  is_valid_[place] = true;
  is_empty_ = false;
}

void row_index::recent_rows::remove(const row_block& x) {
  if (!is_empty_)
    is_valid_[place_for(x.in(), x.key())] = false;
}

void row_index::recent_rows::clear() {
  if (!std::exchange(is_empty_, true))
    is_valid_.reset();
}

const row_block* row_index::find_again(slot_space in, std::string_view key) {
  if (const auto* known = recent_.find(in, key))
    return known->block;
  const auto hash = hash_of(in, key);
  const auto* result = find(hash, in, key);
  if (result != nullptr)
    recent_.add({result, hash});
  return result;
}

std::uint32_t row_index::hash_again(slot_space in, std::string_view key) const {
  const auto* known = recent_.find(in, key);
  return known != nullptr ? known->hash : hash_of(in, key);
}

// -- growing

const row_block& row_index::put(std::uint32_t hash, row_block::pointer x) {
  auto& home = segment_of(hash);
  auto& place = home.place_for(hash, [&](const cell&, const row_block& other) {
    return other.in() == x->in() && is_same_key(other.key(), x->key());
  });
  auto* old = place.load();
  auto& result = *x;
  bytes_ += cost_of(result);
  place.hash.store(hash, relaxed);
  place.in = result.in().slot;
  place.lines.store(lines_of(result), relaxed);
  place.is_used.store(old != nullptr, relaxed);
  place.block.store(x.release(), std::memory_order_release);
  if (old != nullptr) {
    retire(old);
    return result;
  }
  ++size_;
  if (++home.size > segment_rows_max)
    split(home, hash);
  return result;
}

/// Readers may still be in the full segment, so both halves are new ones.
void row_index::split(segment& full, std::uint32_t hash) {
  TROUPE_ASSERT(full.bits < segment_bits_max);
  const auto step = std::size_t{1} << full.bits;
  if (step > directory_.load()->mask)
    double_directory();
  auto halves = std::array{std::make_unique<segment>(), std::make_unique<segment>()};
  for (const auto& x : full.cells) {
    if (x.load() == nullptr)
      continue;
    const auto its_hash = x.hash.load(relaxed);
    auto& half = *halves.at(its_hash >> cell_bits >> full.bits & 1U);
    half.place_for(its_hash, [](const cell&, const row_block&) { return false; }).take(x);
    ++half.size;
  }
  halves[0]->bits = halves[1]->bits = full.bits + 1;
  halves[0]->number = full.number;
  halves[1]->number = segments_.size();
  auto& all = directory_.load()->segments;
  for (auto i = (hash >> cell_bits) % step; i < all.size(); i += step)
    all[i].store(halves.at(i >> full.bits & 1U).get(), std::memory_order_release);
  segments_.push_back(std::move(halves[1]));
  retired_.add(std::exchange(segments_[full.number], std::move(halves[0])), sizeof(full));
}

void row_index::double_directory() {
  auto* old = directory_.load();
  const auto count = old->segments.size();
  auto next = std::make_unique<directory>(2 * count);
  for (auto i = std::size_t{0}; i < 2 * count; ++i)
    next->segments[i].store(old->segments[i & old->mask].load(relaxed), relaxed);
  directory_.store(next.release(), std::memory_order_release);
  retired_.add(std::unique_ptr<directory>{old}, count * sizeof(void*));
}

// -- shrinking

/// Moves later rows into the gap if their search passes it.
void row_index::drop(segment& from, std::size_t place) {
  auto& cells = from.cells;
  retire(cells[place].load());
  for (auto i = cell_after(place); cells[i].load() != nullptr; i = cell_after(i)) {
    if ((i - cells[i].hash.load(relaxed)) % cell_count >= (i - place) % cell_count) {
      cells[place].take(cells[i]);
      place = i;
    }
  }
  cells[place].block.store(nullptr, std::memory_order_release);
  --from.size;
  --size_;
}

void row_index::drop(const slot_range& slots) {
  for (const auto& each : segments_)
    for (auto i = std::size_t{0}; i < cell_count; ++i)
      while (each->cells[i].load() != nullptr && slots.contains(each->cells[i].in))
        drop(*each, i);
}

// This is the CLOCK algorithm. To keep the rows in the order of their use would cost more than
// to find them.
bool row_index::shrink(std::size_t bytes_max, lsn stored) {
  auto progress = sweep{bytes_max, stored};
  while (bytes_ > bytes_max) {
    // The first round of the hand may only find that the rows were used.
    if (progress.kept_count >= std::min(2 * size_, spared_rows_max))
      return false;
    sweep_group(progress);
  }
  return true;
}

void row_index::sweep_group(sweep& x) {
  auto& here = *segments_[hand_segment_];
  const auto first = hand_group_ * group_cells;
  if (++hand_segment_ == segments_.size()) {
    hand_segment_ = 0;
    hand_group_ = (hand_group_ + group_stride) % group_count;
  }
  __builtin_prefetch(&segments_[hand_segment_]->cells[hand_group_ * group_cells]);
  // Backwards, because a drop moves later rows, which the hand must not see twice.
  for (auto i = first + group_cells; i-- > first && bytes_ > x.bytes_max;) {
    auto& each = here.cells[i];
    const auto* block = each.load();
    if (block == nullptr)
      continue;
    if (each.is_used.load(relaxed)) {
      each.is_used.store(false, relaxed);
      // The whole family would have to be read again without its mark.
      if (++x.used_count < spared_rows_max || block->in().space == family_marks)
        continue;
    }
    if (block->at() > x.stored) {
      ++x.kept_count;
      continue;
    }
    drop(here, i);
    x.used_count = x.kept_count = 0;
  }
}

void row_index::retire(row_block* x) {
  recent_.remove(*x);
  bytes_ -= cost_of(*x);
  retired_.add(row_block::pointer{x}, x->size_bytes());
}

void row_index::collect() {
  recent_.clear(); // Only a `find` tells the next `shrink` that a row is in use.
  if (retired_.bytes() >= collected_bytes_min)
    retired_.collect();
}

} // namespace troupe::storage
