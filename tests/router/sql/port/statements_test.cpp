#include "router/sql/port/statements.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::string_literals;

/// The statement 1, whose only parameter has long data.
struct with_long_data {
  with_long_data() {
    statement.text = "DO ?";
    all.keep_long_data(x, data, data.size());
  }

  std::string execute(const sql::syntax& syntax = {}) {
    const auto result
      = all.bind(x, statement, "\x17\1\0\0\0\0\1\0\0\0\0\1\xfe\0"s, syntax);
    const auto* why = std::get_if<sql_error>(&result);
    return why != nullptr ? why->text : std::get<1>(result).at(0);
  }

  std::string data = "\x18\1\0\0\0\0\0xyz"s;
  sql::prepared statement;
  prepared_statements all;
  prepared_statements::entry& x = all.add(1, {"g1", "shop", {1}});
};

TEST_CASE_FIXTURE(
  with_long_data, "sql prepared statements: an execution uses up the long data") {
  all.keep_long_data(x, data, data.size());
  CHECK(all.held_bytes() == 6);
  CHECK(execute().find("'xyzxyz'") != std::string::npos);
  CHECK(all.held_bytes() == 0);
}

TEST_CASE_FIXTURE(
  with_long_data, "sql prepared statements: closing frees the long data") {
  all.close(1);
  CHECK(all.find(1) == nullptr);
  CHECK(all.held_bytes() == 0);
}

TEST_CASE_FIXTURE(
  with_long_data, "sql prepared statements: too much data fails one execution") {
  all.keep_long_data(x, data, std::size_t{15} << 20);
  CHECK(execute() == too_many_values().text);
  all.keep_long_data(x, data, data.size());
  CHECK(execute().find("'xyz'") != std::string::npos);
}

TEST_CASE_FIXTURE(with_long_data, "sql prepared statements: other quoting is refused") {
  CHECK(execute({.has_escapes = false}).ends_with("Prepare it again"));
}

TEST_CASE("sql prepared statements: the rows of a bulk become one write") {
  auto row = sql::plan{
    .what = sql::plan::kind::one, .pieces = {{"shop__00", "a"}}, .writes = true};
  auto x = bulk_write{};
  CHECK(!x.add(row, std::nullopt));
  row.id_count = 1;
  CHECK(!x.add(row, 7));
  CHECK(!x.add(row, 8));
  CHECK(x.plan.what == sql::plan::kind::write);
  CHECK(x.plan.pieces.size() == 3);
  CHECK(x.first_id == 7);
  row.writes = false;
  CHECK(x.add(row, 9));
}

} // namespace
} // namespace troupe::router
