/// The hash table of a shard leader's row cache, in front of its database (the *store*). One
/// thread, the *owner*, changes it while any thread reads. A `slot_space` is a hash slot and key
/// space.
/// The table consists of segments with linear probing. A full segment is split in two, so
/// growing never moves more than a few hundred rows. A reader on another thread may miss a row
/// that is being moved. It never finds a block that was replaced before it began to look.
///
/// Source: Fagin and others, "Extendible hashing" (1979); Knuth, volume 3, algorithm 6.4R.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/sip_hash.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/model/families.hpp"
#include "storage/replica/grace_periods.hpp"

#include <array>
#include <atomic>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// One version of a row in one piece of memory: header, key and bytes.
/// Never changes, so any thread may read it. A block can also say that a row does not exist.
class row_block {
public:
  struct deleter {
    void operator()(row_block* x) const { ::operator delete(x); }
  };
  using pointer = std::unique_ptr<row_block, deleter>;

  /// Allocates a block whose value is the concatenated `pieces`; `value.bytes` is ignored.
  [[nodiscard]] static pointer make(
    slot_space in, std::string_view key, lsn at, const row_ref& value,
    const std::array<std::string_view, 3>& pieces);

  [[nodiscard]] static pointer
  make(slot_space in, std::string_view key, lsn at, const std::optional<row_ref>& value);

  /// Log index of the record that wrote the row, or of a later one as of which the store had it.
  [[nodiscard]] lsn at() const { return at_; }
  [[nodiscard]] slot_space in() const { return in_; }
  [[nodiscard]] std::string_view key() const { return {tail(), key_size_}; }

  [[nodiscard]] std::optional<row_ref> value() const {
    if (!exists_)
      return std::nullopt;
    return row_ref{type_, version_, expire_at_ms_, {tail() + key_size_, value_size_}};
  }

  [[nodiscard]] std::size_t size_bytes() const {
    return sizeof(row_block) + key_size_ + value_size_;
  }

private:
  row_block() = default;

  [[nodiscard]] const char* tail() const {
    return reinterpret_cast<const char*>(this + 1);
  }

  lsn at_;
  std::uint64_t version_ = 0;
  std::uint64_t expire_at_ms_ = 0;
  std::uint32_t key_size_ = 0;
  std::uint32_t value_size_ = 0;
  slot_space in_;
  std::uint8_t type_ = 0;
  bool exists_ = true;
};

/// A pseudo space, not in the store, with one *mark* per family (dependent rows, such as the fields
/// of a hash). Blocks of the family that are older than its mark are invalid, so one block deletes
/// a family of any size. Without a mark, only blocks that the store lacks are known to be valid.
inline constexpr auto family_marks = space{0};

/// Returns the id of the family that a row belongs to; empty if there is none.
[[nodiscard]] inline std::string_view family_with(slot_space in, std::string_view key) {
  return in.space == space::fields && key.size() > family_id_bytes
           ? key.substr(0, family_id_bytes)
           : std::string_view{};
}

class row_index : public noncopyable {
public:
  /// What a row costs beside its block: 16 bytes in a segment that is half full, and the
  /// rounding of the allocator.
  static constexpr auto row_overhead_bytes = std::size_t{40};

  /// Clients must not know `seed`, or they could choose keys that collide.
  explicit row_index(const sip_key& seed);
  ~row_index();

  // -- for any thread. All but the owner need a `read_section`, which delays freeing (as in RCU).

  [[nodiscard]] std::uint32_t hash_of(slot_space in, std::string_view key) const;

  /// Returns null if the row is not here. Counts as a use of the row.
  [[nodiscard]] const row_block*
  find(std::uint32_t hash, slot_space in, std::string_view key) const;
  [[nodiscard]] const row_block* find(slot_space in, std::string_view key) const {
    return find(hash_of(in, key), in, key);
  }

  /// The two stages of prefetching. Call the first for all rows of a batch, then the second.
  void prefetch_cell(std::uint32_t hash) const;
  void prefetch_block(std::uint32_t hash) const;

  /// Runs both stages for the keys that consist of `prefix` and one of the `suffixes`.
  void prefetch(
    slot_space in, std::string_view prefix,
    std::span<const std::string_view> suffixes) const;

  // -- for the owner. Blocks that leave the table stay valid until `collect`.

  /// Like `find` and `hash_of`, but several times cheaper for most rows that `find_again` has
  /// returned since the last `collect`. A write uses each of its rows four to six times.
  [[nodiscard]] const row_block* find_again(slot_space in, std::string_view key);
  [[nodiscard]] std::uint32_t hash_again(slot_space in, std::string_view key) const;

  /// Adds a row, or replaces its block.
  const row_block& put(std::uint32_t hash, row_block::pointer x);

  /// Appends the blocks of all rows with this hash.
  void find_all(std::uint32_t hash, std::vector<const row_block*>& out) const;

  /// Evicts rows, first those not used lately, until the rest takes `bytes_max`. Rows newer than
  /// `stored` must stay. Returns false if it finds hardly any row to evict.
  [[nodiscard]] bool shrink(std::size_t bytes_max, lsn stored);

  /// Drops all rows of these slots. Reads the whole index, but no other block.
  void drop(const slot_range& slots);

  /// Frees the removed (*retired*) blocks that no reader can still use.
  void collect();

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t retired_bytes() const { return retired_.bytes(); }

  /// The most cells that a search looks at. For tests. O(rows).
  [[nodiscard]] std::size_t longest_search() const;

private:
  struct cell;
  struct segment;
  struct directory;
  struct sweep;

  /// A direct-mapped cache. Its hash has no secret, because a collision only costs a `find`.
  class recent_rows {
  public:
    struct entry {
      const row_block* block = nullptr;
      std::uint32_t hash = 0; ///< The result of `hash_of`.
    };

    [[nodiscard]] const entry* find(slot_space in, std::string_view key) const;
    void add(const entry& x);
    void remove(const row_block& x);
    void clear();

  private:
    static constexpr auto place_bits = 9U;
    [[nodiscard]] static std::size_t place_for(slot_space in, std::string_view key);

    bool is_empty_ = true;
    std::bitset<1U << place_bits> is_valid_;
    std::array<entry, 1U << place_bits> entries_{};
  };

  [[nodiscard]] segment& segment_of(std::uint32_t hash) const;
  void split(segment& full, std::uint32_t hash);
  void double_directory();
  void drop(segment& from, std::size_t place);
  void sweep_group(sweep& x);
  void retire(row_block* x);

  // Readers use these, and the owner changes them rarely.
  alignas(64) const sip_key seed_;
  std::atomic<directory*> directory_;

  alignas(64) std::vector<std::unique_ptr<segment>> segments_;
  std::size_t size_ = 0;
  std::size_t bytes_ = 0;
  std::size_t hand_segment_ = 0; // Where `shrink` goes on.
  std::size_t hand_group_ = 0;
  retired_memory retired_;
  recent_rows recent_;
};

} // namespace troupe::storage
