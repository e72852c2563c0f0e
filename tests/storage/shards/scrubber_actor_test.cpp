/// The scrubber with the log writer, a simulated disk and a store with files.
#include "actors/sim/disk.hpp"
#include "storage/shards/scrubber_actor.hpp"
#include "storage/store/directory.hpp"
#include "tests/storage/model/records.hpp"
#include "tests/storage/replica/data_samples.hpp"
#include "tests/storage/shards/actor_doubles.hpp"
#include "tests/storage/shards/wrapped_store.hpp"
#include "tests/support/test_context.hpp"

#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

/// A store with two files, one of which may be damaged.
class store_with_files final : public wrapped_store {
public:
  [[nodiscard]] std::vector<store_file> files() const override {
    return {{"a.sst", 1'000}, {"b.sst", 1'000}};
  }
  [[nodiscard]] error check_file(const store_file& x) const override {
    checked.push_back(x.path);
    return damaged && x.path == "b.sst" ? fail(ec::corrupt, "b.sst: bad block") : error{};
  }

  mutable std::vector<std::string> checked;
  bool damaged = false;
};

/// Two shards with one replica each. Each shard is checked every 20 s.
struct scrubber_fixture {
  std::vector<error> ended = std::vector<error>(2); // Outlives the actors.
  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  sim::memory_disk disk;
  std::shared_ptr<store_with_files> rows = std::make_shared<store_with_files>();
  std::vector<completion> told;
  std::vector<replica_actor> owners;
  scrubber_actor scrubber;

  scrubber_fixture() {
    REQUIRE(!disk.make_directory("node"));
    const auto log = open_log(disk);
    const auto maker = system.spawn(make_segment_maker, &context);
    const auto writer = system.spawn(
      make_log_writer, log_writer_environment{&context, &disk, "node", log, maker},
      log_writer_config{});
    scrubber = system.spawn(
      make_scrubber, scrubber_environment{&context, &disk, log->directory(), writer},
      scrubber_config{20s, 1'000});
    for (std::uint32_t i = 0; i < 2; ++i) {
      const auto who = identity{cluster_id{uuid{1, 1}}, shard_id{i + 1}, replica_id{1}};
      REQUIRE(!create_replica(disk, log, "node", node_number(1), who, founding_of(3)));
      auto files = replica_files::open(disk, log, "node", who);
      REQUIRE(files);
      owners.push_back(system.spawn(make_owner, &told));
      owners[i]->attach_functor([this, i](const error& why) { ended[i] = why; });
      caf::anon_send(writer, serve_log{who.shard, std::move(*files), owners[i]});
      caf::anon_send(
        scrubber, scrub_replica{who, replica_directory("node", who), rows, owners[i]});
    }
    system.settle();
  }
};

} // namespace

TEST_CASE_FIXTURE(
  scrubber_fixture, "scrubber: each replica is checked once per interval") {
  system.advance(9s);
  CHECK(rows->checked.empty());
  system.advance(1'500ms);
  CHECK(rows->checked == std::vector<std::string>{"a.sst"}); // 1,000 bytes a second.
  system.advance(5'500ms);
  CHECK(rows->checked.size() == 2);
  system.advance(10s);
  CHECK(rows->checked.size() == 4);
  system.advance(20s);
  CHECK(rows->checked.size() == 8);
  CHECK_FALSE(ended[0]);
}

TEST_CASE_FIXTURE(
  scrubber_fixture, "scrubber: damage ends only the replica that has it") {
  SUBCASE("in its store") {
    system.advance(20s); // Shard 1 was checked.
    rows->damaged = true;
    system.advance(10s);
    CHECK(ended[1] == ec::corrupt);
    CHECK(context.logged("bad block"));
    CHECK_FALSE(ended[0]);
  }
  SUBCASE("in its identity") {
    REQUIRE(!disk.remove("node/shard-2-1/IDENT"));
    system.advance(40s);
    CHECK(ended[1] == ec::corrupt);
    CHECK_FALSE(ended[0]);
  }
  SUBCASE("in the log") {
    // The first frames are the states and the records of shard 1.
    disk.flip_bit(
      "node/log/00000000000000000001.seg", segment_header_bytes + 3 * frame_header_bytes,
      2);
    system.advance(40s);
    CHECK(ended[0] == ec::corrupt);
    CHECK(context.logged("damage was found in the log"));
    CHECK_FALSE(ended[1]);
  }
}

TEST_CASE_FIXTURE(scrubber_fixture, "scrubber: a replica that has ended is not checked") {
  caf::anon_send(scrubber, forget_replica{shard_id{1}});
  caf::anon_send(scrubber, forget_replica{shard_id{2}});
  system.advance(100s);
  CHECK(rows->checked.empty());
}

} // namespace troupe::storage::test
