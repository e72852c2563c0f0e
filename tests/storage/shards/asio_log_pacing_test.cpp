// When the log writer begins its rounds, on real loops of which one is busy.

#include "actors/engine/asio_loop.hpp"
#include "actors/engine/system_config.hpp"
#include "actors/os/posix_disk.hpp"
#include "storage/shards/log_writer_actor.hpp"
#include "tests/storage/model/records.hpp"
#include "tests/storage/replica/data_samples.hpp"
#include "tests/storage/shards/actor_doubles.hpp"
#include "tests/support/temporary_directory.hpp"

#include <chrono>
#include <future>
#include <thread>
#include <utility>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

using namespace std::chrono_literals;

/// Each sync takes an hour, and no timer rings. So no wait ends because the machine is slow.
struct clock_of_syncs final : actors::node_clock {
  explicit clock_of_syncs(const counter& counted) : syncs{&counted} {}

  [[nodiscard]] time_point now() const override {
    return time_point{std::chrono::hours{syncs->value()}};
  }
  [[nodiscard]] wall_point wall_time() const override { return {}; }
  void schedule(caf::strong_actor_ptr, duration, caf::message) override {}

  const counter* syncs;
};

/// The first round has written five records, and the second data loop is busy.
struct paced_writer {
  explicit paced_writer(duration wait_max = 1h) {
    REQUIRE(!disk.make_directory("node"));
    const auto log = open_log(disk);
    const auto who = identity{cluster_id{uuid{1, 1}}, shard_id{1}, replica_id{1}};
    REQUIRE(!create_replica(disk, log, "node", node_number(1), who, founding_of(3)));
    auto files = replica_files::open(disk, log, "node", who);
    REQUIRE(files);
    REQUIRE(log->synced());
    writer = system.spawn(
      make_log_writer,
      log_writer_environment{
        &context, &disk, "node", log, system.spawn(make_segment_maker, &context)},
      log_writer_config{.round_wait_max = wait_max, .uses_ring = false});
    caf::anon_send(
      writer, serve_log{who.shard, std::move(*files), system.spawn(make_owner, &told)});
    hold_loop();
    append(5);
    CHECK(syncs_within(30s));
  }

  ~paced_writer() { caf::anon_send_exit(writer, caf::exit_reason::kill); }

  void hold_loop() {
    loops.of_data(1).post([freed = holder.get_future().share()] { freed.wait_for(90s); });
  }

  void free_loop() { holder = {}; }

  void append(int count, log_job job = {}) {
    job.shard = shard_id{1};
    for (; count > 0; --count)
      job.append.push_back(make_write(1, ++last_seq, "k", "v"));
    caf::anon_send(writer, std::move(job));
  }

  /// Whether there is exactly one more sync by then.
  [[nodiscard]] bool syncs_within(std::chrono::milliseconds time) {
    for (; time > 0ms && metrics.syncs.value() == sync_count; --time)
      std::this_thread::sleep_for(1ms);
    const auto before = std::exchange(sync_count, metrics.syncs.value());
    return sync_count == before + 1;
  }

  troupe::test::temporary_directory directory;
  actors::posix_disk disk{directory.path()};
  metrics_registry registry;
  log_writer_metrics metrics{registry};
  clock_of_syncs clock{metrics.syncs};
  actors::actor_context context{&clock, &registry, {}};
  std::vector<completion> told;
  actors::event_loops loops{3, 2};
  actors::system_config config{loops};
  caf::actor_system system{config};
  log_writer_actor writer;
  std::promise<void> holder;
  std::uint64_t last_seq = 2;
  std::uint64_t sync_count = 0;
};

} // namespace

TEST_CASE_FIXTURE(paced_writer, "log_writer: smaller rounds wait until loops are idle") {
  for (const auto count : {4, 3}) {
    append(count);
    CHECK_FALSE(syncs_within(100ms));
    free_loop();
    REQUIRE(syncs_within(30s));
    hold_loop();
  }
}

TEST_CASE_FIXTURE(paced_writer, "log_writer: a wait that ends early hinders no other") {
  append(3);
  CHECK_FALSE(syncs_within(100ms));
  SUBCASE("all clients have returned") { append(2); }
  SUBCASE("a vote arrives") {
    auto vote = log_job{};
    vote.save = hard_state{epoch{1}, replica_id{1}};
    append(0, vote);
  }
  REQUIRE(syncs_within(30s));
  append(1);
  CHECK_FALSE(syncs_within(100ms));
  free_loop();
  CHECK(syncs_within(30s));
}

TEST_CASE("log_writer: a round waits for a busy loop no longer than it may") {
  for (const auto wait_max : {0ms, 5ms}) {
    auto it = paced_writer{wait_max};
    it.append(1);
    CHECK(it.syncs_within(30s));
  }
}

} // namespace troupe::storage::test
