/// This node's durable copy of those entries of the catalog (the cluster's configuration store)
/// that must apply at once after a restart, such as rights and routes. It never goes back in time.
///
/// The registry, which pushes catalog changes to nodes, can go back: after a restart it is empty,
/// and then has what a replica had flushed. Nor can it say that an entry does not exist. So the
/// copy begins with the node's file or with a read of the catalog, and follows the registry only
/// once the registry is newer. Versions ascend over all keys, so the highest one shows how far a
/// source is. A restore writes new versions.
/// Does no I/O and is not thread-safe. Cost: O(entries of the copy) for an event.
#pragma once

#include "registry/subscriptions.hpp"
#include "storage/catalog/catalog.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router {

using copied_entries = std::map<std::string, storage::catalog_entry, std::less<>>;

/// Serializes each entry as a line "KEY VERSION BYTES", its value and a line break.
[[nodiscard]] std::string print_entries(const copied_entries& all);

/// Parses the output of `print_entries`. Fails with ec::malformed.
[[nodiscard]] expected<copied_entries> parse_entries(std::string_view text);

/// A large document (configuration text) is stored as *pieces*, and a *head* entry that lists their
/// keys (pieces.hpp). Returns the pieces of `head` that exist in `all`.
[[nodiscard]] std::vector<storage::catalog_entry>
pieces_in(const copied_entries& all, std::string_view head);

/// Whether the entry belongs in the copy, which `restart_rule::last_applied` marks.
[[nodiscard]] bool is_copied(std::string_view key);

class catalog_copy {
public:
  /// The content of the file (docs/internals/formats/node.md).
  [[nodiscard]] std::string encode() const;

  /// Parses the output of `encode`. Fails with ec::malformed.
  [[nodiscard]] static expected<catalog_copy> decode(std::string_view bytes);

  /// Takes a full listing from the catalog's master, whose log ended at `last` or before.
  void catalog_read(const std::vector<storage::catalog_entry>& all, std::uint64_t last);

  /// Applies changes from a subscription to all `config` entries of the registry.
  void pushed(const registry::push& x);

  /// Whether the copy was loaded from the file or the catalog. Otherwise it has no entries.
  [[nodiscard]] bool is_known() const { return is_known_; }

  /// The entries to use. A document that lacks a piece keeps its former version. A restore writes
  /// the head and the pieces one by one, and the node may start again in between.
  [[nodiscard]] const copied_entries& entries() const { return usable_; }
  [[nodiscard]] bool lacks_piece() const { return usable_ != own_.entries; }

  /// Whether the file must be written. Returns true once for each change.
  [[nodiscard]] bool take_change() { return std::exchange(has_changed_, false); }

private:
  struct source {
    copied_entries entries;
    std::uint64_t newest = 0; // Also of entries that are deleted, or are not copied.
  };

  void follow_registry();
  void update_usable();

  copied_entries usable_;
  source own_;
  source registry_;
  bool is_known_ = false;
  bool has_changed_ = false;
};

} // namespace troupe::router
