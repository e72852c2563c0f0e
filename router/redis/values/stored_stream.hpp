/// A stream in the rows of a slot, during the evaluation of one command.
#pragma once

#include "router/redis/values/live_rows.hpp"
#include "router/redis/values/stream_id.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::router {

/// Names and values in turn.
using stream_fields = std::span<const std::string_view>;

/// What a stream remembers of entries that it may no longer have.
struct stream_history {
  stream_id last_id{};
  stream_id max_deleted_id{};
  std::uint64_t entries_added = 0;
};

struct stream_group {
  std::string name;
  stream_id last_id{};
  std::int64_t entries_read = -1; ///< -1: not known.
  std::uint64_t number = 0;       ///< Given by `add_group`.
};

struct stream_consumer {
  std::string name;
  std::uint64_t seen_ms = 0;
  std::uint64_t number = 0; ///< Given by `add_consumer`.
};

/// An entry that was delivered and not acknowledged.
struct pending_entry {
  stream_id id{};
  std::uint64_t consumer = 0; ///< Its number.
  std::uint64_t delivered_ms = 0;
  std::uint64_t delivery_count = 0;
};

/// Visitors return whether to continue. They may read the stream, but must not change it.
using entry_visitor = std::function<bool(stream_id id, stream_fields fields)>;
using pending_visitor = std::function<bool(const pending_entry&)>;

class stream_groups {
public:
  [[nodiscard]] std::uint64_t size() const;
  /// By name.
  void visit(const std::function<bool(const stream_group&)>& each) const;
  /// @pre there is no group of that name.
  stream_group add(std::string_view name, stream_id last_id, std::int64_t entries_read);

  [[nodiscard]] std::uint64_t consumer_count(const stream_group& of) const;
  /// By name.
  void visit_consumers(
    const stream_group& of,
    const std::function<bool(const stream_consumer&)>& each) const;
  /// @pre the group has no consumer of that name.
  stream_consumer
  add_consumer(const stream_group& to, std::string_view name, std::uint64_t seen_ms);

  [[nodiscard]] std::uint64_t pending_count(const stream_group& of) const;
  [[nodiscard]] std::uint64_t
  pending_count(const stream_group& of, const stream_consumer& owner) const;
  /// By id, from `first` on.
  void visit_pending(
    const stream_group& of, stream_id first, const pending_visitor& each) const;
  void visit_pending(
    const stream_group& of, const stream_consumer& owner, stream_id first,
    const pending_visitor& each) const;
  /// Adds or replaces it.
  void put_pending(const stream_group& of, const pending_entry& x);
};

class stored_stream {
public:
  /// Looks the key up. `rows` and `key` must outlive this object.
  stored_stream(live_rows& rows, std::string_view key);

  /// Whether the key holds something else. Then no other function may be called.
  [[nodiscard]] bool is_other() const;
  /// A stream without entries can exist.
  [[nodiscard]] bool exists() const;
  [[nodiscard]] std::uint64_t size() const;

  [[nodiscard]] const stream_history& history() const;
  void set_history(const stream_history& x);

  /// Returns 0-0 if there is no entry.
  [[nodiscard]] stream_id first_id() const;

  /// Visits the entries from the one with index `first` on, in ascending order.
  void visit(std::uint64_t first, const entry_visitor& each) const;

  /// Also advances `last_id` and `entries_added`.
  /// @pre `id` is above that of the last entry.
  void append(stream_id id, stream_fields fields);

  [[nodiscard]] stream_groups& groups();
  [[nodiscard]] const stream_groups& groups() const;

  /// Writes the row of the key, which keeps its expiry. Call it after the last change. It
  /// also creates a stream without entries.
  void save();
};

} // namespace troupe::router
