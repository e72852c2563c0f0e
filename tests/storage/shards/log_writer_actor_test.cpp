/// The log writer with a simulated disk.
#include "actors/sim/disk.hpp"
#include "storage/shards/log_writer_actor.hpp"
#include "tests/storage/model/records.hpp"
#include "tests/storage/replica/data_samples.hpp"
#include "tests/storage/shards/actor_doubles.hpp"
#include "tests/support/test_context.hpp"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

using creation_listener = caf::typed_actor<caf::reacts_to<replica_created>>;

creation_listener::behavior_type
make_creation_log(creation_listener::pointer, std::vector<replica_created>* all) {
  return {[all](const replica_created& x) { all->push_back(x); }};
}

/// A log writer with the logs of shards 1 and 2, which end with LSN 2.
struct writer_fixture {
  struct shard {
    identity who;
    std::shared_ptr<replica_files> files;
    std::vector<completion> told;
  };

  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  sim::memory_disk disk;
  node_log_ptr log;
  std::map<std::uint32_t, shard> shards;
  log_writer_actor writer;

  writer_fixture() {
    REQUIRE(!disk.make_directory("node"));
    log = open_log(disk);
    const auto maker = system.spawn(make_segment_maker, &context);
    writer = system.spawn(
      make_log_writer, log_writer_environment{&context, &disk, "node", log, maker},
      log_writer_config{});
    for (std::uint32_t i = 1; i <= 2; ++i) {
      auto& x = shards[i];
      x.who = {cluster_id{uuid{1, 1}}, shard_id{i}, replica_id{1}};
      REQUIRE(!create_replica(disk, log, "node", node_number(1), x.who, founding_of(3)));
      auto opened = replica_files::open(disk, log, "node", x.who);
      REQUIRE(opened);
      x.files = std::move(*opened);
      caf::anon_send(
        writer, serve_log{shard_id{i}, x.files, system.spawn(make_owner, &x.told)});
    }
    system.settle();
  }

  static log_job append_job(
    std::uint32_t shard, std::uint64_t at, std::uint64_t seq, std::size_t bytes = 1) {
    auto job = log_job{};
    job.shard = shard_id{shard};
    job.append = {make_write(at, seq, "k", std::string(bytes, 'v'))};
    return job;
  }

  void give(log_job x) { caf::anon_send(writer, std::move(x)); }

  /// Until the log has changes whose write has not been performed yet.
  void run_until_round_begins() {
    while (log->synced())
      REQUIRE(
        static_cast<caf::scheduler::test_coordinator&>(writer->home_system().scheduler())
          .try_run_once());
  }

  /// Performs one round with these jobs. Returns how many files were synced.
  template <class... Jobs>
  std::uint64_t syncs_for(Jobs... jobs) {
    const auto before = disk.sync_count();
    (give(std::move(jobs)), ...);
    system.settle();
    return disk.sync_count() - before;
  }
};

} // namespace

TEST_CASE_FIXTURE(
  writer_fixture, "log_writer: what waits together shares one sync, of whatever shard") {
  CHECK(syncs_for(append_job(1, 1, 3), append_job(2, 1, 3), append_job(1, 1, 4)) == 1);
  const auto first = all_of<log_synced>(shards[1].told);
  REQUIRE(first.size() == 1);
  CHECK(first[0].seq == lsn{4});
  CHECK(all_of<log_synced>(shards[2].told).at(0).seq == lsn{3});
  CHECK(shards[1].files->durable() == lsn{4});
}

TEST_CASE_FIXTURE(
  writer_fixture,
  "log_writer: votes and records share a sync, and votes are told first") {
  auto job = append_job(1, 2, 3);
  job.save = hard_state{epoch{2}, replica_id{1}};
  auto other = append_job(2, 2, 3);
  other.save = hard_state{epoch{2}, replica_id{3}};
  CHECK(syncs_for(job, other) == 1);
  for (auto i : {1U, 2U}) {
    REQUIRE(shards[i].told.size() == 2);
    CHECK(std::holds_alternative<log_saved>(shards[i].told[0]));
    CHECK(std::holds_alternative<log_synced>(shards[i].told[1]));
  }
  CHECK(shards[1].files->durable_hard() == hard_state{epoch{2}, replica_id{1}});
}

TEST_CASE_FIXTURE(writer_fixture, "log_writer: a truncation is told with its number") {
  give(append_job(1, 1, 3));
  auto cut = append_job(1, 2, 3);
  cut.save = hard_state{epoch{2}, std::nullopt};
  cut.cut = 1;
  cut.truncate_after = lsn{2};
  system.settle();
  give(cut);
  system.settle();
  const auto synced = all_of<log_synced>(shards[1].told);
  REQUIRE(synced.size() == 2);
  CHECK(synced[0].cut == 0);
  CHECK(synced[1].cut == 1);
  CHECK(synced[1].seq == lsn{3});
  CHECK(shards[1].files->records().end() == position{epoch{2}, lsn{3}});
  CHECK(shards[1].files->lost()->size() == 1);
}

