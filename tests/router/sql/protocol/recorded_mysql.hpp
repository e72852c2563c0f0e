/// Replays what real MySQL servers have answered. record_mysql_answers.py has the format.
#pragma once

#include "router/sql/protocol/result.hpp"

#include <array>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

using namespace troupe::sql;

inline constexpr auto recorded_versions = std::array{"8.4", "8.0"};

/// One section. Each function fails the test if the recording goes on differently.
class recorded_mysql {
public:
  recorded_mysql(std::string_view version, std::string_view title);

  /// Goes to the next connection, before its greeting.
  /// @param line as after `= `.
  void connect(std::string_view line);

  /// The same, and skips the login.
  void log_in(std::string_view line);

  /// The next payload of a login, of the server and of the recorded client.
  [[nodiscard]] std::string from_server() { return take('<'); }
  [[nodiscard]] std::string from_client() { return take(':'); }

  /// The bytes that answer a command.
  [[nodiscard]] std::string ask(std::string_view payload);
  [[nodiscard]] std::vector<sql_row> rows(std::string_view query);

private:
  [[nodiscard]] std::string take(char mark);
  void expect(const std::string& line);

  std::string title_;
  std::deque<std::string> lines_;
};

} // namespace troupe::router
