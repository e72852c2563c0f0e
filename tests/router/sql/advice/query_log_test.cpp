#include "router/sql/advice/query_log.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::string_view_literals;
using lines = std::vector<std::string>;

// More than the reader looks at before it reads in parts.
const auto long_comment = "#" + std::string(300'000, ' ');

/// "line connection kind text" of each entry, or the error. `head` is read at once.
lines entries_of(
  std::string_view text, std::size_t step = 1 << 20, std::string_view head = {}) {
  constexpr auto kinds
    = std::array{"connect", "use", "quit", "query", "prepare", "execute"};
  auto result = lines{};
  auto reader = log_reader{[&](const log_entry& x) {
    const auto from = std::min(x.text.find_first_not_of("# \n"), x.text.size());
    result.push_back(fmt::format(
      "{} {} {} {}", x.line, x.connection, kinds.at(static_cast<std::size_t>(x.what)),
      x.is_whole ? x.text.substr(from) : fmt::format("cut at {}", x.text.size())));
  }};
  auto why = reader.read(head);
  for (std::size_t at = 0; at < text.size() && !why; at += step)
    why = reader.read(text.substr(at, step));
  if (!why)
    why = reader.finish();
  return why ? lines{sentence_of(why)} : result;
}

constexpr auto general
  = "rest of a statement\n"
    "261228  7:55:12\t     8 Connect\tann@localhost on shop using TCP/IP\n"
    "\t\t     9 Connect\tann@localhost on  using Socket\n"
    "\t\t     9 Init DB\tmy shop\n"
    "2026-12-28T07:55:13.765763+01:00\t1234567 Query\tselect 1,\n"
    "\t\t2 FROM\n"
    "\n"
    "t\n"
    "mariadbd, Version: 10.11.19-MariaDB (Debian 12). started with:\n"
    "Tcp port: 3306  Unix socket: /run/mysqld/mysqld.sock\n"
    "Time\t\t    Id Command\tArgument\n"
    "\t\t     8 Prepare\tdo ?\n"
    "\t\t     8 Execute\tdo 1\n"
    "\t\t     8 Close stmt\t\n"
    "\t\t     8 Change user\tbob@localhost on blog using TCP/IP\n"
    "\t\t     8 Quit\n"
    "\t\t     9 Query\tdo 2"sv;

const auto general_entries
  = lines{"2 8 connect shop",  "3 9 connect ",
          "4 9 use my shop",   "5 1234567 query select 1,\n\t\t2 FROM\n\nt",
          "12 8 prepare do ?", "13 8 execute do 1",
          "15 8 connect blog", "16 8 quit ",
          "17 9 query do 2"};

TEST_CASE("sql log: a general log, also with a byte order mark and CRLF") {
  CHECK(entries_of(general) == general_entries);
  auto windows = std::string{"\xef\xbb\xbf"};
  for (const auto x : general)
    windows += x == '\n' ? "\r\n" : std::string(1, x);
  CHECK(entries_of(windows) == general_entries);
  const auto padded = long_comment + std::string{general.substr(0, 90)};
  for (const auto step : {1U, 7U})
    CHECK(entries_of(general.substr(90), step, padded) == general_entries);
}

TEST_CASE("sql log: a slow log names the database only when it changes") {
  CHECK(
    entries_of("# Time: 2026-12-28T07:55:13.765882Z\n"
               "# User@Host: a[a] @ localhost []  Id:     9\n"
               "use shop;\n"
               "SET timestamp=1;\n"
               "select\n# a comment\n1;\n"
               "# User@Host: a[a] @ localhost []  Id:    10\n"
               "SET last_insert_id=4,timestamp=1;\n"
               "use blog;\n"
               "# User@Host: a[a] @ localhost []  Id:    10\n"
               "SET timestamp=1;\n"
               "# administrator command: Quit;\n"
               "# User@Host: a[a] @ localhost []\n"
               "# Thread_id: 11  Schema:   QC_hit: No\n"
               "SET timestamp=1;\n"
               "do 1;\n")
    == lines{
      "5 9 use shop", "5 9 query select\n# a comment\n1;", "10 10 use shop",
      "10 10 query use blog;", "13 10 quit ", "17 11 use ", "17 11 query do 1;"});
}

TEST_CASE("sql log: a script is split as the client splits it") {
  constexpr auto script = "\nselect ';', \";\\\";\", `;\\`; do 1--1;;\n"
                          "do /*/ ; */ 2 -- it's ;\n"
                          "# ;\n"
                          ";\n"
                          "DELIMITER $$\n"
                          "begin do 3; end$$\n"
                          "delimiter ;\r\n"
                          "select delimiter from t; -- the end\n"
                          "do 4"sv;
  const auto wanted
    = lines{R"(2 0 query select ';', ";\";", `;\`)",    "2 0 query do 1--1",
            "3 0 query do /*/ ; */ 2 -- it's ;\n# ;\n", "7 0 query begin do 3; end",
            "9 0 query select delimiter from t",        "10 0 query -- the end\ndo 4"};
  CHECK(entries_of(script) == wanted);
  CHECK(entries_of(script, 1, long_comment) == wanted);
}

TEST_CASE("sql log: a statement beyond the limit is cut, and the next one is read") {
  const auto values = std::string(logged_bytes_max, '1');
  CHECK(
    entries_of("do '" + values + ";';\ndo 2")
    == lines{"1 0 query cut at 16777216", "2 0 query do 2"});
  CHECK(
    entries_of("\t\t 1 Query\tdo\n" + values + "\n\t\t 1 Quit\t\n")
    == lines{"1 1 query cut at 16777216", "3 1 quit "});
}

TEST_CASE("sql log: another kind of file is named") {
  const auto says = [](std::string_view file, std::string_view cause) {
    return entries_of(file).at(0).find(cause) != std::string::npos;
  };
  CHECK(says(
    "\xff\xfe"
    "d\0o\0"sv,
    "UTF-16"));
  CHECK(says("\0d\0o"sv, "UTF-16"));
  CHECK(says("\x28\xb5\x2f\xfd", "zstd"));
  CHECK(says("PK\3\4", "zip"));
  CHECK(says(
    "\xfe"
    "bin\0"sv,
    "binary log"));
  CHECK(says("-- a\rdo 1;\r", "CR only"));
  CHECK(says(R"("2026-12-28 07:55:13","ann",9,1,"Query","do 1")", "log_output=FILE"));
  CHECK(says("261228  7:55:12     8 Query do 1\n", "tabs"));
}

} // namespace
} // namespace troupe::router
