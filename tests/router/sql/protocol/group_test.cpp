#include "router/sql/protocol/group.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/pool.hpp"
#include "router/sql/protocol/upload.hpp"

#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::chrono_literals;

constexpr auto lag_max = 5s;

server_info master(std::uint32_t id) { return {.version = "10.11", .id = id}; }

server_info slave(
  std::uint32_t id, std::optional<duration> lag = 0s, const std::string& position = {}) {
  return {
    .version = "10.11",
    .id = id,
    .is_read_only = true,
    .is_slave = true,
    .lag = lag,
    .failure = "stopped",
    .position = sql::position{position}};
}

struct three_servers {
  three_servers() {
    group.checked(0, master(1), now);
    group.checked(1, slave(2), now);
    group.checked(2, slave(3), now);
  }
  using numbers = std::vector<std::size_t>;

  time_point now{};
  replica_group group{3, lag_max};
};

TEST_CASE_FIXTURE(three_servers, "sql group: the server that accepts writes is master") {
  CHECK(group.roles() == sql::roles{1, 0, {1, 2}});
  group.failed(0, "refused", now);
  CHECK(group.roles() == sql::roles{1, std::nullopt, {1, 2}});
  group.checked(1, master(2), now);
  CHECK(group.roles() == sql::roles{2, 1, {2}});
}

TEST_CASE_FIXTURE(three_servers, "sql group: a former master that returns is not used") {
  group.failed(0, "refused", now);
  group.checked(1, master(2), now);
  group.checked(0, master(1), now);
  CHECK(group.roles() == sql::roles{2, 1, {2}});
  CHECK(group.row(0).state == server_health::second_master);
}

TEST_CASE_FIXTURE(
  three_servers, "sql group: a slave that would answer otherwise is not used") {
  auto other = slave(2);
  other.fixed_settings = "lower_case_table_names=1";
  group.checked(1, other, now);
  CHECK(group.roles().readers == numbers{2});
  CHECK(group.row(1).state == server_health::different);
  CHECK(group.row(1).remedy.find(other.fixed_settings) != std::string::npos);
}

TEST_CASE("sql group: of two masters none is chosen") {
  auto group = replica_group{2, lag_max};
  group.checked(0, slave(1), {});
  group.checked(1, slave(2), {});
  CHECK_FALSE(group.roles().master);
  auto other = replica_group{3, lag_max};
  other.checked(0, slave(3), {});
  other.checked(1, master(1), {});
  CHECK(other.roles().master == 1);
  other.failed(1, "", {});
  other.checked(2, master(2), {});
  other.failed(2, "", {});
  other.checked(1, master(1), {});
  CHECK(other.roles().master == 1);
}

TEST_CASE_FIXTURE(three_servers, "sql group: a supervisor decides who is the master") {
  const auto all = numbers{0, 1, 2};
  group.follow({.epoch = 5, .readers = {1, 2}, .members = all}, now);
  CHECK(group.roles() == sql::roles{5, std::nullopt, {1, 2}});
  group.checked(1, master(2), now); // Opened already, but not announced.
  CHECK_FALSE(group.roles().master);
  group.checked(1, slave(2), now);

  // No check has seen yet that it accepts writes.
  group.follow({.epoch = 5, .master = 1, .readers = {2}, .members = all}, now);
  CHECK(group.roles() == sql::roles{5, 1, {2}});
  group.checked(1, master(2), now);
  group.follow({.epoch = 4, .master = 0, .readers = {2}, .members = all}, now);
  CHECK(group.roles() == sql::roles{5, 1, {2}});
  CHECK(group.row(0).state == server_health::excluded);

  group.follow({.epoch = 6, .master = 1, .members = {1}, .failure = "why"}, now);
  CHECK(group.roles() == sql::roles{6, 1, {}});
  CHECK_FALSE(group.is_member(2));
  CHECK(group.failure() == "why");
}

