/// The consumer groups of a stream, with their consumers and pending entries.
///
/// All are in one `counted_tree`, whose header says what happens if rows are only on disk. Keys
/// begin with the number of their group, so each list is a range, and its size a difference of
/// ranks. docs/internals/formats/sorted-sets-and-streams.md has the keys.
///
/// Visitors return whether to continue. They may read the stream, but must not change it.
#pragma once

#include "router/redis/values/counted_tree.hpp"
#include "router/redis/values/stream_id.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

struct stream_group {
  std::string name;
  stream_id last_id{};
  std::int64_t entries_read = -1; ///< -1: not known.
  std::uint64_t number = 0;       ///< Given by `stream_groups::add`.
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

  friend bool operator==(const pending_entry&, const pending_entry&) = default;
};

using pending_visitor = std::function<bool(const pending_entry&)>;

class stream_groups {
public:
  [[nodiscard]] std::uint64_t size() const;
  [[nodiscard]] std::optional<stream_group> find(std::string_view name) const;
  /// By name.
  void visit(const std::function<bool(const stream_group&)>& each) const;
  /// @pre there is no group of that name.
  stream_group add(std::string_view name, stream_id last_id, std::int64_t entries_read);
  void put(const stream_group& x);
  /// With its consumers and pending entries.
  void remove(const stream_group& x);

  [[nodiscard]] std::uint64_t consumer_count(const stream_group& of) const;
  [[nodiscard]] std::optional<stream_consumer>
  find_consumer(const stream_group& of, std::string_view name) const;
  /// Valid until the next change.
  [[nodiscard]] std::string_view
  owner_name(const stream_group& of, const pending_entry& x) const;
  /// By name.
  void visit_consumers(
    const stream_group& of,
    const std::function<bool(const stream_consumer&)>& each) const;
  /// @pre the group has no consumer of that name.
  stream_consumer
  add_consumer(const stream_group& to, std::string_view name, std::uint64_t seen_ms);
  void put_consumer(const stream_group& of, const stream_consumer& x);
  /// With its pending entries.
  void remove_consumer(const stream_group& of, const stream_consumer& x);

  [[nodiscard]] std::uint64_t pending_count(const stream_group& of) const;
  [[nodiscard]] std::uint64_t
  pending_count(const stream_group& of, const stream_consumer& owner) const;
  [[nodiscard]] std::optional<pending_entry>
  find_pending(const stream_group& of, stream_id id) const;
  /// Returns 0-0 if the group has no pending entry.
  [[nodiscard]] stream_id last_pending(const stream_group& of) const;
  /// By id, from `first` on.
  void visit_pending(
    const stream_group& of, stream_id first, const pending_visitor& each) const;
  void visit_pending(
    const stream_group& of, const stream_consumer& owner, stream_id first,
    const pending_visitor& each) const;
  /// Adds or replaces it.
  void put_pending(const stream_group& of, const pending_entry& x);
  /// Returns whether there was such an entry.
  bool remove_pending(const stream_group& of, stream_id id);

private:
  friend class stored_stream;

  stream_groups(tree_family& family, std::string_view root, std::uint64_t last_number)
      : tree_{family, "g", root}, last_number_{last_number} {}

  /// Returns how many keys are less than `prefix`, or begin with it.
  [[nodiscard]] std::uint64_t rank_behind(std::string prefix) const;
  [[nodiscard]] std::uint64_t count(const std::string& prefix) const;
  void visit_from(
    const std::string& prefix, std::string_view rest, const tree_visitor& each) const;
  void remove_all(const std::string& prefix);

  counted_tree tree_;
  std::uint64_t last_number_; // Numbers both groups and consumers.
};

} // namespace troupe::router::redis
