#include "actors/base/text.hpp"
#include "router/sql/keeper/definitions.hpp"
#include "router/sql/keeper/work.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

constexpr auto copy_deadline = duration{10min};
constexpr auto page_bytes = std::uint64_t{4} << 20;

// Ends the locks of a keeper that is frozen or cut off.
constexpr auto idle_limit = "SET SESSION wait_timeout = 60";

/// Throws if the connection has ended, and with it its locks. Otherwise it prolongs them.
void confirm_locks(server_link& home) { home.run("SELECT 1"); }

/// Expressions for the stored columns of a table.
struct row_form {
  std::vector<std::string> names;
  std::vector<std::string> bytes; // From which a server restores the same value.
  std::vector<bool> is_json;
};

row_form
form_of_rows(server_link& home, const std::string& schema, const std::string& table) {
  auto result = row_form{};
  for (
    const auto& x : home.run(fmt::format(
      "SELECT COLUMN_NAME, DATA_TYPE FROM information_schema.COLUMNS WHERE "
      "TABLE_SCHEMA = {} AND TABLE_NAME = {} AND EXTRA NOT LIKE '% GENERATED%' ORDER BY "
      "ORDINAL_POSITION",
      quoted_text(schema), quoted_text(table)))) {
    result.names.push_back(quoted_name(x.at(0)));
    // The text of a FLOAT has only six digits.
    result.bytes.push_back(fmt::format(
      "CAST({}{} AS BINARY)", result.names.back(), x.at(1) == "float" ? " + 0e0" : ""));
    result.is_json.push_back(x[1] == "json");
  }
  return result;
}

/// The number of rows and a sum of their hashes, in any order of the rows.
std::vector<std::string> checksum_of_rows(
  server_link& link, const row_form& form, const std::string& table, bool locks) {
  return link
    .run(
      fmt::format(
        "SELECT COUNT(*), SUM(CAST(CONV(LEFT(SHA2(CONCAT_WS(',', IFNULL(SHA2({}, 256), '')), "
        "256), 15), "
        "16, 10) AS UNSIGNED)) FROM {}{}",
        fmt::join(form.bytes, ", 256), ''), IFNULL(SHA2("), table,
        locks ? " LOCK IN SHARE MODE" : ""),
      copy_deadline)
    .at(0);
}

std::string text_of_rows(const row_form& form, const std::vector<sql_values>& rows) {
  return join(rows, ", ", [&form](const sql_values& row) {
    auto values = std::vector<std::string>(row.size(), "NULL");
    for (auto i = std::size_t{0}; i < row.size(); ++i)
      if (row[i] && form.is_json.at(i))
        values[i] = fmt::format("CONVERT(UNHEX('{}') USING utf8mb4)", *row[i]);
      else if (row[i])
        values[i] = fmt::format("UNHEX('{}')", *row[i]);
    return "(" + join(values, ", ") + ")";
  });
}

/// @pre `home` has locked `from`, so each page has the same order.
void replace_rows(
  server_link& home, const std::string& from, server_link& target, const std::string& to,
  const row_form& form) {
  const auto widest = count_in(home.value(
    fmt::format(
      "SELECT MAX(IFNULL(LENGTH({}), 0)) FROM {}",
      fmt::join(form.bytes, "), 0) + IFNULL(LENGTH("), from),
    copy_deadline));
  const auto page
    = std::max(page_bytes / (2 * widest + 40 * form.names.size()), std::uint64_t{1});
  // Rows that refer to the table must stay.
  target.run("SET SESSION foreign_key_checks = 0, sql_mode = "
             "'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'");
  target.run(idle_limit);
  target.run("START TRANSACTION");
  target.run("DELETE FROM " + to, copy_deadline);
  for (auto offset = std::uint64_t{0};; offset += page) {
    const auto found = home.execute(
      fmt::format(
        "SELECT HEX({}) FROM {} LIMIT {} OFFSET {} LOCK IN SHARE MODE",
        fmt::join(form.bytes, "), HEX("), from, page, offset),
      copy_deadline);
    if (found.failure)
      fail_task(ec::wrong_state, found.failure->text);
    if (!found.rows.empty())
      target.run(
        fmt::format(
          "INSERT INTO {} ({}) VALUES {}", to, fmt::join(form.names, ", "),
          text_of_rows(form, found.rows)),
        copy_deadline);
    if (found.rows.size() < page)
      break;
  }
  confirm_locks(home);
  target.run("COMMIT");
  target.run("SET SESSION wait_timeout = DEFAULT");
}

} // namespace

std::vector<std::string>
compare_copies(sql::world& world, const spread& x, const std::string& table, bool mends) {
  const auto home = world.connect(x.home);
  const auto form = form_of_rows(*home, x.name, table);
  if (form.names.empty())
    return {};
  const auto original = qualified(x.name, table);
  auto links = sql::links{world};
  if (mends) {
    // Two names, because a group can have the home schema and slots.
    home->take_over("source/" + x.name);
    for (const auto& each : x.by_group(x.slots()))
      links.to(each.first).take_over("copies/" + x.name);
  }
  const auto differing = [&](bool locks) {
    const auto wanted = checksum_of_rows(*home, form, original, locks);
    auto result = x.slots();
    std::erase_if(result, [&](const std::string& slot) {
      if (locks)
        confirm_locks(*home);
      return wanted
             == checksum_of_rows(
               links.to(x.group_of(slot)), form, qualified(slot, table), locks);
    });
    return result;
  };
  if (differing(false).empty())
    return {};
  // A writer that is in progress has locks at home until all its commits have ended. The
  // isolation level makes the lock cover the gaps between the rows too.
  home->run("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ");
  home->run("SET SESSION innodb_lock_wait_timeout = 5");
  for (const auto& each : x.by_group(x.slots()))
    links.to(each.first).run("SET SESSION innodb_lock_wait_timeout = 5");
  home->run(idle_limit);
  home->run("START TRANSACTION");
  auto result = differing(true);
  if (mends)
    for (const auto& slot : result)
      replace_rows(
        *home, original, links.to(x.group_of(slot)), qualified(slot, table), form);
  home->run("COMMIT");
  return result;
}

} // namespace troupe::sql
