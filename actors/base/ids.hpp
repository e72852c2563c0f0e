/// Identifiers of nodes, clusters, shards and log records. `strong` makes each a distinct type.
#pragma once

#include "actors/base/strong.hpp"

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <ostream>
#include <string>
#include <string_view>

namespace troupe {

/// The configured name of a node, such as `n1`. Unique among the live nodes of a cluster.
using node_name = strong<struct node_name_tag, std::string>;

/// How many times a node's process has started on its data directory, from 1. Durable.
/// The higher of two incarnations of a node is the later one.
using incarnation = strong<struct incarnation_tag, std::uint64_t>;

/// The election term of a shard. Each election of a master raises it.
using epoch = strong<struct epoch_tag, std::uint64_t>;

/// Log sequence number: the position of a record in a shard's log, from 1, without gaps. After an
/// election another record may take the same position, so only (epoch, lsn) identifies a record.
using lsn = strong<struct lsn_tag, std::uint64_t>;

/// Identifies a shard. Shard 0 is the catalog, which stores the cluster's metadata.
using shard_id = strong<struct shard_id_tag, std::uint32_t>;

/// Identifies a replica of a shard. Never reused: a replica that lost its disk gets a new id.
using replica_id = strong<struct replica_id_tag, std::uint64_t>;

/// A hash slot: one of the partitions of the key space that shards own, from 0 to 16383.
using slot = strong<struct slot_tag, std::uint16_t>;

/// 128 random bits that identify something permanently.
///
/// Printed as 32 lower-case hex digits. The nil uuid (all bits zero) means "none".
class uuid {
public:
  using bytes = std::array<std::uint8_t, 16>;

  constexpr uuid() = default;
  constexpr explicit uuid(const bytes& value) : bytes_{value} {}
  /// `high` holds the first 8 bytes.
  constexpr uuid(std::uint64_t high, std::uint64_t low) {
    for (std::size_t i = 0; i < 8; ++i) {
      bytes_[i] = static_cast<std::uint8_t>(high >> (56 - 8 * i));
      bytes_[8 + i] = static_cast<std::uint8_t>(low >> (56 - 8 * i));
    }
  }

  [[nodiscard]] constexpr const bytes& value() const noexcept { return bytes_; }
  [[nodiscard]] constexpr bool nil() const noexcept { return bytes_ == bytes{}; }

  friend constexpr auto operator<=>(const uuid&, const uuid&) = default;
  friend constexpr bool operator==(const uuid&, const uuid&) = default;

private:
  bytes bytes_{};
};

[[nodiscard]] std::string to_string(const uuid& x);

/// Parses 32 hex digits, upper or lower case. Returns false for any other text and leaves
/// `result` unchanged.
[[nodiscard]] bool parse(std::string_view text, uuid& result);

std::ostream& operator<<(std::ostream& out, const uuid& x);

/// Identifies a node permanently. Generated when its data directory is created.
using node_id = strong<struct node_id_tag, uuid>;

/// Identifies a cluster permanently. Generated once, when the cluster is founded.
using cluster_id = strong<struct cluster_id_tag, uuid>;

} // namespace troupe

template <>
struct std::hash<troupe::uuid> {
  std::size_t operator()(const troupe::uuid& x) const noexcept;
};
