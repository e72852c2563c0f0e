/// Reads and changes a stored Redis hash during one command.
///
/// A small hash is one *row*, a record of the store. When it outgrows that, it becomes a *family*
/// for good: further rows that are deleted with the key.
///
/// In a family, each field is a row of its own, so a change of one does not touch the others. The
/// names of the fields are in further rows, the pages, so that all fields can be found without a
/// scan: a scan would have to read the disk, and a master must not wait for it.
/// docs/internals/formats/store.md has the rows.
///
/// With each 16 new fields, one page is split in two. So a new field costs a page of
/// about 16 names, whatever the size of the hash.
/// Source: Litwin, "Linear Hashing: A New Tool for File and Table Addressing", 1980.
///
/// The page of a field depends on a seed in the row of the key. Otherwise a client could choose
/// names that all fall into one page, and each new field would rewrite all of them.
#pragma once

#include "router/redis/values/live_rows.hpp"
#include "storage/model/families.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

// The bytes of a hash that is stored in one row: names and values in turn, each behind its
// length, in the order of their creation.
// There is no header, not even a count. So a change of one field changes one stretch of the bytes,
// and only that stretch is logged (`storage/model/patch.hpp`).

/// Each command walks through the fields, so their number is limited as well as their size.
inline constexpr std::size_t small_hash_fields_max = 128;

/// The longest name or value in a small hash, because a length has two bytes at most.
inline constexpr std::size_t small_hash_bytes_limit = 0x7fff;

struct hash_field {
  std::string_view name;
  std::string_view value;
};

/// Reads the fields in order. Never reads outside of the bytes, whatever they are.
class small_hash_reader {
public:
  explicit small_hash_reader(std::string_view bytes) : rest_{bytes} {}

  [[nodiscard]] bool at_end() const { return rest_.empty(); }
  [[nodiscard]] std::size_t rest_bytes() const { return rest_.size(); }

  [[nodiscard]] hash_field next() {
    const auto name = text();
    return {name, text()};
  }

private:
  std::size_t byte() {
    if (rest_.empty())
      return 0;
    const auto result = static_cast<std::uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    return result;
  }

  std::string_view text() {
    auto size = byte();
    if (size >= 0x80)
      size = (size & 0x7f) << 8 | byte();
    const auto result = std::string_view{rest_.data(), std::min(size, rest_.size())};
    rest_.remove_prefix(result.size());
    return result;
  }

  std::string_view rest_;
};

/// Where a field is in the bytes, or would be added.
struct field_place {
  std::size_t at = 0;
  /// Covers name, value and their lengths. 0: there is no such field.
  std::size_t size = 0;
  std::size_t index = 0; ///< So many fields are before it.
  std::optional<std::string_view> value{};
};

[[nodiscard]] field_place find_field(std::string_view bytes, std::string_view name);
[[nodiscard]] std::size_t count_fields(std::string_view bytes);

/// Returns how many bytes the field takes.
[[nodiscard]] std::size_t stored_size_of(const hash_field& x);

/// Adds or replaces a field.
/// @pre `place` is that of its name, and it is not longer than `small_hash_bytes_limit`.
void put_field(std::string& bytes, const field_place& place, const hash_field& x);

/// A change of one field rewrites a page, so names must be much smaller than a record.
inline constexpr std::size_t field_name_bytes_max = std::size_t{64} << 10;

/// A hash with this field is a family, however small. It is a web session, and the HTTP port reads
/// the rows of its fields for their versions, also on nodes of earlier versions.
inline constexpr auto versioned_hash_field = std::string_view{":times"};

/// Whether the row of a key holds a hash, in either form.
[[nodiscard]] bool is_hash(const storage::row_ref& x);

/// Returns the rows that hold a small hash as the family `id`, for a shard whose log format has no
/// small hashes. The first is that of the key.
[[nodiscard]] std::vector<storage::effect> as_family(
  std::string_view key, const storage::row& small, std::string_view id,
  std::uint64_t hash_seed);

/// The hash at one key. Returned names and values are valid until the next change.
class stored_hash {
public:
  /// Looks the key up. `rows` and `key` must outlive this object.
  stored_hash(live_rows& rows, std::string_view key);

  /// Whether the key has another type (WRONGTYPE). Then no other function may be called.
  [[nodiscard]] bool is_other() const { return is_other_; }

  /// Returns the number of fields. 0 if there is no such key: a hash without fields does not exist.
  [[nodiscard]] std::uint64_t size() const {
    return is_small() ? count_fields(head_.bytes) : size_;
  }

  [[nodiscard]] bool is_empty() const { return is_small() && head_.bytes.empty(); }

  /// Whether all fields are in the row of the key, or there are none.
  [[nodiscard]] bool is_small() const { return page_count_ == 0; }

  /// @pre `is_small()`
  [[nodiscard]] small_hash_reader small_fields() const {
    return small_hash_reader{head_.bytes};
  }

  [[nodiscard]] std::optional<std::string_view> find(std::string_view field) const;

  /// Finds the field `names[index]`, and prefetches later ones. Call it for each index in order.
  [[nodiscard]] std::optional<std::string_view>
  find(std::span<const std::string_view> names, std::size_t index) const;

  /// Sets a field. Returns whether it is new. The caller must enforce `field_name_bytes_max`.
  bool put(std::string_view field, std::string_view value);

  /// Takes names and values in turn. Returns how many fields are new.
  std::size_t put_all(std::span<const std::string_view> fields);

  /// Returns whether there was such a field. Without its last field, the hash is deleted.
  bool remove(std::string_view field);

  /// Moves the fields to the new family `id`. `put` does so by itself when it is needed.
  /// @pre `is_small()`
  void become_family(std::string_view id);

  /// Returns all field names; in creation order if the hash is small, or has up to 16 fields.
  [[nodiscard]] std::vector<std::string_view> all_names() const;

  // The rest is for families. Page numbers start from 0.

  [[nodiscard]] std::uint32_t page_count() const { return page_count_; }
  [[nodiscard]] std::vector<std::string_view> names_in(std::uint32_t page) const;

  // Positions are HSCAN cursors, from 0 to 2^32. A field keeps its position as the hash changes.

  [[nodiscard]] std::uint32_t position_of(std::string_view field) const;
  [[nodiscard]] std::uint32_t page_at(std::uint32_t position) const;
  /// Returns the position behind all names of the page; 0 behind the last one.
  [[nodiscard]] std::uint32_t position_behind(std::uint32_t page) const;

private:
  [[nodiscard]] bool stays_small(const field_place& place, const hash_field& x) const;
  /// Deletes the hash, which has lost its last field.
  void forget();
  void prefetch_for_puts(std::span<const std::string_view> fields) const;
  /// Returns false if its page has the name already.
  bool add_name(std::string_view field);
  bool put_in_family(std::string_view field, std::string_view value);
  bool remove_from_family(std::string_view field);
  [[nodiscard]] std::uint32_t hash_of(std::string_view field) const;
  [[nodiscard]] std::string key_of_field(std::string_view field) const;
  [[nodiscard]] std::string key_of_page(std::uint32_t page) const;
  [[nodiscard]] std::string_view read_page(std::uint32_t page) const;
  void split_page();
  void merge_page();
  void save();

  live_rows* rows_;
  std::string_view key_;
  bool is_other_ = false;
  storage::row_ref head_{}; // The row of the key.

  // The state of a family.
  std::string family_;
  bool looks_into_pages_ = false;
  std::uint64_t size_ = 0;
  std::uint32_t page_count_ = 0;
  std::uint64_t seed_ = 0;
};

} // namespace troupe::router::redis
