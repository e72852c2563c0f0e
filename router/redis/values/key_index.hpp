/// An index of the key names of a Redis database, so that a master can list them without a disk
/// scan. Its pages are a *family*: rows that share a prefix, and are deleted with their owner row.
/// The *position* of a key is 48 bits of a keyed hash. Each page has the keys of one interval of
/// positions, and is split or merged as the number of keys changes. So a position is a cursor that
/// stays valid through all changes. Each access reads one page, and perhaps two more to resize.
/// Source: Litwin, "Linear Hashing", 1980, with the bits of the hash reversed as in Redis' dict.c.
#pragma once

#include "router/redis/values/changed_rows.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::redis {

inline constexpr auto key_position_end = std::uint64_t{1} << 48;

/// The index's header. The caller stores it, and `key_index` updates it in place.
struct index_size {
  std::uint64_t keys = 0;
  std::uint32_t pages = 1;
};

struct index_entry {
  std::string text; ///< The key, or the hashes of a long one: see `key_index::key_of`.
  std::uint64_t position = 0;
  bool is_long = false;     ///< The name is too long for a page, and has its own row.
  bool owns_family = false; ///< The key's value is large, and has further rows.
};

class key_index {
public:
  /// Opens the index in `rows`, a command's write buffer. `seed` keys the hash. `prefix` begins the
  /// index's rows (stored records): the id of a family, and a letter.
  key_index(changed_rows& rows, std::string prefix, std::uint64_t seed, index_size& size)
      : rows_{&rows}, prefix_{std::move(prefix)}, seed_{seed}, size_{&size} {}

  /// Adds a key, or updates its `owns_family`.
  void put(std::string_view key, bool owns_family);
  void remove(std::string_view key);

  /// Returns where the interval of the page with this position ends.
  [[nodiscard]] std::uint64_t end_of_page(std::uint64_t position) const;

  /// Returns the entries from `first` to before `end`, in no order.
  /// @pre `end` is not behind `end_of_page(first)`.
  [[nodiscard]] std::vector<index_entry>
  entries(std::uint64_t first, std::uint64_t end) const;

  /// Returns the entries of the last page, and drops it. That is a step in the deletion of
  /// the whole family; the index serves for nothing else afterwards.
  /// @pre it has pages.
  [[nodiscard]] std::vector<index_entry> take_last_page();

  [[nodiscard]] std::string key_of(const index_entry& x) const; ///< The full name.

private:
  [[nodiscard]] index_entry entry_for(std::string_view key) const;
  [[nodiscard]] std::uint64_t position_of(std::string_view text, bool is_long) const;
  [[nodiscard]] std::uint32_t page_of(std::uint64_t position) const;
  [[nodiscard]] std::string row_of_page(std::uint32_t page) const;
  [[nodiscard]] std::string row_of_name(const index_entry& x) const;
  [[nodiscard]] std::string read_page(std::uint32_t page) const;
  void write_page(std::uint32_t page, std::string bytes);
  [[nodiscard]] std::vector<index_entry> entries_of(std::string_view page) const;
  void split();
  void merge();

  changed_rows* rows_;
  std::string prefix_;
  std::uint64_t seed_;
  index_size* size_;
};

} // namespace troupe::router::redis
