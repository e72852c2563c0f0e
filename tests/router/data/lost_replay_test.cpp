#include "router/data/lost_replay.hpp"
#include "storage/replica/lost_writes.hpp"
#include "tests/storage/model/records.hpp"

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

/// The logs have record 9 of epoch 2 in common. Epoch 3 begins with record 10.
struct parted_logs {
  static storage::write_record write_to(std::uint16_t in, std::uint64_t request) {
    auto result = storage::write_in(*storage::test::make_write(2, request))->copy();
    result.in = slot{in};
    return result;
  }

  [[nodiscard]] std::string verdicts() const {
    auto core = lost_replay{range};
    core.set_latest(is_latest);
    auto seq = lsn{9};
    for (const auto& x : lost)
      core.add({{epoch{2}, seq = seq.next()}, x});
    if (common)
      core.see({{*common, lsn{9}}, write_to(7, 0)});
    seq = lsn{9};
    for (const auto& x : since)
      core.see({{surviving, seq = seq.next()}, x});
    auto result = std::string{};
    for (const auto& x : core.entries())
      result.append(result.empty() ? "" : " ").append(to_string(core.verdict_of(x)));
    return result;
  }

  storage::lost_range range{{shard_id{1}, replica_id{1}}, {epoch{2}, lsn{10}}, {}};
  std::optional<epoch> common = epoch{2};
  epoch surviving{3};
  bool is_latest = true;
  std::vector<storage::record_payload> lost{write_to(7, 1), write_to(100, 2)};
  std::vector<storage::record_payload> since{storage::epoch_start_record{}};
};

} // namespace

TEST_CASE_FIXTURE(parted_logs, "lost_replay: only the latest loss is replayed") {
  is_latest = false;
  CHECK(verdicts() == "superseded superseded");
}

TEST_CASE_FIXTURE(parted_logs, "lost_replay: any later write keeps its slot back") {
  CHECK(verdicts() == "replayable replayable");
  auto later = write_to(7, 3);
  SUBCASE("it has deleted the key") { later.effects.at(0).value.reset(); }
  SUBCASE("it has found nothing to delete") { later.effects.clear(); }
  SUBCASE("the lost command may have read its key") { later.effects.at(0).key = "other"; }
  since.emplace_back(later);
  CHECK(verdicts() == "changed replayable");
}

TEST_CASE_FIXTURE(parted_logs, "lost_replay: a lost flush keeps all slots back") {
  auto mark = write_to(0, 3);
  mark.effects.clear();
  mark.reply = storage::flush_mark;
  lost.emplace_back(mark);
  CHECK(verdicts() == "entangled entangled no_data");
}

TEST_CASE_FIXTURE(parted_logs, "lost_replay: a slot that has moved is kept back") {
  since.emplace_back(storage::test::some_page());
  CHECK(verdicts() == "changed replayable");
}

TEST_CASE_FIXTURE(
  parted_logs, "lost_replay: a request that has run since is not needed") {
  since.push_back(lost.at(1));
  CHECK(verdicts() == "replayable has_run");
}

TEST_CASE_FIXTURE(parted_logs, "lost_replay: only plain Redis writes are replayed") {
  auto last = write_to(7, 3);
  SUBCASE("an entity") { last.effects.push_back({"e", {}, storage::space::app}); }
  SUBCASE("a message") { last.effects.push_back({"e", {}, storage::space::outbox}); }
  SUBCASE("a restore") { last.reply.clear(); }
  lost.emplace_back(last);
  CHECK(verdicts() == "entangled replayable not_redis");
  range.of.shard = shard_id{0};
  CHECK(verdicts() == "not_redis not_redis not_redis");
}

TEST_CASE_FIXTURE(parted_logs, "lost_replay: a record without rows is not needed") {
  std::get<storage::write_record>(lost.at(0)).effects.clear();
  lost.emplace_back(storage::shard_config{});
  lost.emplace_back(write_to(8, 3));
  CHECK(verdicts() == "no_data replayable no_data entangled");
}

TEST_CASE_FIXTURE(parted_logs, "lost_replay: the records of a slot share a limit") {
  auto large = write_to(7, 3);
  large.effects.at(0).value->bytes.resize(storage::replay_bytes_max);
  lost.emplace_back(large);
  CHECK(verdicts() == "too_large replayable too_large");
}

TEST_CASE_FIXTURE(parted_logs, "lost_replay: without the whole log nothing is proved") {
  SUBCASE("the log begins later") { common.reset(); }
  SUBCASE("the replica has not caught up") { since.clear(); }
  SUBCASE("an earlier release has replayed the first records") { common = surviving; }
  SUBCASE("only the database has the first records") { range.is_partial = true; }
  SUBCASE("the replica still has the lost records") {
    surviving = epoch{2};
    since = lost;
  }
  CHECK(verdicts() == "no_history no_history");
}

} // namespace troupe::router::test