TEST_CASE_FIXTURE(
  three_servers, "sql group: a slave that gets another master still answers reads") {
  group.follow({.epoch = 5, .readers = {1, 2}, .members = {0, 1, 2}}, now);
  auto between = slave(2, std::nullopt);
  between.is_slave = false;
  group.checked(1, between, now);
  CHECK(group.roles().readers == numbers{1, 2});
}

TEST_CASE("sql group: the master of a restored record has to pass a check") {
  auto group = replica_group{2, 5s};
  const auto restored
    = sql::decision{.epoch = 5, .master = 0, .readers = {1}, .members = {0, 1}};
  group.follow(restored, {});
  CHECK_FALSE(group.roles().master);
  group.checked(0, slave(2), {});
  group.follow(restored, {}); // A new supervisor has written its name.
  CHECK_FALSE(group.roles().master);
  group.checked(0, master(2), {});
  CHECK(group.roles().master == 0);
}

TEST_CASE_FIXTURE(three_servers, "sql group: a planned switch shows no second master") {
  group.follow({.epoch = 5, .readers = {0, 1}, .members = {0, 1, 2}}, now);
  CHECK(group.is_switching());
  CHECK(group.row(0).state == server_health::excluded);
  CHECK_FALSE(group.is_set_aside(0));
  CHECK(group.is_set_aside(2));
  group.follow({.epoch = 5, .members = {0, 1, 2}, .failure = "lost"}, now);
  CHECK_FALSE(group.is_switching());
}

TEST_CASE_FIXTURE(three_servers, "sql group: a late slave answers no reads for a while") {
  group.checked(1, slave(2, 6s), now);
  CHECK(group.roles().readers == numbers{2});
  group.checked(1, slave(2, 4s), now);
  CHECK(group.roles().readers == numbers{2});
  group.checked(1, slave(2, 2s), now);
  CHECK(group.roles().readers == numbers{1, 2});
}

TEST_CASE_FIXTURE(
  three_servers, "sql group: a slave that does not replicate becomes late") {
  group.checked(1, slave(2, std::nullopt), now + 4s);
  CHECK(group.roles().readers == numbers{1, 2});
  group.checked(1, slave(2, std::nullopt), now + 6s);
  CHECK(group.roles().readers == numbers{2});
  CHECK(group.row(1).remedy == "it does not replicate: stopped");
  group.failed(0, "", now + 6s); // Now nobody has anything newer.
  CHECK(group.roles().readers == numbers{1, 2});
}

TEST_CASE_FIXTURE(three_servers, "sql group: slaves that accept writes are not used") {
  auto info = slave(2);
  info.is_read_only = false;
  group.checked(1, info, now);
  CHECK(group.roles() == sql::roles{1, 0, {2}});
  CHECK(group.row(1).state == server_health::writable);
  group.checked(2, slave(1), now);
  CHECK(group.row(2).state == server_health::duplicate);
}

TEST_CASE_FIXTURE(three_servers, "sql group: a slave of another group is not used") {
  auto info = slave(2);
  info.sources = {9};
  group.checked(1, info, now);
  CHECK(group.row(1).state == server_health::foreign);
  group.failed(0, "refused", now);
  CHECK(group.roles().readers == numbers{2});
  info.sources = {3}; // A slave of a slave.
  group.checked(1, info, now);
  CHECK(group.roles().readers == numbers{1, 2});
}

TEST_CASE_FIXTURE(three_servers, "sql group: reads go to the least used slave that may") {
  const auto used = std::array<std::size_t, 3>{0, 5, 4};
  const auto own = sql::position{"0-1-7"};
  CHECK(group.reader_for(own, used) == 2);
  group.is_slow(2);
  CHECK(group.reader_for(own, used) == 1);
  group.is_slow(1);
  CHECK(group.reader_for(own, used) == std::nullopt);
  CHECK(group.reader_for({}, used) == 2);
  group.learned(1, sql::position{"0-1-8"});
  CHECK(group.reader_for(own, used) == 1);
  group.checked(2, slave(3), now);
  CHECK(group.reader_for(own, used) == 2);
}

