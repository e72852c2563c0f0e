// Elections that fail again and again.

#include "storage/replica/election_turns.hpp"
#include "tests/storage/replica/replica_fixture.hpp"

#include <memory>

namespace troupe::storage::test {
namespace {

struct failing_candidate : replica_fixture {
  explicit failing_candidate(const replica_config& as = self())
      : replica_fixture{0, as} {}

  /// Returns whether the next election timeout begins a pre-vote.
  bool asks() {
    now = core.state().election_at;
    tick();
    return !sent<pre_vote>().empty();
  }

  /// Stands in the next epoch, and returns how long it will wait for votes.
  duration ballot_time() {
    REQUIRE(asks());
    const auto at = core.state().at;
    hear(2, at.value(), pre_vote_reply{at.next(), vote_refusal::none, {}});
    REQUIRE(core.state().candidate);
    return core.state().election_at - now;
  }

  void follow_for(duration length) {
    const auto at = core.state().at.next().value();
    hear(2, at, beat{1, lsn{0}, lsn{0}, false});
    now += length;
    hear(2, at, beat{2, lsn{0}, lsn{0}, false});
  }
};

TEST_CASE_FIXTURE(
  failing_candidate, "elections: failed ballots get more time, up to a cap") {
  CHECK(ballot_time() <= 2s);
  CHECK(ballot_time() >= 1'500ms);
  for (auto i = 0; i < 20; ++i) {
    const auto time = ballot_time();
    CHECK((time >= 2s && time <= 4s));
  }
  SUBCASE("until a master lasts") { follow_for(2s); }
  SUBCASE("until a peer returns") {
    for (auto i = 0; i < 3; ++i) {
      REQUIRE(asks());
      CHECK(core.state().election_at <= now + 2s);
    }
  }
  CHECK(ballot_time() <= 2s);
}

TEST_CASE("elections: after some failures, the shards of a node take turns") {
  auto config = replica_fixture::self();
  config.turns = std::make_shared<election_turns>();
  auto x = failing_candidate{config};
  const auto takes
    = [&](std::uint32_t shard) { return config.turns->take(shard_id{shard}, x.now, 1h); };
  for (auto i = std::uint32_t{0}; i < election_turns::count_max; ++i)
    REQUIRE(takes(100 + i));
  for (auto i = 0; i < 3; ++i)
    CHECK(x.asks());
  CHECK(!x.asks());
  SUBCASE("a turn ends when the shard has a master") {
    config.turns->give_back(shard_id{100});
    CHECK(x.asks());
    CHECK(!takes(100));
    x.follow_for(0s);
    CHECK(takes(100));
  }
  SUBCASE("a turn ends by itself") {
    config.turns->give_back(shard_id{100});
    CHECK(x.asks());
    x.now += 2s;
    CHECK(takes(100));
  }
  SUBCASE("the election after a lasting master needs none") {
    x.follow_for(2s);
    CHECK(x.asks());
  }
}

TEST_CASE("elections: shards that hear no peer leave half of the turns to others") {
  auto config = replica_fixture::self();
  config.turns = std::make_shared<election_turns>();
  auto x = failing_candidate{config};
  for (auto i = std::uint32_t{0}; i < election_turns::count_max / 2; ++i)
    REQUIRE(config.turns->take(shard_id{100 + i}, x.now, 1h, true));
  for (auto i = 0; i < 3; ++i)
    CHECK(x.asks());
  CHECK(!x.asks());
  x.hear(2, 1, stale{});
  CHECK(x.asks());
}

} // namespace
} // namespace troupe::storage::test
