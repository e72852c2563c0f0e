#include "router/sql/port/transaction.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using texts = std::vector<std::string>;

const auto first_slot = sql_write_target{"shop__00", "g1", true};
const auto second_slot = sql_write_target{"shop__02", "g1", true};

void save(sql_transaction& x, const std::string& name) {
  CHECK(!x.save(name, "SAVEPOINT " + name));
}

TEST_CASE("sql transaction: a group that joins late gets all that the others have") {
  auto x = sql_transaction{};
  CHECK(!x.set_next("SET TRANSACTION READ ONLY"));
  x.begin("START TRANSACTION", true);
  for (const auto* name : {"a", "b", "c", "a", "d", "e"})
    save(x, name);
  x.release("e");
  x.roll_back_to("a");
  x.roll_back_to("unknown");
  CHECK(
    x.joining(false)
    == texts{
      "SET TRANSACTION READ ONLY", "START TRANSACTION", "SAVEPOINT b", "SAVEPOINT c",
      "SAVEPOINT a"});
  x.end();
  CHECK(x.joining(false).empty());
  CHECK(x.joining(true) == texts{"BEGIN"});
}

TEST_CASE("sql transaction: a chain keeps the kind, and forgets the rest") {
  auto x = sql_transaction{};
  x.begin("START TRANSACTION READ ONLY", true);
  save(x, "a");
  x.end(true);
  CHECK(x.is_read_only());
  CHECK(x.joining(false) == texts{"START TRANSACTION READ ONLY"});
}

TEST_CASE("sql transaction: a second slot is refused even in the same group") {
  auto x = sql_transaction{};
  CHECK(!x.write({first_slot}, false));
  CHECK(!x.write({first_slot}, false));
  CHECK(x.write({second_slot}, false));
  CHECK(x.write({{"shop", "g1"}}, false));
  CHECK(!x.write({second_slot}, true));
}

TEST_CASE("sql transaction: a refused statement counts for nothing") {
  auto x = sql_transaction{};
  CHECK(x.write({first_slot, second_slot}, false));
  CHECK(!x.write({second_slot}, false));
}

TEST_CASE("sql transaction: ordinary databases of one group can be written together") {
  auto x = sql_transaction{};
  CHECK(!x.write({{"a", "g1"}, {"b", "g1"}}, false));
  CHECK(x.write({{"c", "g2"}}, false));
  x.end();
  CHECK(!x.write({{"c", "g2"}}, false));
}

} // namespace
} // namespace troupe::router
