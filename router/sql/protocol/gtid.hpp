/// How far a server has replicated: the last transaction of each replication domain.
///
/// MariaDB writes `DOMAIN-SERVER-NUMBER`, and several of them with commas.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace troupe::router {

class sql_position {
public:
  sql_position() = default;

  /// Ignores what is not a GTID.
  explicit sql_position(std::string_view text);

  /// Whether all transactions of `other` are included.
  [[nodiscard]] bool covers(const sql_position& other) const;

  /// Adds the transactions of `other`.
  void add(const sql_position& other);

  [[nodiscard]] bool empty() const { return last_.empty(); }
  bool operator==(const sql_position&) const = default;
  friend std::string to_string(const sql_position& x);

private:
  struct transaction {
    std::uint32_t server = 0;
    std::uint64_t number = 0;
    bool operator==(const transaction&) const = default;
  };

  std::map<std::uint32_t, transaction> last_; // By domain.
};

} // namespace troupe::router
