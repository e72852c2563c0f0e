/// Calls without a key, which only their callers repeat, while the nodes of the entities die.
#include "tests/apps/kit/seat_cluster.hpp"

#include <cstddef>
#include <set>
#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace troupe::apps::test {
namespace {

/// Each call adds a part to a seat, and gets all parts. So later replies are long.
struct release_load {
  static constexpr auto seats_count = std::size_t{3};

  /// Makes `count` calls on a node that is not the master of the first shard: 12 at a time,
  /// and the last one of each seat alone, so that all replies before it are dropped.
  void run(std::size_t count) {
    auto& nodes = cluster.nodes;
    auto from = std::size_t{0};
    while (is_first_master(nodes.at(from)))
      ++from;
    for (const auto end = begun + count; begun < end; ++begun) {
      const auto at_once = end - begun > seats_count ? 12U : 1U;
      REQUIRE(nodes.run_until(2min, [&] { return begun - ended < at_once; }));
      call(nodes.at(from), seat_name(begun % seats_count));
    }
    REQUIRE(nodes.run_until(2min, [&] { return ended == begun; }));
  }

  static bool is_first_master(lab::machine& x) {
    const auto now = x.find<const router::snapshot_cell*>()->read();
    return now->map->master_of(shard_id{1}) == std::optional{now->self};
  }

  void call(lab::machine& from, const std::string& name) {
    auto asked = router::call_request{
      .method = "Release",
      .content = seat_item(name).SerializeAsString(),
      .deadline = 30s};
    lab::ask<router::external_answer>(
      cluster.nodes.engine().system(), from.find<router::external_calls_actor>(), 60s,
      router::external_call{.service = "shop.Seat", .request = std::move(asked)},
      [this, name](const router::external_answer& x) {
        ++ended;
        auto reply = shop::Item{};
        CHECK_MESSAGE(!x.why, sentence_of(x.why));
        CHECK(reply.ParseFromString(x.content));
        CHECK(replies.emplace(name, reply.parts_size()).second);
      },
      [](const error& why) { FAIL(render(why)); });
  }

  seat_cluster cluster{};
  std::size_t begun = 0;
  std::size_t ended = 0;
  std::set<std::pair<std::string, int>> replies;
};

} // namespace

TEST_CASE("replies: calls without a key count once, and leave one row for each entity") {
  auto load = release_load{};
  auto& cluster = load.cluster;
  auto& nodes = cluster.nodes;
  nodes.run_for(5s);
  load.run(30);
  for (auto i = 1; i <= 6; ++i) {
    cluster.kill_master(1, i * 1'700us);
    load.run(120);
    REQUIRE(cluster.kill_count == i);
    nodes.run_for(10s);
  }
  auto parts_count = std::size_t{0};
  for (std::size_t i = 0; i < release_load::seats_count; ++i)
    parts_count += static_cast<std::size_t>(cluster.look(seat_name(i)).parts_size());
  CHECK(parts_count == load.begun);
  // The states, the recent replies, and the last reply to each of at most seven callers.
  CHECK(
    cluster.rows_in(storage::space::app, "e").size() <= 9 * release_load::seats_count);
  nodes.run_for(70s);
  CHECK(cluster.rows_in(storage::space::app, "e").size() == release_load::seats_count);
}

} // namespace troupe::apps::test
