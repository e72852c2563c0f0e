/// This node's durable copy of the catalog entries that must apply at once after a restart, such as
/// rights and routes (`restart_rule::last_applied`). It never goes back in time.
///
/// The registry, which pushes catalog changes to nodes, can go back: after a restart it is empty,
/// and then has what a replica had flushed. Nor can it say that an entry does not exist. So the
/// copy begins with the node's file or with a read of the catalog, and follows the registry only
/// once the registry is newer. Versions ascend over all keys, so the highest one shows how far a
/// source is. A restore writes new versions.
///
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

/// For each entry a line "KEY VERSION BYTES", its value and a line break.
[[nodiscard]] std::string print_entries(const copied_entries& all);

/// Fails with ec::malformed.
[[nodiscard]] expected<copied_entries> parse_entries(std::string_view text);

/// The entries that the head of a document names (pieces.hpp), as far as they exist.
[[nodiscard]] std::vector<storage::catalog_entry>
pieces_in(const copied_entries& all, std::string_view head);

[[nodiscard]] bool is_copied(std::string_view key);

class catalog_copy {
public:
  /// The content of the file (docs/internals/formats/node.md).
  [[nodiscard]] std::string encode() const;

  /// Fails with ec::malformed.
  [[nodiscard]] static expected<catalog_copy> decode(std::string_view bytes);

  /// Takes a full listing from the catalog's master, whose log ended at `last` or before.
  void catalog_read(const std::vector<storage::catalog_entry>& all, std::uint64_t last);

  /// Takes a push of a subscription to all entries of the kind config.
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
