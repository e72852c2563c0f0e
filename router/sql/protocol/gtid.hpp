/// How far a server has replicated.
///
/// MariaDB names the last transaction of each replication domain: `DOMAIN-SERVER-NUMBER`,
/// and several of them with commas. MySQL names all transactions, as a set.
#pragma once

#include "router/sql/protocol/gtid_set.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

class position {
public:
  position() = default;

  /// Reads the text of either server. Ignores what is not a GTID.
  explicit position(std::string_view text);

  /// Whether all transactions of `other` are included.
  [[nodiscard]] bool covers(const position& other) const;

  /// Adds the transactions of `other`.
  void add(const position& other);

  /// The same for transactions that a server *must* have, such as a session's own writes.
  /// It includes those in between, so that the position stays small.
  void demand(const position& other);

  /// The first of MariaDB's domains that `other` does not have at all.
  [[nodiscard]] std::optional<std::uint32_t> domain_beyond(const position& other) const;

  [[nodiscard]] bool empty() const { return last_.empty() && set_.empty(); }
  bool operator==(const position&) const = default;
  friend std::string to_string(const position& x);

private:
  struct transaction {
    std::uint32_t server = 0;
    std::uint64_t number = 0;
    bool operator==(const transaction&) const = default;
  };

  std::map<std::uint32_t, transaction> last_; // MariaDB's, by domain.
  gtid_set set_;                              // MySQL's.
};

} // namespace troupe::sql
