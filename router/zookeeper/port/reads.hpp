/// Answers ZooKeeper's reads from the node's copy of the tree, and keeps the watches of clients.
#pragma once

#include "router/zookeeper/protocol/requests.hpp"
#include "router/zookeeper/tree/znodes.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::zookeeper {

/// A set of `watch_kind`, with one bit from `mask_of` for each.
using watch_mask = unsigned;

[[nodiscard]] constexpr watch_mask mask_of(watch_kind x) {
  return 1U << static_cast<unsigned>(x == watch_kind::absent ? watch_kind::data : x);
}

/// The watches of all connections of a node.
class watch_table {
public:
  /// `bytes_max` limits the memory of all watches. One connection may use a quarter.
  explicit watch_table(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  /// Adds a watch. Returns false if that would exceed the memory limit.
  [[nodiscard]] bool
  add(std::int64_t connection, const std::string& path, watch_kind kind);
  [[nodiscard]] watch_mask find(std::int64_t connection, std::string_view path) const;
  void remove(std::int64_t connection, std::string_view path, watch_mask kinds);
  void forget(std::int64_t connection); ///< Removes all its watches.

  /// Returns the connections to notify of an event, each once, and removes their one-time watches.
  [[nodiscard]] std::vector<std::int64_t> fire(event_kind kind, std::string_view path);

  /// Counts the watched pairs of a connection and a path.
  [[nodiscard]] std::size_t size() const { return count_; }

private:
  struct watcher {
    std::set<std::string_view> paths; // Refer to the keys of `by_path_`.
    std::size_t bytes = 0;
  };

  std::map<std::string, std::map<std::int64_t, watch_mask>, std::less<>> by_path_;
  std::map<std::int64_t, watcher> watchers_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::size_t count_ = 0;
};

using shared_bytes = std::shared_ptr<const std::string>;

struct read_result {
  status code = status::ok;
  std::string body{};   ///< The encoded reply, without its header.
  shared_bytes names{}; ///< A list of children, which precedes `body`.
};

class tree_reader {
public:
  /// @pre `watches` outlives it.
  explicit tree_reader(watch_table& watches) : watches_{watches} {}

  /// Executes exists, getData, getChildren or a watch operation, and sets any requested watch.
  [[nodiscard]] read_result
  read(const znode_tree& tree, std::int64_t connection, const operation& x);

  /// Invalidate the cached child list of one znode, or of all. Call them when children change.
  void forget(std::string_view path) { lists_.erase(std::string{path}); }
  void forget_all() { lists_.clear(); }

private:
  [[nodiscard]] read_result change_watches(std::int64_t connection, const operation& x);
  [[nodiscard]] shared_bytes list(const std::string& path, const znode& x);

  watch_table& watches_;
  std::map<std::string, shared_bytes> lists_; // Encoded once for all consumers.
};

/// Returns the event that a reconnecting client's watch has missed since `seen_zxid`, if any.
[[nodiscard]] std::optional<event_kind> missed_event(
  const znode_tree& tree, watch_kind kind, std::string_view path, std::int64_t seen_zxid);

} // namespace troupe::zookeeper
