/// The key, owner and version of an entry in the service registry, a key-value table that gossip
/// copies to all nodes. Only the owner writes an entry, and the highest version of an owner wins.
#pragma once

#include "actors/base/ids.hpp"

#include <compare>
#include <cstdint>
#include <limits>
#include <string>

namespace troupe::registry {

/// The meaning of an entry. The values are on the wire; zero is not a kind. A node carries
/// and serves entries of kinds that it does not know, because a newer node may have written
/// them.
enum class entry_kind : std::uint8_t {
  provider = 1,   ///< An instance offers a service.
  consumer = 2,   ///< A node wants the changes of a name pushed to it.
  shard_role = 3, ///< A replica is master or slave of a shard.
  rule = 4,       ///< A routing rule.
  config = 5,     ///< A configuration value.
};

[[nodiscard]] std::string to_string(entry_kind kind);

/// Identifies an entry within its owner. Look-ups and subscriptions use `name` (a service, a
/// shard, a rule), which is never empty. `instance` distinguishes several entries of one
/// owner under the same name, and may be empty.
struct entry_key {
  entry_kind kind{};
  std::string name;
  std::string instance;

  friend auto operator<=>(const entry_key&, const entry_key&) = default;
  friend bool operator==(const entry_key&, const entry_key&) = default;
};

[[nodiscard]] std::string to_string(const entry_key& key);

/// The only writer of an entry: a node, or the catalog (metadata shard 0), which sorts first.
class owner_id {
public:
  /// The catalog.
  constexpr owner_id() = default;
  /// A node.
  /// @pre `node` is not nil.
  explicit owner_id(const node_id& node);

  [[nodiscard]] static constexpr owner_id catalog() { return {}; }
  [[nodiscard]] bool is_catalog() const noexcept { return node_.value().nil(); }

  /// @pre Not the catalog.
  [[nodiscard]] const node_id& node() const;

  friend auto operator<=>(const owner_id&, const owner_id&) = default;
  friend bool operator==(const owner_id&, const owner_id&) = default;

private:
  node_id node_; // Nil stands for the catalog.
};

[[nodiscard]] std::string to_string(const owner_id& owner);

/// A point in an owner's history of writes, ordered by era, then by number.
///
/// For a node: (incarnation = count of its starts, writes since that start). A new incarnation has
/// no entries. For the catalog: (election term, log position) of shard 0. A new term keeps all
/// entries, and positions that change no entry are skipped. {0, 0} is before every write.
struct version {
  std::uint64_t era = 0;
  std::uint64_t number = 0;

  /// The version after every write of `era`. Digests contain it for an owner that has left,
  /// so that no peer offers its entries again.
  [[nodiscard]] static constexpr version end_of(std::uint64_t era) {
    return {era, std::numeric_limits<std::uint64_t>::max()};
  }

  [[nodiscard]] constexpr bool is_end() const { return *this == end_of(era); }

  /// Returns the smallest version after this one. `is_end()` must be false.
  [[nodiscard]] constexpr version next() const { return {era, number + 1}; }

  friend constexpr auto operator<=>(const version&, const version&) = default;
  friend constexpr bool operator==(const version&, const version&) = default;
};

[[nodiscard]] std::string to_string(const version& x);

} // namespace troupe::registry
