#include "actors/sim/disk.hpp"
#include "storage/log/replica_files.hpp"
#include "storage/model/block.hpp"
#include "storage/model/storage.pb.h"
#include "storage/store/directory.hpp"
#include "tests/storage/model/records.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;

namespace {

constexpr auto tiny_log = node_log_config{.segment_bytes = 4096, .frame_bytes = 1024};
const auto this_node = node_id{uuid{0, 1}};
const auto who = identity{cluster_id{uuid{7, 7}}, shard_id{3}, replica_id{1}};
const auto directory = std::string{"node/shard-3-1"};

founding some_founding() {
  auto result = founding{};
  result.config.members = {{replica_id{1}, this_node, member_role::voter}};
  result.slots = {{slot{0}, slot{16383}}};
  return result;
}

struct replica_files_fixture {
  sim::memory_disk files;

  replica_files_fixture() {
    REQUIRE(!files.make_directory("node"));
    REQUIRE(!files.sync_directory(""));
  }

  /// Opens the log again, as a start of the node does.
  node_log_ptr open_log() {
    auto opened = node_log::open(files, "node/log", tiny_log);
    REQUIRE_MESSAGE(opened, render(opened.error()));
    return std::move(*opened);
  }

  error create(const std::optional<founding>& with = some_founding()) {
    auto opened = node_log::open(files, "node/log", tiny_log);
    if (!opened)
      return std::move(opened.error());
    return create_replica(files, *opened, "node", this_node, who, with);
  }

  error remove() {
    const auto opened = node_log::open(files, "node/log", tiny_log);
    return opened ? remove_replica(files, *opened, "node", who) : opened.error();
  }

  ec failure_of_opening() {
    auto opened = replica_files::open(files, open_log(), "node", who);
    REQUIRE(!opened);
    return code_of(opened.error());
  }

  std::unique_ptr<replica_files> open() {
    log = open_log();
    auto opened = replica_files::open(files, log, "node", who);
    REQUIRE_MESSAGE(opened, render(opened.error()));
    return std::move(*opened);
  }

  node_log_ptr log; ///< That of the last `open`.
};

} // namespace

