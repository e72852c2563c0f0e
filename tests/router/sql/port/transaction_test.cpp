#include "router/sql/port/transaction.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using texts = std::vector<std::string>;

using access_kind = sql_access::kind;
using accesses = std::vector<sql_access>;

sql_access in_group(std::string_view group, access_kind what) {
  return {what, "shop", group};
}

sql_transaction transaction_after(const accesses& all) {
  auto result = sql_transaction{};
  for (const auto& x : all) {
    result.note(x);
    result.join(std::string{x.group}, 1, nullptr, {});
  }
  return result;
}

std::string commit_order(const accesses& all) {
  const auto commit = transaction_after(all).commit();
  auto result = std::string{};
  for (const auto& x : commit.steps())
    if (x.text.starts_with("COMMIT"))
      result += x.group;
  return result;
}

const auto write_a = in_group("a", access_kind::write);
const auto write_b = in_group("b", access_kind::write);
const auto lock_a = in_group("a", access_kind::lock);
const auto lock_b = in_group("b", access_kind::lock);
const auto global_write
  = accesses{in_group("a", access_kind::original), in_group("b", access_kind::copy)};

TEST_CASE("sql transaction: a group that joins late gets all that the others have") {
  auto x = sql_transaction{};
  CHECK(!x.set_next("SET TRANSACTION READ ONLY"));
  x.begin("START TRANSACTION", true);
  for (const auto* name : {"a", "b", "c", "a", "d", "e"})
    CHECK(!x.save(name));
  x.release("e");
  x.roll_back_to("a");
  x.roll_back_to("unknown");
  CHECK(
    x.joining(false)
    == texts{
      "SET TRANSACTION READ ONLY", "START TRANSACTION", "SAVEPOINT `b`", "SAVEPOINT `c`",
      "SAVEPOINT `a`"});
  x.end();
  CHECK(x.joining(false).empty());
  CHECK(x.joining(true) == texts{"BEGIN"});
}

TEST_CASE("sql transaction: a chain keeps the kind, and forgets the rest") {
  auto x = sql_transaction{};
  x.begin("START TRANSACTION READ ONLY", true);
  CHECK(!x.save("a"));
  x.end(true);
  CHECK(x.is_read_only());
  CHECK(x.joining(false) == texts{"START TRANSACTION READ ONLY"});
}

TEST_CASE("sql transaction: it may write in one group, and lock in all") {
  auto x = transaction_after({write_a, lock_b});
  CHECK(!x.check(accesses{{access_kind::write, "shop__02", "a"}}));
  CHECK(!x.check(accesses{lock_b}));
  CHECK(x.check(accesses{write_b}));
  x.end();
  CHECK(!x.check(accesses{write_b}));
  CHECK(x.check(accesses{write_a, write_b}));
}

TEST_CASE("sql transaction: a global write allows writes and locks only at home") {
  CHECK(!transaction_after({lock_a, write_a}).check(global_write));
  for (const auto& x : {lock_b, write_b}) {
    CHECK(transaction_after({x}).check(global_write));
    CHECK(transaction_after(global_write).check(accesses{x}));
  }
}

TEST_CASE("sql transaction: a group commits after those that its locks may protect") {
  CHECK(commit_order({in_group("a", access_kind::read), write_b}) == "ba");
  CHECK(commit_order({write_b, lock_a}) == "ba");
  CHECK(commit_order({write_b, in_group("a", access_kind::call)}) == "ba");
  CHECK(commit_order({write_a, write_b}) == "ba");
  CHECK(commit_order({write_b, write_a}) == "ab");
  CHECK(commit_order({write_b, lock_a, write_a}) == "ba");
  CHECK(commit_order({write_b, write_a, in_group("b", access_kind::read)}) == "ba");
  CHECK(commit_order({write_b, global_write[0], global_write[1]}) == "ba");
}

TEST_CASE("sql transaction: with several, two written groups cannot guard each other") {
  const auto read_a = sql_access{access_kind::read, "shop__00", "a"};
  const auto read_b = sql_access{access_kind::read, "shop__01", "b"};
  const auto x = transaction_after({lock_b, lock_a, read_b, write_a, write_b});
  CHECK(x.check(accesses{read_a}, true));
  CHECK(!x.check(accesses{in_group("a", access_kind::read)}, true));
  CHECK(transaction_after({lock_b, read_a}).check(global_write, true));
  CHECK(!transaction_after({lock_b, lock_a}).check(global_write, true));
  CHECK(
    commit_order(
      {lock_b, lock_a, read_b, in_group("a", access_kind::read), write_a, write_b})
    == "ba");
}

TEST_CASE(
  "sql transaction: a group that was read under a lock commits first at each level") {
  for (const auto what : {access_kind::read, access_kind::serializable_read}) {
    CAPTURE(static_cast<int>(what));
    const auto read_a = in_group("a", what);
    const auto read_b = in_group("b", what);
    CHECK(commit_order({write_a, read_b, write_b}) == "ba");
    CHECK(commit_order({write_b, read_a, write_a}) == "ab");
    CHECK(commit_order({read_b, read_a, write_a, read_b, write_b}) == "ba");
    CHECK(commit_order({read_a, lock_b, read_a, write_a, write_b}) == "ab");
  }
}

TEST_CASE("sql transaction: with SERIALIZABLE, plain reads are locks, too") {
  const auto read_a = sql_access{access_kind::serializable_read, "shop__00", "a"};
  const auto read_b = sql_access{access_kind::serializable_read, "shop__01", "b"};
  CHECK(commit_order({read_b, write_a, write_b}) == "ab");
  CHECK(commit_order({read_a, read_b, write_b, write_a}) == "ba");
  CHECK(commit_order({read_a, write_b, read_b, write_a}) == "ba");
  const auto reread_a = in_group("a", access_kind::serializable_read);
  CHECK(commit_order({lock_a, write_b, reread_a, write_a}) == "ba");
  CHECK(transaction_after({read_b}).check(global_write));
  CHECK(transaction_after(global_write).check(accesses{read_b}));
  const auto x = transaction_after({lock_b, lock_a, read_b, write_a, write_b});
  CHECK(!x.check(accesses{read_a}, true));
}

TEST_CASE("sql transaction: it has ended in a group that has none, or another one") {
  auto x = transaction_after({write_a});
  x.join("a", 2, nullptr, {});
  CHECK(!x.has_ended_in("a", 1));
  CHECK(x.has_ended_in("a", 0));
  CHECK(x.has_ended_in("a", 2));
  CHECK(!x.has_ended_in("b", 0));
  CHECK(!x.is_beyond("a"));
  CHECK(x.is_beyond("b"));
}

TEST_CASE("sql transaction: it keeps the isolation level of its beginning") {
  auto x = sql_transaction{};
  auto settings = sql::settings{};
  CHECK(!x.locks_gaps(settings));
  settings.set("tx_isolation", "READ-COMMITTED");
  x.join("a", 1, nullptr, settings);
  settings.set("tx_isolation", "REPEATABLE-READ");
  x.end(true);
  CHECK(!x.locks_gaps(settings));
  x.end();
  CHECK(x.locks_gaps(settings));
  CHECK(!x.set_next("SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED"));
  CHECK(!x.locks_gaps(settings));
}

} // namespace
} // namespace troupe::router
