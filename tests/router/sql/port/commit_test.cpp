#include "router/sql/port/transaction.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

const auto rolled_back = sql_error{1213, "40001", "lost"};
const auto unknown_outcome = sql_error{1105, "08007", "silent"};

/// The groups that are asked if one step fails, and the SQLSTATE for the client.
std::string course_of(commit_steps x, std::size_t failing, const sql_error& why) {
  auto result = std::string{};
  for (std::size_t i = 0; i < x.steps().size(); ++i) {
    result += x.steps()[i].group + (x.steps()[i].text.starts_with("COMMIT") ? " " : "? ");
    if (const auto end = x.take(i, i == failing ? std::optional{why} : std::nullopt))
      return result + end->state;
  }
  const auto partial = x.partial_failure();
  return result + (partial ? "partly " + partial->state : "ok");
}

TEST_CASE("sql commit: a reader counts only until the writer has committed") {
  const auto x = commit_steps{{"w"}, {"r"}};
  CHECK(course_of(x, 0, unknown_outcome) == "r? 40001");
  CHECK(course_of(x, 1, rolled_back) == "r? w 40001");
  CHECK(course_of(x, 1, unknown_outcome) == "r? w 08007");
  CHECK(course_of(x, 2, rolled_back) == "r? w r ok");
}

TEST_CASE("sql commit: a group that has called a function proves its locks, too") {
  const auto x = commit_steps{{"w"}, {}, {"c"}};
  CHECK(course_of(x, 0, unknown_outcome) == "c? 40001");
  CHECK(course_of(x, 2, rolled_back) == "c? w c partly 08007");
}

TEST_CASE("sql commit: once a writer may have committed, all others do") {
  const auto x = commit_steps{{"a", "b", "c"}, {}};
  CHECK(course_of(x, 0, rolled_back) == "a 40001");
  CHECK(course_of(x, 0, unknown_outcome) == "a b c partly 08007");
  CHECK(course_of(x, 1, rolled_back) == "a b c partly 08007");
}

} // namespace
} // namespace troupe::router
