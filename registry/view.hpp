/// The index that answers look-ups in the service registry. It omits deleted entries and those of
/// dead owners (the nodes that wrote them). `registry_core` keeps it current. Cost: O(log entries).
#pragma once

#include "actors/base/bytes.hpp"
#include "registry/key.hpp"

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::registry {

/// An entry that readers see.
struct view_entry {
  entry_key key;
  owner_id owner;
  version written;
  byte_buffer value;
  /// Membership reports the owner as dead, and the registry is still checking that. Use the
  /// entry only when there is no other.
  bool unconfirmed = false;

  friend bool operator==(const view_entry&, const view_entry&) = default;
};

struct view_change {
  view_entry entry; ///< For a removed entry: its last value.
  bool removed = false;

  friend bool operator==(const view_change&, const view_change&) = default;
};

class view {
public:
  /// The index key. Sorts by kind, then name, so that the entries of a name or a kind are a range.
  struct place {
    entry_kind kind{};
    std::string name;
    owner_id owner;
    std::string instance;

    friend auto operator<=>(const place&, const place&) = default;
    friend bool operator==(const place&, const place&) = default;
  };

  /// Adds or replaces an entry, and appends the change to `changes`, if there is one.
  void show(view_entry x, std::vector<view_change>& changes);
  /// Removes an entry, and appends the change to `changes`, if there is one.
  void
  hide(const owner_id& owner, const entry_key& key, std::vector<view_change>& changes);

  /// The entries of a kind and name. All entries of the kind if `name` is empty.
  [[nodiscard]] std::vector<view_entry>
  select(entry_kind kind, std::string_view name) const;

  /// The nodes that own entries of a kind and name, and of an instance unless it is empty.
  [[nodiscard]] std::set<node_id>
  owners(entry_kind kind, std::string_view name, std::string_view instance = {}) const;

  [[nodiscard]] const std::map<place, view_entry>& entries() const { return entries_; }

private:
  std::map<place, view_entry> entries_;
};

} // namespace troupe::registry
