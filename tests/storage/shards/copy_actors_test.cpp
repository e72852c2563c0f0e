/// A shard of three nodes, one of which has missed more than the logs of the others still have.
#include "tests/storage/shards/shard_fixture.hpp"
#include "tests/support/crashes.hpp"

#include <chrono>
#include <optional>
#include <string>

#include <fmt/format.h>

namespace troupe::storage::test {

namespace {

node_log_config short_log() {
  auto result = small_log;
  result.keep_bytes = 50'000;
  return result;
}

struct late_slave_fixture : shard_fixture {
  std::uint64_t master = elect();
  std::uint64_t slave = master % 3 + 1;
  std::uint64_t written = 0;

  late_slave_fixture() : shard_fixture{3, short_log()} {
    write(5);
    system.advance(1s);
    kill(slave);
    for (auto i = 0; i < 4; ++i) {
      write(20);
      system.advance(31s); // The stores are flushed, and the logs can be shortened.
    }
    write(3);
  }

  void write(int count) {
    for (auto i = 0; i < count; ++i) {
      ++written;
      const auto value = std::to_string(written) + std::string(5'000, 'x');
      const auto key = "k" + std::to_string(written % 30);
      const auto answer
        = answer_to(master, write_of(written, fmt::format("put {} {}", key, value)));
      REQUIRE(answer.status == answer_status::ok);
    }
  }

  bool has_caught_up() {
    const auto now = status(slave);
    REQUIRE(!now.quarantined);
    return now.applied == status(master).end
           && nodes.at(slave).rows->digest() == nodes.at(master).rows->digest();
  }

  /// Lets time pass until the slave has everything.
  void catch_up() {
    for (auto i = 0; i < 600 && !has_caught_up(); ++i)
      system.advance(100ms);
    REQUIRE(has_caught_up());
  }
};

} // namespace

TEST_CASE_FIXTURE(late_slave_fixture, "copies: a slave that is too late gets a copy") {
  start(slave);
  catch_up();
  auto& late = nodes.at(slave);
  CHECK(late.rows_number == store_number{2});
  write(3);
  system.advance(1s);
  CHECK(has_caught_up());
  // Nothing is left of the transfer.
  system.advance(5s);
  const auto directory = replica_directory("node", replica_number(slave));
  CHECK(late.disk.list(directory)->size() == 3); // IDENT, lost+found, db-2
  const auto source = replica_directory("node", replica_number(master));
  CHECK(nodes.at(master).disk.list(source)->size() == 2);
}

TEST_CASE_FIXTURE(
  late_slave_fixture, "copies: a slave that was copied starts again with its copy") {
  start(slave);
  catch_up();
  kill(slave);
  write(3);
  start(slave);
  CHECK(!status(slave).quarantined);
  catch_up();
  CHECK(nodes.at(slave).rows_number == store_number{2});
}

TEST_CASE_FIXTURE(late_slave_fixture, "copies: a slave may end at any moment of a copy") {
  for (auto life = 1; life <= 40; ++life) {
    start(slave);
    system.advance(life * 37ms);
    if (has_caught_up())
      break;
    kill(slave);
    if (life % 3 == 0)
      troupe::test::drop_unsynced(nodes.at(slave).disk);
  }
  if (!nodes.at(slave).replica)
    start(slave);
  catch_up();
}

TEST_CASE_FIXTURE(late_slave_fixture, "copies: a slave tells how far its copy is") {
  start(slave);
  auto seen = std::optional<copy_progress>{};
  for (auto i = 0; i < 20'000 && !has_caught_up(); ++i) {
    if (const auto now = status(slave).resync)
      seen = now;
    system.advance(1ms);
  }
  REQUIRE(seen);
  CHECK(seen->done_bytes <= seen->total_bytes);
  CHECK(!status(slave).resync);
}

TEST_CASE_FIXTURE(
  late_slave_fixture, "copies: a copy from a master that dies is asked of the next one") {
  start(slave);
  system.advance(100ms);
  const auto third = 6 - master - slave;
  kill(master);
  system.advance(40s); // The transfer gives up.
  master = elect();
  CHECK((master == third || master == slave));
  catch_up();
}

} // namespace troupe::storage::test
