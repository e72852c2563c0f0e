/// For `troupe redis`: maps the numbered databases of a source Redis to those of the cluster. The
/// cluster has several *sets*: named groups of databases, each numbered from 0 as in one Redis.
#pragma once

#include "actors/base/error.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps::redis {

struct database_name {
  std::string set; ///< Empty: the default ("common") set.
  std::uint32_t number = 0;

  friend bool operator==(const database_name&, const database_name&) = default;
};

/// "3" or "shop/3".
[[nodiscard]] std::string to_string(const database_name& x);

/// The mapping. A database that no flag names keeps its number, in the set that database 0 goes to.
class database_map {
public:
  /// Parses the flags --into, --map and --set. Fails with ec::invalid_argument.
  /// @param into the target of database 0, or empty
  /// @param pairs "1=4", "2=shop/0" or "3=skip"
  /// @param set the set of targets that name none; empty or "-" is the common set
  [[nodiscard]] static expected<database_map> parse(
    std::string_view into, const std::vector<std::string>& pairs,
    const std::string& set = {});

  /// Where `source` goes; none if skipped. ec::invalid_argument: the target is invalid or taken.
  [[nodiscard]] expected<std::optional<database_name>>
  target_of(std::uint32_t source) const;

  /// The inverse of `target_of`. Returns none if no database goes there.
  [[nodiscard]] std::optional<std::uint32_t> source_of(const database_name& target) const;

  /// Database 0 and those that flags name, unless they are skipped. Never empty.
  [[nodiscard]] std::vector<std::uint32_t> named_sources() const;

  /// The target of the first of `named_sources()`. The import's progress is stored under it.
  [[nodiscard]] database_name anchor() const;

  /// A canonical text, for comparing maps.
  [[nodiscard]] std::string text() const;

private:
  std::string set_;
  std::map<std::uint32_t, std::optional<database_name>> named_{{0, database_name{}}};
};

} // namespace troupe::apps::redis
