#include "router/sql/supervisor/posix_server.hpp"
#include "tests/support/temporary_directory.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::sql {

namespace {

std::string failure_of_start_in(const std::string& data) {
  return sentence_of(await_server(
    {.socket = data + "/socket", .data = data, .pid_file = data + "/pid"}, duration{0}));
}

TEST_CASE("sql server: a failed start names a missing data directory, or else the log") {
  const auto folder = test::temporary_directory{};
  const auto gone = folder.path() + "/gone";
  CHECK(failure_of_start_in(gone).contains(gone + " does not exist"));
  CHECK(failure_of_start_in(folder.path()).contains("its error log"));
}

} // namespace

} // namespace troupe::sql
