#include "apps/lab/check/ledger.hpp"

#include <doctest/doctest.h>

namespace troupe::lab {

namespace {

std::string verdict_on_ledger(std::string_view value) {
  const auto entries = std::vector<ledger_entry>{
    {.text = "<1>", .fate = write_fate::done, .length = 3},
    {.text = "<2>", .fate = write_fate::unknown},
    {.text = "<3>", .fate = write_fate::refused}};
  return fault_in_ledger(entries, value).value_or("valid");
}

} // namespace

TEST_CASE("ledger: a write in doubt may be there or not") {
  CHECK(verdict_on_ledger("<1>") == "valid");
  CHECK(verdict_on_ledger("<1><2>") == "valid");
}

TEST_CASE("ledger: each write must agree with its answer") {
  CHECK(verdict_on_ledger("") == "<1> was acknowledged, and is lost");
  CHECK(verdict_on_ledger("<1><2><2>") == "<2> is executed twice");
  CHECK(verdict_on_ledger("<1><3>") == "<3> was refused, and is executed");
  CHECK(verdict_on_ledger("<2><1>") == "<1> ends at 6, but its reply was 3");
  CHECK(verdict_on_ledger("<1><4>") == "nobody has written a part of the value");
}

} // namespace troupe::lab
