#include "tests/router/sql/protocol/recorded_mysql.hpp"

#include "tests/support/source_path.hpp"

#include <fstream>
#include <utility>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {

using namespace troupe::sql;

recorded_mysql::recorded_mysql(std::string_view version, std::string_view title)
    : title_{fmt::format("# {}", title)} {
  auto file = std::ifstream{troupe::test::source_path(
    fmt::format("tests/router/sql/protocol/mysql_{}_answers.txt", version))};
  REQUIRE(file.is_open());
  auto is_within = false;
  for (auto line = std::string{}; std::getline(file, line);) {
    if (line.starts_with('#'))
      is_within = line == title_;
    else if (is_within && !line.empty())
      lines_.push_back(line);
  }
}

void recorded_mysql::expect(const std::string& line) {
  if (lines_.empty() || lines_.front() != line)
    FAIL(fmt::format(
      "Put this line into its section, and run record_mysql_answers.py:\n{}\n{}\n",
      title_, line));
  lines_.pop_front();
}

void recorded_mysql::connect(std::string_view line) { expect(fmt::format("= {}", line)); }

void recorded_mysql::log_in(std::string_view line) {
  connect(line);
  while (!lines_.empty() && (lines_.front()[0] == '<' || lines_.front()[0] == ':'))
    lines_.pop_front();
}

std::string recorded_mysql::take(char mark) {
  REQUIRE((!lines_.empty() && lines_.front()[0] == mark));
  const auto line = std::move(lines_.front());
  lines_.pop_front();
  auto result = std::string{};
  for (std::size_t i = 2; i < line.size(); i += line[i] == '\\' ? 3U : 1U)
    result += line[i] == '\\'
                ? static_cast<char>(std::stoi(line.substr(i + 1, 2), nullptr, 16))
                : line[i];
  return result;
}

std::string recorded_mysql::ask(std::string_view payload) {
  auto line = std::string{"> "};
  for (const auto x : payload)
    line += x >= ' ' && x <= '~' && x != '\\'
              ? std::string{x}
              : fmt::format("\\{:02x}", static_cast<unsigned char>(x));
  expect(line);
  return take('<');
}

std::vector<sql_row> recorded_mysql::rows(std::string_view query) {
  const auto answer = ask(fmt::format("\3{}", query));
  auto result = read_sql_rows(answer);
  REQUIRE_MESSAGE(result, answer);
  return std::move(*result);
}

} // namespace troupe::router
