/// The Redis databases of a cluster. A *set* is a namespace of 16 numbered databases, and an access
/// key may be bound to one. The list is stored in the catalog (replicated configuration) as text:
///
///     set 1 shop
///     key shop-app shop
///     database 17 max_bytes=104857600 policy=allkeys-lru ack=async
///
/// The common (default) set has the index 0, an empty name and no line. A database's id and hash
/// slot follow from the index of its set (`database.hpp`), so sets are never removed.
#pragma once

#include "router/redis/values/database.hpp"
#include "storage/model/shard_config.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// The location and settings of a database: all that a Redis port needs to send its commands.
struct database_place {
  database_terms terms{};                 ///< Id, size limit and eviction policy.
  std::optional<slot> home{};             ///< Its only hash slot. None: it spans all.
  std::optional<storage::ack_mode> ack{}; ///< Write durability. None: the shard's.

  /// The database replicates an external Redis. Ports refuse client writes with `followed_error`.
  bool is_followed = false;

  friend bool operator==(const database_place&, const database_place&) = default;
};

inline constexpr auto followed_error
  = "READONLY this database follows another Redis; it takes writes when that has finished";

/// The set that `resp.standalone_port` serves.
inline constexpr auto standalone_set = std::string_view{"standalone"};

class database_list {
public:
  /// The name of the entry in the catalog.
  static constexpr auto document = std::string_view{"redis-databases"};

  using key_bindings = std::map<std::string, std::string, std::less<>>;

  /// Skips lines and settings that this version does not know. Fails with ec::malformed.
  [[nodiscard]] static expected<database_list> parse(std::string_view text);
  [[nodiscard]] std::string text() const;

  /// Returns none if there is no such set, or if `number` is not below `databases_per_set`.
  [[nodiscard]] std::optional<database_place>
  find(std::string_view set, std::uint32_t number) const;

  /// Returns the set that an access key is bound to; empty for the common one.
  [[nodiscard]] std::string set_of(std::string_view key_name) const;

  /// The names of the sets by index, and the map from names of access keys to names of sets.
  [[nodiscard]] const std::vector<std::string>& sets() const { return sets_; }
  [[nodiscard]] const key_bindings& bindings() const { return bindings_; }

  /// Does nothing if the set exists. Fails for a wrong name, and if there are too many sets.
  [[nodiscard]] error add_set(std::string_view name);

  /// Makes the clients with this access key use `set`; if that is empty, the common set. Fails with
  /// ec::not_found before `add_set`, and with ec::invalid_argument for a malformed `key_name`.
  [[nodiscard]] error bind(std::string_view key_name, std::string_view set);

  /// Changes a setting of one database. `name` is "max_bytes" (such as 100mb; 0: no limit),
  /// "policy" (such as allkeys-lru), "ack" (async, semi, quorum or default) or "followed" (yes or
  /// no). A database without a `home` refuses a size limit and a policy.
  [[nodiscard]] error change(
    std::string_view set, std::uint32_t number, std::string_view name,
    std::string_view value);

  /// The databases whose settings are not the default ones, by id.
  [[nodiscard]] const std::map<std::uint32_t, database_place>& changed() const {
    return changed_;
  }

private:
  [[nodiscard]] bool read_line(std::string_view line);

  std::vector<std::string> sets_{""};
  key_bindings bindings_;
  std::map<std::uint32_t, database_place> changed_; // By id.
};

/// Fails with ec::invalid_argument, saying what a name may be.
[[nodiscard]] error check_set_name(std::string_view name);

/// Reads a size as Redis' configuration does: "100mb" has 1024 * 1024 * 100 bytes, "100m" has
/// 100,000,000. It also takes "100MiB".
[[nodiscard]] std::optional<std::uint64_t> parse_memory(std::string_view text);

} // namespace troupe::router::redis
