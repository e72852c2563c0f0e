#include "storage/replica/status.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

namespace troupe::storage::test {
namespace {

struct reluctance_fixture : replica_fixture {
  /// Both slaves have the whole log and answer a Beat. Then the next Beat is due.
  void beat_with(bool second_is_reluctant, bool third_is_reluctant) {
    const auto round = core.state().master->round;
    acked(3, 3);
    hear(2, 2, beat_ack{round, lsn{3}, lsn{3}, false, second_is_reluctant});
    hear(3, 2, beat_ack{round, lsn{3}, lsn{3}, false, third_is_reluctant});
    now = core.state().master->beat_at;
    tick();
  }
};

TEST_CASE_FIXTURE(
  reluctance_fixture, "replica: a reluctant master hands over only to a willing slave") {
  rule();
  out = core.set_reluctant(true, now);
  beat_with(true, true);
  CHECK(!core.state().master->handover);
  beat_with(true, false);
  REQUIRE(sent<transfer_now>().size() == 1);
  CHECK(core.state().master->handover->to == replica_id{3});
}

TEST_CASE_FIXTURE(
  reluctance_fixture, "replica: a reluctant slave is the last choice for a handover") {
  rule();
  beat_with(true, false);
  CHECK(status_of(core).reluctant == std::vector{replica_id{2}});
  out = core.transfer_to(replica_id{2}, now);
  CHECK(!core.state().master->handover);
  out = core.transfer_to(std::nullopt, now);
  REQUIRE(core.state().master->handover);
  CHECK(core.state().master->handover->to == replica_id{3});
}

TEST_CASE_FIXTURE(
  reluctance_fixture,
  "replica: a reluctant slave says so, and stands one timeout later") {
  out = core.set_reluctant(true, now);
  hear(2, 2, beat{1, lsn{0}, lsn{0}, false});
  CHECK(sent<beat_ack>().at(0).reluctant);
  now += 3s;
  tick();
  CHECK(sent<pre_vote>().empty());
  now += 3s;
  tick();
  CHECK(sent<pre_vote>().size() == 2);
}

} // namespace
} // namespace troupe::storage::test
