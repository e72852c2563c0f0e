/// The newest rows of a shard, in the memory of its master.
///
/// The changes of a record are here from its append until the store has them. So the master
/// can read what the store does not have yet, and the store can get many records at once.
/// Afterwards the rows stay while there is room, and so do rows that were read from the
/// store. Rows that were not used lately are dropped first.
///
/// Reading a row that is here does not call the store, and takes the same time however many
/// there are. Not thread-safe, not even for reading, and the visitor of a scan must not use
/// the table.
#pragma once

#include "storage/model/evaluator.hpp"

#include <bitset>
#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include <boost/container/small_vector.hpp>
#include <tsl/robin_map.h>
#include <tsl/robin_set.h>

namespace troupe::storage {

/// For tables of requests. Numbers ascend, so they spread well by themselves.
struct request_hash {
  std::size_t operator()(const request_id& x) const {
    constexpr auto spread = std::size_t{0x9e37'79b9'7f4a'7c15};
    return static_cast<std::size_t>(x.client.connection * spread + x.number);
  }
};

class row_table final : public row_view {
public:
  /// A row in memory.
  struct known_row {
    std::optional<row> value; ///< The newest one; empty if the row does not exist.
    lsn pending; ///< The record with this change if the store lacks it; else 0.
  };

  /// The rows take about `bytes_max` bytes, unless the store lacks more.
  /// @pre `store` outlives the table. Before the first read, the store has all records that
  /// are not added here.
  row_table(const row_view& store, std::size_t bytes_max)
      : store_{&store}, bytes_max_{bytes_max} {}

  /// Adds the changes of a record that was appended to the log.
  void add(const record& x);

  /// The store has the changes of a record, and of all before it.
  void stored(const record& x);

  /// The store has deleted all rows of these slots.
  /// @pre it has all their changes.
  void forget(const slot_range& slots);

  /// Returns null if the row is not in memory.
  [[nodiscard]] const known_row* find(slot_space in, std::string_view key) const;

  struct keyed_row {
    std::string_view key;
    const known_row* known = nullptr; ///< Null: there is none.
  };

  /// Returns the first row in memory whose key is not less than `from`. This does not count
  /// as a use. Cost: O(log rows of the slot).
  [[nodiscard]] keyed_row first_from(slot_space in, std::string_view from) const;

  /// Returns the newest record that changes the row and that the store lacks; 0 if there is
  /// none.
  [[nodiscard]] lsn pending(slot_space in, std::string_view key) const;

  /// Returns the record of a request if the store lacks it; else 0.
  [[nodiscard]] lsn pending(const request_id& request) const;

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override;
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override;

private:
  /// Stores keys of up to 32 bytes inline (a string: 15), which saves a cache miss.
  class row_key {
  public:
    explicit row_key(std::string_view x) : bytes_{x.begin(), x.end()} {}
    operator std::string_view() const { return {bytes_.data(), bytes_.size()}; }

  private:
    boost::container::small_vector<char, 32> bytes_;
  };
  struct key_order : std::less<std::string_view> {
    using is_transparent = void;
  };

  struct entry;
  using rows_by_key = std::map<row_key, entry, key_order>;
  using row_of_table = std::pair<const row_key, entry>;
  struct entry : known_row {
    slot_space in;
    bool used = false;                          // Since the last look of `drop_one`.
    std::list<row_of_table*>::iterator place{}; // In `clock_`.
  };

  struct row_place_view {
    slot_space in;
    std::string_view key;
  };
  /// Many slots have rows with the same key, such as the first field of their first hash. So
  /// the slot is a part of the hash.
  struct place_hash {
    std::size_t operator()(const slot_space& x) const {
      constexpr auto spread = std::size_t{0x9e37'79b9'7f4a'7c15};
      const auto number
        = std::size_t{x.slot.value()} << 8 | static_cast<std::size_t>(x.space);
      return number * spread >> 32; // The upper bits depend on all others.
    }
    std::size_t operator()(const row_place_view& x) const {
      return std::hash<std::string_view>{}(x.key) ^ (*this)(x.in);
    }
    std::size_t operator()(const row_of_table* x) const {
      return (*this)(row_place_view{x->second.in, x->first});
    }
  };
  struct same_place {
    using is_transparent = void;
    bool operator()(const row_of_table* a, const row_of_table* b) const { return a == b; }
    bool operator()(const row_place_view& a, const row_of_table* b) const {
      return a.in == b->second.in && a.key == b->first;
    }
    bool operator()(const row_of_table* a, const row_place_view& b) const {
      return (*this)(b, a);
    }
  };

  [[nodiscard]] row_of_table* row_at(slot_space in, std::string_view key) const;
  [[nodiscard]] row_of_table& add_row(slot_space in, std::string_view key) const;
  void set(row_of_table& which, const std::optional<row>& value, lsn at);
  [[nodiscard]] entry& up_to_date(entry& x) const;
  void shrink() const;
  [[nodiscard]] bool drop_one() const;
  void drop(row_of_table& which) const;

  const row_view* store_;
  std::size_t bytes_max_;
  lsn stored_; // The store has the records up to here.
  // The requests whose records the store lacks.
  tsl::robin_map<request_id, lsn, request_hash> requests_;

  // Reading adds rows and drops others.
  mutable std::unordered_map<slot_space, rows_by_key, place_hash> rows_;
  // All rows. A lookup in a tree waits for memory at each level. Stored hashes avoid
  // comparing the keys of other rows.
  mutable tsl::robin_set<
    row_of_table*, place_hash, same_place, std::allocator<row_of_table*>, true>
    index_;
  mutable std::list<row_of_table*> clock_; // All rows; `drop_one` looks at the first.
  mutable std::size_t bytes_ = 0;          // Of all rows.
  // Slots that are known to lack the row `last_family_key`. Each SET looks for that row.
  mutable std::bitset<slot_count> without_families_;
};

} // namespace troupe::storage
