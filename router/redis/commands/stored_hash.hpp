/// A hash in the rows of a slot, during the evaluation of one command.
///
/// Each field is a row of its own, so a change of one field does not touch the others. The
/// names of the fields are in further rows, the pages, so that all fields can be found
/// without a scan: a scan would have to read the disk, and a master must not wait for it.
/// docs/internals/formats/store.md has the rows.
///
/// With each 16 new fields, one page is split in two. So a new field costs a page of
/// about 16 names, whatever the size of the hash.
/// Source: Litwin, "Linear Hashing: A New Tool for File and Table Addressing", 1980.
///
/// The page of a field depends on a seed in the row of the key. Otherwise a client could choose
/// names that all fall into one page, and each new field would rewrite all of them.
#pragma once

#include "router/redis/commands/live_rows.hpp"
#include "storage/model/families.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// A change of one field rewrites a page, so names must be much smaller than a record.
inline constexpr std::size_t field_name_bytes_max = std::size_t{64} << 10;

/// Whether the row of a key holds a hash.
[[nodiscard]] bool is_hash(const storage::row& x);

class stored_hash {
public:
  /// Looks the key up. `rows` and `key` must outlive this object.
  stored_hash(live_rows& rows, std::string_view key);

  /// Whether the key holds something else. Then no other function may be called.
  [[nodiscard]] bool is_other() const { return is_other_; }

  /// Returns the number of fields. 0 if there is no such key: a hash without fields does
  /// not exist.
  [[nodiscard]] std::uint64_t size() const { return size_; }

  [[nodiscard]] std::optional<std::string> find(std::string_view field) const;

  /// Returns whether the field is new.
  bool put(std::string_view field, std::string_view value);

  /// Returns whether there was such a field. Without its last field, the hash is deleted.
  bool remove(std::string_view field);

  // Names. Page numbers start from 0. A hash of up to 16 fields has one page, in which the
  // names are in the order of their creation.

  [[nodiscard]] std::uint32_t page_count() const { return page_count_; }
  [[nodiscard]] std::vector<std::string> names_in(std::uint32_t page) const;
  [[nodiscard]] std::vector<std::string> all_names() const;

  // Positions are for scans during which the hash changes. They go from 0 to 2^32, and
  // the position of a field never changes.

  [[nodiscard]] std::uint32_t position_of(std::string_view field) const;
  [[nodiscard]] std::uint32_t page_at(std::uint32_t position) const;
  /// Returns the position behind all names of the page; 0 behind the last one.
  [[nodiscard]] std::uint32_t position_behind(std::uint32_t page) const;

private:
  [[nodiscard]] std::string family() const {
    return std::string{storage::family_of(head_)};
  }
  [[nodiscard]] std::uint32_t hash_of(std::string_view field) const;
  [[nodiscard]] std::string key_of_field(std::string_view field) const;
  [[nodiscard]] std::string key_of_page(std::uint32_t page) const;
  [[nodiscard]] std::string read_page(std::uint32_t page) const;
  void split_page();
  void merge_page();
  void save();

  live_rows* rows_;
  std::string_view key_;
  bool is_other_ = false;
  storage::row head_; // Of the key.
  std::uint64_t size_ = 0;
  std::uint32_t page_count_ = 0;
  std::uint64_t seed_ = 0;
};

} // namespace troupe::router
