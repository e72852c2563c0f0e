#include "actors/base/backoff.hpp"

#include <doctest/doctest.h>

namespace troupe {

TEST_CASE("backoff: pauses double up to the limit, until a reset") {
  auto pauses = backoff{duration{2}, duration{7}};
  for (const auto x : {2, 4, 7, 7})
    CHECK(pauses.next().count() == x);
  pauses.reset();
  CHECK(pauses.next().count() == 2);
}

} // namespace troupe