TEST_CASE_FIXTURE(
  three_servers, "sql group: clients come back to a slave that was down") {
  const auto reader = [this](std::size_t first, std::size_t second) {
    return group.reader_for({}, std::array<std::size_t, 3>{0, first, second}, 1);
  };
  CHECK(reader(1, 0) == 1);
  CHECK(reader(10, 5) == 1);
  CHECK(reader(10, 4) == 2);
  group.failed(1, "", now);
  CHECK(reader(1, 0) == 2);
}

TEST_CASE("sql position: it covers what it has of each domain") {
  const auto x = sql::position{"0-1-5,7-2-9"};
  CHECK(to_string(x) == "0-1-5,7-2-9");
  CHECK(x.covers(sql::position{"0-3-5"}));
  CHECK(x.covers(sql::position{}));
  CHECK_FALSE(x.covers(sql::position{"0-1-6"}));
  CHECK_FALSE(x.covers(sql::position{"1-1-1"}));
  CHECK(sql::position{"nonsense"}.empty());
}

TEST_CASE("sql pool: a client gets a new connection while there is room") {
  using enum sql::pool::advice;
  auto pool = sql::pool{2};
  CHECK(pool.choose("a", true) == sql::pool::choice{open, 0});
  pool.add(1, "a");
  pool.idle(1, true, true);
  CHECK(pool.choose("a", true) == sql::pool::choice{open, 0});
  pool.add(2, "b");
  CHECK(pool.choose("a", true) == sql::pool::choice{use, 1});
  CHECK(pool.choose("a", false) == sql::pool::choice{replace, 1});
  CHECK(pool.choose("b", true) == sql::pool::choice{replace, 1});
  CHECK_FALSE(pool.is_full());
  pool.busy(1);
  CHECK(pool.choose("a", true) == sql::pool::choice{wait, 0});
  CHECK(pool.is_full());
  pool.remove(2);
  CHECK_FALSE(pool.is_full());
  CHECK(pool.choose("a", true) == sql::pool::choice{open, 0});
}

TEST_CASE("sql pool: an idle connection counts once, until it is removed") {
  auto pool = sql::pool{1};
  pool.add(1, "a");
  pool.idle(1, true, true);
  pool.idle(1, false, true);
  pool.remove(1);
  pool.add(2, "a");
  CHECK(pool.is_full());
}

TEST_CASE("sql pool: connections without a client are used first") {
  auto pool = sql::pool{9};
  for (const auto x : {1U, 2U, 3U})
    pool.add(x, "a");
  pool.idle(1, true, true);
  pool.idle(2, false, true);
  CHECK(pool.used() == 2);
  CHECK(pool.choose("a", true) == sql::pool::choice{sql::pool::advice::use, 2});
  pool.busy(2);
  CHECK(pool.used() == 3);
  pool.remove(2);
  CHECK(pool.used() == 2);
}

TEST_CASE("sql upload: it ends with a short or an empty packet") {
  const auto command = sql_packet(0, std::string(sql_payload_max + 5, 'a'));
  auto upload = sql::upload{};
  auto out = std::string{};
  upload.begin(sql::upload::ending::short_packet, 0);
  auto taken = std::size_t{0};
  for (const auto rest = command + "next"; !upload.ended();)
    taken += upload.take(std::string_view{rest}.substr(taken, 100'003), out);
  CHECK(taken == command.size());
  CHECK(upload.last_number() == 1);
  const auto file = sql_packet(2, "abc") + sql_packet(3, "");
  upload.begin(sql::upload::ending::empty_packet, 7);
  out.clear();
  CHECK(upload.take(file + "next", out) == file.size());
  CHECK(out[3] == 7);
  CHECK(upload.ended());
}

} // namespace
} // namespace troupe::router
