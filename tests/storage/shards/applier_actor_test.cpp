/// The applier and the flusher.
#include "storage/shards/applier_actor.hpp"
#include "storage/shards/apply_pace.hpp"
#include "tests/storage/model/records.hpp"
#include "tests/storage/replica/data_samples.hpp"
#include "tests/storage/shards/actor_doubles.hpp"
#include "tests/storage/shards/wrapped_store.hpp"
#include "tests/support/test_context.hpp"

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

/// A store whose disk can fail.
class failing_store final : public wrapped_store {
public:
  error apply(const apply_batch& batch) override {
    return failure ? fail(*failure, "no space") : rows.apply(batch);
  }
  expected<expired_rows>
  find_expired(std::uint64_t wall_ms, std::size_t count_max) override {
    ++search_count;
    return rows.find_expired(wall_ms, count_max);
  }
  expected<position> flush() override {
    ++flush_count;
    if (failure)
      return fail(*failure, "no space");
    return rows.flush();
  }
  [[nodiscard]] std::size_t buffered_bytes() const override {
    return flush_count == 0 ? first_buffer_bytes : 0;
  }
  [[nodiscard]] double merge_debt() const override { return debt; }

  double debt = 0;
  std::size_t first_buffer_bytes = 0;
  std::optional<ec> failure;
  int flush_count = 0;
  int search_count = 0;
};

apply_listener::behavior_type make_feed(apply_listener::pointer, std::vector<lsn>* log) {
  return {
    [log](const apply_start& x) { log->push_back(x.at.seq); },
    [log](const apply_job& x) { log->push_back(x.batch.last().seq); }};
}

struct applier_fixture {
  disk_room room{disk_plan{}};
  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  std::shared_ptr<failing_store> rows = std::make_shared<failing_store>();
  std::vector<completion> told;
  std::vector<lsn> fed;
  flusher_actor flusher = system.spawn(make_flusher, &context);
  applier_actor applier = system.spawn(
    make_applier, &context, flusher,
    applier_config{
      .flush_bytes = 5'000,
      .unflushed_bytes_max = 7'000,
      .flush_after = 30s,
      .expiry_rows_max = 2});
  replica_actor owner;
  std::uint64_t last = 0;

  applier_fixture() { serve(); }

  void serve() {
    owner = system.spawn(make_owner, &told);
    caf::anon_send(
      applier, serve_store{shard_id{1}, rows, owner, system.spawn(make_feed, &fed)});
    system.settle();
  }

  void apply(std::size_t value_bytes) {
    apply(make_write(1, last + 1, "k", std::string(value_bytes, 'x')));
  }

  void apply(record_ptr what) {
    last = what->at.seq.value();
    auto batch = apply_batch{};
    batch.records = {std::move(what)};
    caf::anon_send(applier, apply_job{shard_id{1}, std::move(batch)});
    system.settle();
  }

  /// Puts a row that expires after `life`.
  void apply(const std::string& key, duration life) {
    auto write = write_record{};
    auto until = to_wall_ms(system.clock()->wall_time() + life);
    write.effects = {{key, row{1, 0, until, "v"}}};
    apply(make_record(1, last + 1, std::move(write)));
  }
};

} // namespace

TEST_CASE_FIXTURE(applier_fixture, "applier: a batch is seen, told and fed") {
  apply(10);
  apply(20);
  CHECK(rows->get(slot{7}, "k")->bytes.size() == 20);
  auto applied = all_of<batch_applied>(told);
  REQUIRE(applied.size() == 2);
  CHECK(applied[1].seq == lsn{2});
  CHECK(fed == std::vector{lsn{0}, lsn{1}, lsn{2}});
  CHECK(rows->flush_count == 0);
}

TEST_CASE("apply_pace: the pause grows smoothly with the debt, up to a limit") {
  constexpr auto bytes = std::size_t{1} << 20;
  CHECK(pause_after_batch(bytes, 0) == 0s);
  auto last = pause_after_batch(bytes, 0.01);
  CHECK(last < 20ms);
  for (auto percent = 2; percent <= 50; ++percent) {
    const auto next = pause_after_batch(bytes, percent / 100.0);
    CHECK(next > last);
    CHECK(next < last + last / 5);
    last = next;
  }
  CHECK(pause_after_batch(100 * bytes, 1) == apply_pause_max);
}

TEST_CASE_FIXTURE(
  applier_fixture, "applier: a store pauses while its merges are behind") {
  apply(256 << 10);
  CHECK(!context.logged("slowed down"));
  rows->debt = 1;
  apply(256 << 10);
  apply(10);
  CHECK(context.logged("writes are slowed down"));
  system.advance(400ms);
  CHECK(all_of<batch_applied>(told).size() == 2);
  rows->debt = 0;
  system.advance(200ms);
  apply(10);
  CHECK(fed == std::vector{lsn{0}, lsn{1}, lsn{2}, lsn{3}, lsn{4}});
  CHECK(context.metrics->counted("troupe_storage_apply_pauses_total") == 1);
  CHECK(!context.logged("no longer slowed down"));
  system.advance(30s);
  CHECK(context.logged("no longer slowed down"));
}

