/// Tells the SQL proxy which server group (a master with its slaves) has a schema: the group that
/// the cluster's sharding map names, or else the only one that lists the schema.
#pragma once

#include "router/sql/map/map.hpp"
#include "router/sql/protocol/packet.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// If both members are empty, no group has listed the schema.
struct place_of_schema {
  std::optional<std::string_view> group{}; ///< Valid until the places change.
  std::optional<sql_error> why{}; ///< Set if the schema is ambiguous or not served here.
};

class places {
public:
  using names = std::set<std::string, std::less<>>;
  using versions = std::map<std::string, std::uint64_t, std::less<>>; ///< By database.

  /// @param only the one group that the port serves. None: it serves all.
  explicit places(std::optional<std::string> only) : only_{std::move(only)} {}

  /// Adopts a sharding map, unless it is older than the current one.
  void follow(std::shared_ptr<const sharding_map> x);

  /// Registers a group whose schemas are not known yet.
  void add(const std::string& group) { listed_.try_emplace(group); }

  /// Records a group's schemas. `marks` has the map versions that the group's servers store.
  void listed(const std::string& group, names schemas, versions marks = {});

  /// Why the map cannot be trusted for a schema: the servers have a newer one, or have not told.
  [[nodiscard]] std::optional<sql_error> doubt(std::string_view schema) const;
  [[nodiscard]] bool has_doubts() const {
    return !outdated_.empty() || !silent_group().empty();
  }
  /// Whether the servers show that this node's map is stale for `database`.
  [[nodiscard]] bool is_outdated(std::string_view database) const {
    return outdated_.contains(database);
  }

  [[nodiscard]] place_of_schema find(std::string_view schema) const;

  /// Whether a connection to the group can have this current database.
  [[nodiscard]] bool has(std::string_view group, std::string_view database) const;

  /// Whether SHOW DATABASES includes the schema. Hides shards, and the copies that a move causes.
  [[nodiscard]] bool shows(std::string_view group, std::string_view schema) const;

  /// The groups for a new database, those with the fewest schemas first.
  [[nodiscard]] std::vector<std::string> emptiest() const;

  /// Returns a group for which `add` was called but not yet `listed`. Empty if there is none.
  [[nodiscard]] std::string_view silent_group() const;

  [[nodiscard]] const std::shared_ptr<const sharding_map>& map() const { return map_; }

private:
  void find_outdated();

  std::optional<std::string> only_;
  std::shared_ptr<const sharding_map> map_ = std::make_shared<const sharding_map>();
  std::map<std::string, std::optional<names>, std::less<>> listed_; // By group.
  std::map<std::string, versions, std::less<>> marks_;              // By group.
  names outdated_;                                                  // Databases.
};

} // namespace troupe::sql
