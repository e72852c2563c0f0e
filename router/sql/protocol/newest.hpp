/// The query for the position of the master, which comes before reads of the level `all`.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/protocol/gtid.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

class newest {
public:
  /// A master that does not log what it had replicated has that in the second position only.
  static constexpr auto query = std::string_view{
    "SELECT CONCAT(@@read_only, ';', @@gtid_binlog_pos, ';', @@gtid_slave_pos) AS p"};

  static constexpr auto mysql_query = std::string_view{
    "SELECT CONCAT(@@read_only, ';', @@global.gtid_executed, ';') AS p"};

  /// Reads the complete answer to either. Null: it is an error, or the server is read-only.
  /// The result is valid until the next call.
  [[nodiscard]] const position* read(std::string_view answer, time_point now);

  /// The last position, if the next one is likely to be the same. Otherwise null.
  [[nodiscard]] const position* steady(time_point now) const;

private:
  // Between two writes, all answers are the same.
  std::string answer_;
  std::optional<position> position_;
  std::size_t repeats_ = 0;
  time_point read_at_;
};

} // namespace troupe::sql
