#include "actors/parts/troubles.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe::parts;

TEST_CASE("troubles: a trouble stands once, with its last text, until it ends") {
  auto all = troubles{};
  all.raise({"clock_differs", "n1", "6 s ahead"});
  all.raise({"clock_differs", "n1", "7 s ahead"});
  all.raise({"clock_differs", "n2", "9 s behind"});
  all.end("clock_differs", "n2");
  all.end("clock_differs", "n3");
  CHECK(all.list() == std::vector<trouble>{{"clock_differs", "n1", "7 s ahead"}});
}

TEST_CASE("troubles: at the limit, only those that stand are still updated") {
  auto all = troubles{};
  for (std::size_t i = 0; i <= troubles::count_max; ++i)
    all.raise({"x", std::to_string(i), "first"});
  all.raise({"x", "0", "second"});
  CHECK(all.list().size() == troubles::count_max);
  CHECK(all.list().front().text == "second");
}

TEST_CASE("troubles: each board has its own") {
  auto one = board{};
  auto other = board{};
  troubles_of(one)->raise({"x", "n1", "text"});
  CHECK(troubles_of(one)->list().size() == 1);
  CHECK(troubles_of(other)->list().empty());
}