TEST_CASE_FIXTURE(writer_fixture, "log_writer: reads give what the log holds") {
  auto job = log_job{};
  job.shard = shard_id{1};
  job.reads = {{replica_id{2}, 7, lsn{1}, 10'000}, {replica_id{2}, 8, lsn{9}, 10'000}};
  CHECK(syncs_for(job) == 0);
  const auto read = all_of<log_was_read>(shards[1].told);
  REQUIRE(read.size() == 2);
  CHECK(read[0].asked.stream == 7);
  CHECK(read[0].records.size() == 2);
  CHECK(read[1].records.empty());
}

TEST_CASE_FIXTURE(
  writer_fixture, "log_writer: a replica hears when released records are deleted") {
  constexpr auto record_bytes = std::size_t{10'000};
  const auto release = [this](std::uint32_t number, lsn last) {
    auto job = log_job{};
    job.shard = shard_id{number};
    job.release = last;
    give(job);
    system.settle();
  };
  for (std::uint64_t seq = 3; seq <= 30; ++seq) { // More than four segments.
    give(append_job(1, 1, seq, record_bytes));
    system.settle();
  }
  release(1, lsn{28});
  CHECK(all_of<log_released>(shards[1].told).empty()); // Shard 2 needs the first segment.
  release(2, lsn{2});
  const auto told = all_of<log_released>(shards[1].told);
  REQUIRE(!told.empty());
  CHECK(told.back().base > lsn{10});
  CHECK(told.back().base <= lsn{28});
  CHECK(disk.list("node/log")->size() <= 4);
}

TEST_CASE_FIXTURE(
  writer_fixture, "log_writer: after a pause, the log states what it contains") {
  give(append_job(1, 1, 3));
  system.settle();
  CHECK(!log->all_stated());
  system.advance(250ms);
  CHECK(log->all_stated());
  CHECK(log->synced());
  const auto syncs = disk.sync_count();
  system.advance(10s);
  CHECK(disk.sync_count() == syncs);
}

TEST_CASE_FIXTURE(writer_fixture, "log_writer: creates a replica beside the others") {
  auto created = std::vector<replica_created>{};
  const auto who = identity{cluster_id{uuid{1, 1}}, shard_id{3}, replica_id{1}};
  caf::anon_send(
    writer,
    create_here{
      node_number(1), who, founding_of(3), system.spawn(make_creation_log, &created)});
  system.settle();
  REQUIRE(created.size() == 1);
  CHECK(!created[0].why);
  CHECK(!created[0].opened.found.damage);
  CHECK(created[0].opened.found.tail.size() == 2);
}

TEST_CASE_FIXTURE(writer_fixture, "log_writer: a disk that fails ends it, untold") {
  auto ended = error{};
  writer->attach_functor([&](const error& why) { ended = why; });
  disk.fail_after(1); // The write succeeds, the sync fails.
  give(append_job(1, 1, 3));
  system.settle();
  CHECK(ended == ec::system);
  CHECK(shards[1].told.empty());
  CHECK(context.logged("the log cannot be written"));
}

TEST_CASE_FIXTURE(writer_fixture, "log_writer: a sync that fails once ends it, too") {
  auto ended = error{};
  writer->attach_functor([&](const error& why) { ended = why; });
  disk.fail_next_sync();
  CHECK(syncs_for(append_job(1, 1, 3)) == 1);
  CHECK(ended == ec::system);
  CHECK(shards[1].told.empty());
}

TEST_CASE_FIXTURE(
  writer_fixture, "log_writer: jobs that arrive during a write share the next") {
  const auto syncs = disk.sync_count();
  give(append_job(1, 1, 3));
  run_until_round_begins();
  CHECK(shards[1].told.empty());
  give(append_job(1, 1, 4));
  give(append_job(2, 1, 3));
  system.settle();
  CHECK(disk.sync_count() == syncs + 2);
  const auto synced = all_of<log_synced>(shards[1].told);
  REQUIRE(synced.size() == 2);
  CHECK(synced[0].seq == lsn{3});
  CHECK(synced[1].seq == lsn{4});
}

TEST_CASE_FIXTURE(
  writer_fixture,
  "log_writer: a replica that ends during a write is not answered, nor its heir") {
  auto heir = std::vector<completion>{};
  const auto owner = system.spawn(make_owner, &heir);
  give(append_job(1, 1, 3));
  run_until_round_begins();
  caf::anon_send(writer, forget_replica{shard_id{1}});
  caf::anon_send(writer, serve_log{shard_id{1}, shards[1].files, owner});
  system.settle();
  CHECK(heir.empty());
  CHECK(shards[1].files->durable() == lsn{3});
}

TEST_CASE_FIXTURE(
  writer_fixture, "log_writer: a read that fails beside the rounds is repeated in one") {
  give(append_job(1, 1, 3, 10'000));
  system.settle();
  const auto where = shards[1].files->records().find(lsn{3})->where;
  disk.flip_bit("node/log/" + segment_name(where.in), where.end - 8'000, 0);
  auto job = log_job{};
  job.shard = shard_id{1};
  job.release_if_full = lsn{3}; // The store has the record.
  job.reads = {{replica_id{2}, 7, lsn{3}, 10'000}};
  give(job);
  system.settle();
  const auto read = all_of<log_was_read>(shards[1].told);
  REQUIRE(read.size() == 1);
  CHECK(read[0].records.empty());
  CHECK(all_of<log_released>(shards[1].told).at(0).base == lsn{3});
}

} // namespace troupe::storage::test
