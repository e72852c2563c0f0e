#include "actors/parts/alerts.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe::parts;

TEST_CASE("troubles: a trouble stands once, with its last text, until it ends") {
  auto all = alerts{};
  all.raise({"clock_differs", "n1", "6 s ahead"});
  all.raise({"clock_differs", "n1", "7 s ahead"});
  all.raise({"clock_differs", "n2", "9 s behind"});
  all.end("clock_differs", "n2");
  all.end("clock_differs", "n3");
  CHECK(all.list() == std::vector<alert>{{"clock_differs", "n1", "7 s ahead"}});
}

TEST_CASE("troubles: at the limit, only those that stand are still updated") {
  auto all = alerts{};
  for (std::size_t i = 0; i <= alerts::count_max; ++i)
    all.raise({"x", std::to_string(i), "first"});
  all.raise({"x", "0", "second"});
  CHECK(all.list().size() == alerts::count_max);
  CHECK(all.list().front().text == "second");
}

TEST_CASE("troubles: each board has its own") {
  auto one = locator{};
  auto other = locator{};
  alerts_of(one)->raise({"x", "n1", "text"});
  CHECK(alerts_of(one)->list().size() == 1);
  CHECK(alerts_of(other)->list().empty());
}
