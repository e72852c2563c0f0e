#include "storage/replica/pending_requests.hpp"

#include <doctest/doctest.h>

namespace troupe::storage {

namespace {

request_id request_on(std::uint64_t connection, std::uint64_t number) {
  return {{node_id{uuid{0, 7}}, incarnation{1}, connection}, number};
}

} // namespace

TEST_CASE("pending_requests: a request is found until the store has it, in any order") {
  auto x = pending_requests{};
  x.add(request_on(1, 5), slot{1}, lsn{10});
  x.add(request_on(1, 3), slot{1}, lsn{11});
  x.add(request_on(2, 4), slot{1}, lsn{12});
  CHECK(x.find(request_on(1, 5)) == lsn{10});
  for (const auto other : {2U, 4U, 6U})
    CHECK(x.find(request_on(1, other)) == lsn{0});
  x.stored(lsn{10});
  CHECK(x.find(request_on(1, 5)) == lsn{0});
  CHECK(x.find(request_on(1, 3)) == lsn{11});
  CHECK(x.find(request_on(2, 4)) == lsn{12});
}

TEST_CASE("pending_requests: clients whose requests are stored take no room") {
  auto x = pending_requests{};
  for (std::uint64_t i = 1; i <= 5'000; ++i)
    x.add(request_on(i, 1), slot{1}, lsn{i});
  x.stored(lsn{4'999});
  CHECK(x.client_count() == 1);
  CHECK(x.find(request_on(5'000, 1)) == lsn{5'000});
}

} // namespace troupe::storage