TEST_CASE_FIXTURE(applier_fixture, "applier: a flush lasts while merges are far behind") {
  applier = system.spawn(
    make_applier, &context, flusher, applier_config{.flush_bytes = 5'000, .room = &room});
  serve();
  const auto flush_time = [this] {
    return room.times()
      .take(system.clock()->now())
      .at(static_cast<std::size_t>(disk_work::flush));
  };
  rows->debt = debt_of_lowest_rate;
  apply(6'000);
  REQUIRE(rows->flush_count == 1);
  system.advance(10s);
  CHECK(flush_time() >= 10s);
  rows->debt = 0.1;
  system.advance(2s);
  CHECK(flush_time().has_value());
  CHECK(!flush_time().has_value());
}

TEST_CASE_FIXTURE(applier_fixture, "applier: so many bytes are flushed at once") {
  apply(4'000);
  CHECK(rows->flush_count == 0);
  apply(2'000);
  CHECK(rows->flush_count == 1);
  CHECK(all_of<store_flushed>(told).at(0).seq == lsn{2});
  apply(2'000);
  CHECK(rows->flush_count == 1);
}

TEST_CASE_FIXTURE(applier_fixture, "applier: little is flushed after a while, once") {
  apply(10);
  system.advance(29s);
  apply(10);
  CHECK(rows->flush_count == 0);
  system.advance(1s);
  CHECK(rows->flush_count == 1);
  CHECK(all_of<store_flushed>(told).at(0).seq == lsn{2});
  system.advance(100s);
  CHECK(rows->flush_count == 1);
}

TEST_CASE_FIXTURE(applier_fixture, "applier: a store that cannot apply ends it, untold") {
  auto ended = error{};
  applier->attach_functor([&](const error& why) { ended = why; });
  rows->failure = ec::system;
  apply(10);
  CHECK(ended == ec::system);
  CHECK(told.empty());
  CHECK(fed == std::vector{lsn{0}});
}

TEST_CASE_FIXTURE(applier_fixture, "applier: a store that cannot flush ends it") {
  auto ended = error{};
  applier->attach_functor([&](const error& why) { ended = why; });
  apply(10);
  rows->failure = ec::system;
  system.advance(30s);
  CHECK(ended == ec::system);
  CHECK(all_of<store_flushed>(told).empty());
}

TEST_CASE_FIXTURE(applier_fixture, "applier: a damaged store ends only its replica") {
  auto ended = error{};
  owner->attach_functor([&](const error& why) { ended = why; });
  SUBCASE("when it applies") {
    rows->failure = ec::corrupt;
    apply(10);
  }
  SUBCASE("when it flushes") {
    apply(10);
    rows->failure = ec::corrupt;
    system.advance(30s);
  }
  CHECK(ended == ec::corrupt);
  caf::anon_send(applier, forget_replica{shard_id{1}});
  apply(10); // Late.
  rows->failure = {};
  last = rows->load()->at.seq.value();
  serve();
  const auto count = told.size();
  apply(10);
  CHECK(told.size() == count + 1);
}

TEST_CASE_FIXTURE(
  applier_fixture, "applier: a store where no row expires costs nothing") {
  apply(10);
  system.advance(10s);
  CHECK(rows->search_count == 0);
}

TEST_CASE_FIXTURE(
  applier_fixture, "applier: a replica is told of expired rows until it deletes them") {
  apply("k", 1s);
  system.advance(999ms);
  CHECK(rows->search_count == 0);
  system.advance(200ms);
  auto found = all_of<expired_rows>(told);
  REQUIRE(found.size() == 2);
  CHECK(found[1].as_of == lsn{1});
  CHECK(found[1].rows == std::vector{row_place{slot{0}, "k"}});
  auto remove = write_record{};
  remove.effects = {{"k", std::nullopt}};
  apply(make_record(1, 2, remove));
  system.advance(10s);
  CHECK(all_of<expired_rows>(told).size() == 2);
  CHECK(rows->search_count == 3);
}

TEST_CASE_FIXTURE(applier_fixture, "applier: short records with large rows are flushed") {
  rows->first_buffer_bytes = 5'000;
  apply(10);
  CHECK(rows->flush_count == 1);
}

TEST_CASE_FIXTURE(
  applier_fixture,
  "applier: of stores that have too much together, the largest is flushed") {
  const auto other = std::make_shared<failing_store>();
  caf::anon_send(applier, serve_store{shard_id{2}, other, owner, {}});
  apply(4'000);
  for (const auto seq : {1U, 2U}) {
    CHECK(rows->flush_count == 0);
    caf::anon_send(
      applier,
      apply_job{shard_id{2}, {{make_write(1, seq, "k", std::string(1'500, 'x'))}, {}}});
    system.settle();
  }
  CHECK(rows->flush_count == 1);
  CHECK(other->flush_count == 0);
}

TEST_CASE_FIXTURE(
  applier_fixture, "applier: many expired rows are found as fast as they are deleted") {
  for (const auto* key : {"a", "b", "c", "d", "e", "f", "g"})
    apply(key, 1s);
  system.advance(1s);
  for (std::size_t round = 0; round < 4; ++round) {
    const auto found = all_of<expired_rows>(told);
    REQUIRE(found.size() == round + 1);
    CHECK(found.back().has_more == (round < 3));
    auto remove = write_record{};
    for (const auto& x : found.back().rows)
      remove.effects.push_back({x.key, std::nullopt});
    apply(make_record(1, last + 1, remove));
    system.advance(1ms);
  }
  CHECK(!rows->get(slot{0}, "g"));
}

TEST_CASE_FIXTURE(
  applier_fixture, "applier: a search that is behind grows with the writes") {
  for (auto i = 0; i < 9; ++i)
    apply(std::to_string(i), 1s);
  system.advance(1s);
  REQUIRE(all_of<expired_rows>(told).back().rows.size() == 2);
  for (const auto* key : {"a", "b", "c"})
    apply(key, 1h);
  system.advance(100ms);
  CHECK(all_of<expired_rows>(told).back().rows.size() == 5);
  system.advance(100ms);
  CHECK(all_of<expired_rows>(told).back().rows.size() == 2);
}

} // namespace troupe::storage::test