TEST_CASE_FIXTURE(
  replica_files_fixture, "create_replica: it begins with its config and its slots") {
  REQUIRE(!create());
  auto replica = open();
  CHECK(replica->durable_hard() == hard_state{epoch{1}, std::nullopt});
  CHECK(replica->durable() == lsn{2});
  auto records = replica->read(lsn{1}, 10'000);
  REQUIRE(records);
  CHECK((*records)[0]->payload() == record_payload{some_founding().config});
  CHECK(kind_of(*(*records)[1]) == "slot_own");
}

TEST_CASE_FIXTURE(
  replica_files_fixture, "create_replica: one that joins a shard begins with nothing") {
  REQUIRE(!create(std::nullopt));
  auto replica = open();
  CHECK(replica->durable_hard() == hard_state{epoch{1}, std::nullopt});
  CHECK(replica->records().end() == position{});
  CHECK(!replica->read(lsn{1}, 10'000));
}

TEST_CASE_FIXTURE(
  replica_files_fixture, "remove_replica: what was removed is never created again") {
  REQUIRE(!create());
  REQUIRE(!remove());
  CHECK(failure_of_opening() == ec::not_found);
  CHECK(open_log()->replicas().empty());
  CHECK(create() == ec::wrong_state);
  REQUIRE(!remove()); // A start repeats it.
  auto all = list_replicas(files, "node");
  REQUIRE(all);
  CHECK(
    *all == std::vector<replica_entry>{{who.shard, who.replica, replica_stage::removed}});
}

TEST_CASE_FIXTURE(
  replica_files_fixture,
  "remove_replica: damaged ones, and those of lost files, can go") {
  REQUIRE(!create());
  SUBCASE("its directory is gone") { REQUIRE(!files.remove(directory)); }
  SUBCASE("the log is gone") { REQUIRE(!files.remove("node/log")); }
  SUBCASE("it is marked") { REQUIRE(!mark_damaged(files, directory, "a bad sector")); }
  CHECK(failure_of_opening() == ec::corrupt);
  CHECK(!remove());
  CHECK(failure_of_opening() == ec::not_found);
}

TEST_CASE(
  "remove_replica: a crash anywhere leaves all of it, or a removal to be finished") {
  for (std::uint64_t changes = 0;; ++changes) {
    INFO("fails at change ", changes);
    auto random = random_source{changes};
    auto f = replica_files_fixture{};
    REQUIRE(!f.create());
    f.files.fail_after(changes);
    auto failure = f.remove();
    f.files.recover();
    f.files.power_loss(random);
    const auto all = list_replicas(f.files, "node");
    REQUIRE(all);
    REQUIRE(all->size() == 1);
    if (all->front().stage == replica_stage::created) {
      REQUIRE(f.open()->records().end().seq == lsn{2});
    } else {
      REQUIRE(all->front().stage == replica_stage::removed);
      REQUIRE(!f.remove());
      REQUIRE(f.open_log()->replicas().empty());
    }
    if (!failure)
      break;
    REQUIRE(changes < 1'000);
  }
}

TEST_CASE_FIXTURE(
  replica_files_fixture, "create_replica: a second creation changes nothing") {
  REQUIRE(!create());
  open()->save({epoch{5}, replica_id{1}});
  REQUIRE(!log->sync());
  REQUIRE(!create());
  CHECK(open()->durable_hard().at == epoch{5});
}

TEST_CASE_FIXTURE(
  replica_files_fixture,
  "create_replica: a replica that REPLICAS has forgotten is not made anew") {
  REQUIRE(!create());
  REQUIRE(!files.remove("REPLICAS"));
  CHECK(create() == ec::corrupt);
  auto names = files.list(directory);
  REQUIRE(names);
  CHECK(!names->empty());
}

TEST_CASE_FIXTURE(
  replica_files_fixture, "create_replica: only what the config names is created") {
  auto other = identity{who.cluster, who.shard, replica_id{2}};
  auto failure
    = create_replica(files, open_log(), "node", this_node, other, some_founding());
  CHECK(failure == ec::invalid_argument);
  failure = create_replica(
    files, open_log(), "node", node_id{uuid{0, 2}}, who, some_founding());
  CHECK(failure == ec::invalid_argument);
}

TEST_CASE_FIXTURE(
  replica_files_fixture, "create_replica: a crash anywhere ends in all or nothing") {
  for (std::uint64_t changes = 0;; ++changes) {
    INFO("fails at change ", changes);
    auto random = random_source{changes};
    auto f = replica_files_fixture{};
    f.files.fail_after(changes);
    auto failure = f.create();
    f.files.recover();
    f.files.power_loss(random);
    auto opened = replica_files::open(f.files, f.open_log(), "node", who);
    if (!opened)
      REQUIRE(code_of(opened.error()) == ec::not_found);
    else
      REQUIRE((*opened)->records().end().seq == lsn{2});
    REQUIRE(!f.create());
    REQUIRE(f.open()->records().end().seq == lsn{2});
    if (!failure)
      break;
    REQUIRE(changes < 1'000);
  }
}

TEST_CASE_FIXTURE(
  replica_files_fixture, "replica_files: before its creation there is nothing to open") {
  CHECK(failure_of_opening() == ec::not_found);
}

TEST_CASE_FIXTURE(
  replica_files_fixture, "replica_files: a created replica without IDENT is damaged") {
  REQUIRE(!create());
  SUBCASE("all shards are gone") {
    REQUIRE(!files.remove("node"));
    REQUIRE(!files.make_directory("node"));
  }
  SUBCASE("its directory is gone") { REQUIRE(!files.remove(directory)); }
  SUBCASE("the log is gone") { REQUIRE(!files.remove("node/log")); }
  SUBCASE("its IDENT is gone") { REQUIRE(!files.remove(directory + "/IDENT")); }
  SUBCASE("its IDENT is damaged") { files.flip_bit(directory + "/IDENT", 10, 1); }
  CHECK(failure_of_opening() == ec::corrupt);
  CHECK(create() == ec::corrupt);
}

TEST_CASE_FIXTURE(
  replica_files_fixture, "replica_files: files of an earlier version are refused") {
  REQUIRE(!create());
  auto earlier = v1::Ident{};
  earlier.set_cluster(std::string(16, 'c'));
  REQUIRE(!replace_file(
    files, directory + "/IDENT", seal(as_bytes(earlier.SerializeAsString()))));
  const auto opened = replica_files::open(files, open_log(), "node", who);
  REQUIRE(!opened);
  CHECK(opened.error() == ec::version_mismatch);
  CHECK(sentence_of(opened.error()).find("empty data directory") != std::string::npos);
}

// Found by the simulator, seed 2000008: nothing said that the first records had been on
// disk, so a flipped bit in them was taken for an unfinished write, and the replica lost
// its CONFIG.
TEST_CASE_FIXTURE(
  replica_files_fixture, "replica_files: rot in the founding records is damage") {
  REQUIRE(!create());
  files.flip_bit(
    "node/log/00000000000000000001.seg", segment_header_bytes + 3 * frame_header_bytes,
    2);
  CHECK(failure_of_opening() == ec::corrupt);
}

TEST_CASE_FIXTURE(
  replica_files_fixture,
  "replica_files: a log of a later epoch than the vote is damage") {
  REQUIRE(!create());
  auto replica = open();
  replica->append(std::vector{make_write(9, 3)});
  REQUIRE(!log->sync());
  CHECK(failure_of_opening() == ec::corrupt);
}

TEST_CASE_FIXTURE(
  replica_files_fixture, "replica_files: epoch and vote survive a power loss") {
  REQUIRE(!create());
  auto random = random_source{3};
  for (std::uint64_t i = 2; i < 20; ++i) {
    auto vote = hard_state{epoch{i}, replica_id{i % 2 + 1}};
    auto replica = open();
    replica->save(vote);
    CHECK(replica->durable_hard() != vote);
    REQUIRE(!log->sync());
    CHECK(replica->durable_hard() == vote);
    files.power_loss(random);
    CHECK(open()->durable_hard() == vote);
  }
}

// Found by the simulator, seed 4000084: a crash had interrupted the writing of a vote. The
// start read it from the page cache and used it, and then a power loss removed it.
TEST_CASE("replica_files: what a start has read, no later power loss takes back") {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    auto random = random_source{seed};
    auto f = replica_files_fixture{};
    REQUIRE(!f.create());
    auto replica = f.open();
    replica->save({epoch{5}, replica_id{1}});
    REQUIRE(!f.log->write());
    auto seen = f.open()->durable_hard();
    CHECK(seen.at == epoch{5});
    f.files.power_loss(random);
    CHECK(f.open()->durable_hard() == seen);
  }
}

TEST_CASE("replica_files: a creation that a start has seen, no power loss takes back") {
  for (std::uint64_t changes = 0;; ++changes) {
    auto random = random_source{changes};
    auto f = replica_files_fixture{};
    f.files.fail_after(changes);
    auto failure = f.create();
    f.files.recover();
    if (auto seen = replica_files::open(f.files, f.open_log(), "node", who)) {
      f.files.power_loss(random);
      f.open();
    }
    if (!failure)
      break;
  }
}

TEST_CASE_FIXTURE(
  replica_files_fixture, "replica_files: what a truncation cuts off is found again") {
  REQUIRE(!create());
  auto replica = open();
  auto written = std::vector{make_write(1, 3, "a"), make_write(1, 4, "b")};
  replica->append(written);
  REQUIRE(!log->sync());
  REQUIRE(!replica->truncate_after(lsn{3}));
  auto lost = replica->lost();
  REQUIRE(lost);
  REQUIRE(lost->size() == 1);
  CHECK(*lost->front() == *written[1]);
  REQUIRE(!log->sync());
  auto random = random_source{4};
  files.power_loss(random);
  CHECK(open()->records().end().seq == lsn{3});
}

TEST_CASE_FIXTURE(
  replica_files_fixture, "replica_files: a crash in a truncation is no damage") {
  for (std::uint64_t changes = 0;; ++changes) {
    INFO("fails at change ", changes);
    auto random = random_source{changes};
    auto f = replica_files_fixture{};
    REQUIRE(!f.create());
    auto replica = f.open();
    for (std::uint64_t seq = 3; seq < 60; ++seq) {
      replica->append(std::vector{make_write(1, seq, "k", std::string(90, 'z'))});
      REQUIRE(!f.log->sync());
      REQUIRE(!f.log->finish_jobs());
    }
    f.files.fail_after(changes);
    auto failure = replica->truncate_after(lsn{12});
    if (!failure)
      failure = f.log->sync();
    f.files.recover();
    f.files.power_loss(random);
    replica = f.open();
    REQUIRE(replica->lost());
    auto end = replica->records().end().seq;
    REQUIRE(end >= lsn{12});
    if (!failure) {
      CHECK(end == lsn{12});
      break;
    }
    REQUIRE(changes < 1'000);
  }
}
