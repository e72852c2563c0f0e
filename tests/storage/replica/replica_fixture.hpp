/// The core of one replica. The test plays the other replicas of its shard.
#pragma once

#include "storage/replica/replica.hpp"
#include "storage/store/memory_store.hpp"
#include "tests/storage/model/records.hpp"
#include "tests/storage/replica/data_samples.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {

using namespace std::chrono_literals;

/// The rows of a store. If `cold`, none of them is in memory.
class rows_on_disk final : public row_view {
public:
  explicit rows_on_disk(const store& from) : from_{&from} {}

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override {
    return from_->get(in, key);
  }
  [[nodiscard]] memory_read try_get(slot_space in, std::string_view key) const override {
    ++looks;
    return {cold, cold ? std::nullopt : get(in, key)};
  }
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override {
    from_->scan(in, from, visit);
  }

  bool cold = false;
  mutable std::size_t looks = 0; ///< Calls of `try_get`.

private:
  const store* from_;
};

/// Replica 1 of 3. Its log has CONFIG, SLOT_OWN and `writes` writes, all of epoch 1.
struct replica_fixture {
  memory_store store;
  rows_on_disk rows{store};
  word_evaluator commands;
  replica core;
  replica_output out;
  time_point now{1h};

  static replica_config self() {
    auto result = replica_config{};
    result.who = {cluster_id{uuid{1, 1}}, shard_id{1}, replica_id{1}};
    result.seed = 1;
    result.apply_after = 0ms; // Committed records need not wait.
    return result;
  }

  explicit replica_fixture(
    std::uint64_t writes = 0, const replica_config& as = self(),
    const owned_range& slots = {{slot{0}, slot{16383}}})
      : core{as, rows, &commands} {
    auto found = recovered{};
    auto config = shard_config{};
    for (std::uint64_t i = 1; i <= 3; ++i)
      config.members.push_back({replica_id{i}, node_id{uuid{0, i}}, member_role::voter});
    found.tail = {make_record(1, 1, config), make_record(1, 2, slot_own_record{{slots}})};
    for (std::uint64_t i = 0; i < writes; ++i)
      found.tail.push_back(make_write(1, 3 + i));
    found.history.append(found.tail.back()->at);
    found.durable = found.tail.back()->at.seq;
    found.hard.at = epoch{1};
    out = core.start(std::move(found), now);
  }

  void hear(std::uint64_t from, std::uint64_t at, message_body body) {
    out = core.received(
      {core.state().self.who.cluster, shard_id{1}, replica_id{from}, incarnation{1},
       replica_id{1}, incarnation{0}, lsn{1}, epoch{at}, std::move(body)},
      now);
    CHECK(!check_invariants(core.state()));
  }

  /// Replica `from` has the log on disk up to `up_to`, and gives enough credit.
  void acked(std::uint64_t from, std::uint64_t up_to) {
    hear(from, 2, ship_ack{lsn{up_to}, lsn{0}, 1'000'000});
  }

  void tick() { out = core.tick(now); }

  /// Returns the messages of one type in the last output.
  template <class Body>
  std::vector<Body> sent() const {
    auto result = std::vector<Body>{};
    for (const auto& m : out.messages) {
      if (const auto* body = std::get_if<Body>(&m.body))
        result.push_back(*body);
    }
    return result;
  }

  /// Wins epoch 2 with the vote of replica 2.
  void win() {
    now += 3s;
    tick();
    hear(2, 1, pre_vote_reply{epoch{2}, vote_refusal::none, {}});
    hear(2, 2, vote_reply{true});
    REQUIRE(core.state().master);
  }

  void sync() { out = core.synced_to(out.cut, core.state().log.end().seq, now); }

  /// Wins epoch 2, and commits and applies everything.
  void rule() {
    win();
    auto end = core.state().log.end().seq;
    sync();
    acked(2, end.value());
    REQUIRE(out.apply);
    REQUIRE(!store.apply(*out.apply));
    out = core.applied_to(end, now);
    hear(2, 2, beat_ack{1, end, end});
  }

  write_request some_write(std::uint64_t number) {
    auto result = write_request{};
    result.from = ticket{number};
    result.request = {{node_id{uuid{0, 7}}, incarnation{1}, 1}, number};
    result.what = conditional_write{{}, {{"k", row{1, 0, 0, "v"}}}, "done", "refused"};
    result.deadline = now + 5s;
    return result;
  }

  read_request some_read(read_level level) {
    return {ticket{99}, level, slot{0}, {"k"}, command{"get k"}, 0, now + 5s};
  }
};

inline position end_of(const replica_fixture& f) { return f.core.state().log.end(); }

} // namespace troupe::storage::test
