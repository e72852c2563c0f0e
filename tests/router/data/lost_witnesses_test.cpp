#include "router/data/lost_witnesses.hpp"

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

/// Replica 1 of three has lost record 10 of epoch 4.
struct witnessed_loss {
  witnessed_loss() {
    own.replica = replica_id{1};
    for (auto i = 0; i < 3; ++i)
      add_voter();
  }

  void add_voter() {
    own.members.push_back(
      {replica_id{own.members.size() + 1}, node_id{}, storage::member_role::voter});
  }
  [[nodiscard]] bool is_proved() const {
    return were_never_committed({epoch{4}, lsn{10}}, own, witnesses);
  }

  storage::replica_status own{};
  std::vector<loss_witness> witnesses{
    {replica_id{2}, epoch{2}, lsn{1}}, {replica_id{3}, epoch{4}, lsn{9}}};
};

} // namespace

TEST_CASE_FIXTURE(witnessed_loss, "lost_witnesses: no node may have a later loss") {
  const auto last = storage::position{epoch{4}, lsn{12}};
  witnesses.push_back({own.replica, epoch{5}, lsn{1}, {}, last});
  CHECK(is_latest_loss(last, own, witnesses));
  SUBCASE("one has more of this loss") { witnesses[0].last_lost = {epoch{4}, lsn{13}}; }
  SUBCASE("one has another loss") { witnesses[0].last_lost = {epoch{5}, lsn{11}}; }
  SUBCASE("one does not answer") { witnesses.erase(witnesses.begin()); }
  CHECK(!is_latest_loss(last, own, witnesses));
}

TEST_CASE_FIXTURE(witnessed_loss, "lost_witnesses: each other voter must vouch") {
  CHECK(is_proved());
  SUBCASE("one may have been rolled back") { witnesses[1].running_since = epoch{5}; }
  SUBCASE("one has heard no master") { witnesses[1].running_since.reset(); }
  SUBCASE("one does not answer") { witnesses.pop_back(); }
  SUBCASE("the members have changed") { witnesses[1].config_at = lsn{10}; }
  SUBCASE("the members are not known yet") { own.config_at = lsn{9}; }
  SUBCASE("there is no other") { own.members.resize(1); }
  CHECK(!is_proved());
}

TEST_CASE_FIXTURE(witnessed_loss, "lost_witnesses: a weak database affects its slots") {
  witnesses[1].weak = {{slot{7}}};
  CHECK(!has_awaited_commit(slot{7}, own, witnesses));
  CHECK(has_awaited_commit(slot{8}, own, witnesses));
  witnesses[0].weak = {{std::nullopt}};
  CHECK(!has_awaited_commit(slot{8}, own, witnesses));
  CHECK(has_awaited_commit(std::nullopt, own, witnesses));
}

TEST_CASE_FIXTURE(witnessed_loss, "lost_witnesses: semi is a majority of three voters") {
  own.ack = storage::ack_mode::async;
  CHECK(!has_awaited_commit(slot{7}, own, witnesses));
  own.ack = storage::ack_mode::semi;
  CHECK(has_awaited_commit(slot{7}, own, witnesses));
  add_voter();
  CHECK(!has_awaited_commit(slot{7}, own, witnesses));
}

} // namespace troupe::router::test
