#include "storage/clocks/comparison.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::clocks {
namespace {

using namespace std::chrono_literals;

/// Nodes whose messages arrive at once. Their monotonic clocks differ by hours.
class clock_cluster {
public:
  struct machine {
    duration wrong_by{};
    std::optional<comparison> core{};
    time_point wake_at{};
    bool is_cut_off = false;
    bool has_differed = false; ///< After any event so far.
  };

  /// Starts one node for each error of a clock.
  explicit clock_cluster(const std::vector<duration>& errors) {
    for (const auto x : errors)
      nodes.push_back({x});
    for (auto i = std::size_t{0}; i < nodes.size(); ++i)
      start(i);
  }

  void start(std::size_t i) {
    nodes[i].core.emplace(
      comparison::settings{5s, 10s, nodes.size() > 1}, id_of(i), read(i));
    perform(i, nodes[i].core->tick(read(i)));
    for (auto k = std::size_t{0}; k < nodes.size(); ++k)
      if (k != i && nodes[k].core && !nodes[k].is_cut_off) {
        tell(i, k, peer_kind::answers);
        tell(k, i, peer_kind::answers);
      }
  }

  void tell(std::size_t i, std::size_t about, peer_kind kind) {
    perform(i, nodes[i].core->member(id_of(about), kind, read(i)));
  }

  /// The node neither asks nor answers, and the others take it for `kind`.
  void silence(std::size_t i, peer_kind kind) {
    nodes[i].is_cut_off = true;
    for (auto k = std::size_t{0}; k < nodes.size(); ++k)
      tell(k, i, kind);
  }

  void pass(duration time) {
    for (const auto end = elapsed_ + time; elapsed_ < end;) {
      elapsed_ += 10ms;
      for (auto i = std::size_t{0}; i < nodes.size(); ++i)
        if (nodes[i].wake_at <= read(i).now)
          perform(i, nodes[i].core->tick(read(i)));
      deliver();
    }
  }

  [[nodiscard]] verdict result(std::size_t i) const { return nodes[i].core->result(); }

  /// The error of the time that the node uses.
  [[nodiscard]] duration used_error(std::size_t i) const {
    return nodes[i].core->skew() - read(i).skew() + nodes[i].wrong_by;
  }

  std::vector<machine> nodes;
  std::size_t question_count = 0;

private:
  struct question {
    std::size_t from = 0;
    std::size_t to = 0;
    clock_query what;
  };

  static node_id id_of(std::size_t i) { return node_id{uuid{0, i + 1}}; }

  [[nodiscard]] reading read(std::size_t i) const {
    return {
      time_point{elapsed_ + std::chrono::hours{static_cast<int>(i)}},
      wall_point{500'000h + elapsed_ + nodes[i].wrong_by}};
  }

  void perform(std::size_t i, const comparison::output& out) {
    nodes[i].has_differed = nodes[i].has_differed || result(i) == verdict::differs;
    CHECK(out.wake_at > read(i).now);
    nodes[i].wake_at = out.wake_at;
    for (auto k = std::size_t{0}; k < nodes.size() && !out.ask.empty(); ++k)
      if (std::ranges::count(out.ask, id_of(k)) > 0)
        under_way_.push_back({i, k, out.question});
  }

  void deliver() {
    for (; !under_way_.empty(); under_way_.pop_front()) {
      const auto x = under_way_.front();
      ++question_count;
      if (nodes[x.from].is_cut_off || nodes[x.to].is_cut_off)
        continue;
      perform(x.to, nodes[x.to].core->asked(x.what, read(x.to)));
      const auto answer = nodes[x.to].core->answer_to(x.what, read(x.to));
      perform(x.from, nodes[x.from].core->answered(id_of(x.to), answer, read(x.from)));
    }
  }

  duration elapsed_{};
  std::deque<question> under_way_;
};

TEST_CASE("comparison: clocks within the bound agree, and each node uses its own") {
  auto x = clock_cluster{{0s, 4s, -1s}};
  CHECK(x.nodes[1].core->state() == startup::waiting);
  x.pass(20ms);
  CHECK(x.nodes[1].core->state() == startup::done);
  CHECK(x.result(1) == verdict::agrees);
  CHECK(x.used_error(1) == 4s);
  CHECK(x.nodes[1].core->offset() == 4s);
}

TEST_CASE(
  "comparison: a node that starts with a wrong clock uses the time of the others") {
  for (const auto wrong : {duration{24h}, duration{-24h}, duration{6s}}) {
    auto x = clock_cluster{{wrong, 0s, 0s}};
    x.pass(20ms);
    CHECK(x.result(0) == verdict::differs);
    CHECK(x.used_error(0) == 0s);
    CHECK(x.nodes[0].core->offset() == wrong);
    CHECK(x.result(1) == verdict::agrees);
  }
}

TEST_CASE("comparison: a jump of one clock is never followed, and its end is noticed") {
  auto x = clock_cluster{{0s, 0s, 0s}};
  x.pass(2s);
  x.nodes[0].wrong_by = 24h;
  for (auto i = 0; i < 110; ++i) {
    x.pass(10ms);
    CHECK(x.used_error(0) == 0s);
  }
  CHECK(x.result(0) == verdict::differs);
  x.nodes[0].wrong_by = 0s;
  x.pass(1100ms);
  CHECK(x.result(0) == verdict::agrees);
}

TEST_CASE("comparison: all nodes follow when the majority of the clocks is set") {
  auto x = clock_cluster{{1h, 1h, 1h}};
  x.pass(2s);
  x.nodes[0].wrong_by = 0s;
  x.pass(2s);
  CHECK(x.used_error(0) == 1h);
  x.nodes[1].wrong_by = 0s;
  x.pass(1100ms);
  for (auto i = std::size_t{0}; i < 3; ++i)
    CHECK(x.used_error(i) == 0s);
  CHECK(x.result(0) == verdict::agrees);
  CHECK(x.result(2) == verdict::differs);
}

TEST_CASE("comparison: a node that has lost all others does not follow a jump") {
  auto x = clock_cluster{{0s, 0s, 0s}};
  x.pass(2s);
  x.silence(1, peer_kind::absent);
  SUBCASE("one is left") {}
  SUBCASE("none is left") { x.silence(2, peer_kind::absent); }
  SUBCASE("one does not answer") { x.silence(2, peer_kind::answers); }
  x.nodes[0].wrong_by = 24h;
  x.pass(30s);
  CHECK(x.result(0) == verdict::disputed);
  CHECK(x.used_error(0) == 0s);
  CHECK(x.result(2) == verdict::agrees);
}

TEST_CASE("comparison: without a majority, a node that starts believes one that had it") {
  auto x = clock_cluster{{0s, 0s, 0s}};
  x.pass(2s);
  x.silence(2, peer_kind::absent);
  x.nodes[0].wrong_by = 24h;
  x.start(0);
  x.pass(20ms);
  CHECK(x.nodes[0].core->state() == startup::done);
  CHECK(x.result(0) == verdict::disputed);
  CHECK(x.used_error(0) == 0s);
}

TEST_CASE(
  "comparison: two that start with different clocks wait, and then only complain") {
  auto x = clock_cluster{{24h, 0s}};
  x.pass(2s);
  CHECK(x.nodes[0].core->state() == startup::waiting);
  CHECK(x.result(1) == verdict::agrees);
  x.pass(3s);
  CHECK(x.nodes[0].core->state() == startup::done);
  CHECK(x.result(0) == verdict::disputed);
  CHECK(x.result(1) == verdict::disputed);
  CHECK(x.nodes[1].core->offset() == -24h);
}

TEST_CASE("comparison: the only node of a cluster follows its clock") {
  auto x = clock_cluster{{0s}};
  CHECK(x.nodes[0].core->state() == startup::done);
  x.nodes[0].wrong_by = 1h;
  x.pass(5100ms);
  CHECK(x.used_error(0) == 1h);
  CHECK(x.result(0) == verdict::agrees);
}

TEST_CASE("comparison: nodes of an earlier version are neither asked nor waited for") {
  auto x = clock_cluster{{0s, 0s}};
  x.silence(1, peer_kind::too_old);
  x.tell(1, 0, peer_kind::too_old);
  x.pass(20ms);
  CHECK(x.nodes[0].core->state() == startup::done);
  x.nodes[0].wrong_by = 24h;
  x.pass(30s);
  CHECK(x.question_count == 0);
  CHECK(x.result(0) == verdict::disputed);
  CHECK(x.used_error(0) == 0s);
}

TEST_CASE("comparison: a node that hears nobody after its start is alone") {
  auto x = clock_cluster{{0s, 0s}};
  x.silence(1, peer_kind::answers);
  x.pass(5s);
  CHECK(x.nodes[0].core->state() == startup::alone);
  x.nodes[1].is_cut_off = false;
  x.pass(2s);
  CHECK(x.nodes[0].core->state() == startup::done);
}

TEST_CASE("comparison: each of many nodes asks four others in an interval") {
  auto x = clock_cluster{std::vector<duration>(100, 0s)};
  x.pass(1s);
  x.question_count = 0;
  x.pass(10s);
  CHECK(x.question_count == 400);
}

TEST_CASE("comparison: wrong neighbours do not outvote a node of a large cluster") {
  auto errors = std::vector<duration>(20, 0s);
  errors[1] = errors[2] = errors[3] = 24h;
  auto x = clock_cluster{errors};
  x.pass(50ms);
  for (auto i = std::size_t{0}; i < errors.size(); ++i) {
    CHECK(x.used_error(i) == 0s);
    CHECK((x.result(i) == verdict::differs) == (errors[i] != 0s));
  }
}

TEST_CASE("comparison: neighbours that jump do not outvote a node, even for a moment") {
  auto x = clock_cluster{std::vector<duration>(20, 0s)};
  x.pass(3s);
  x.nodes[1].wrong_by = x.nodes[2].wrong_by = x.nodes[3].wrong_by = 24h;
  x.pass(15s);
  for (const auto& node : x.nodes)
    CHECK(node.has_differed == (node.wrong_by != 0s));
}

} // namespace
} // namespace troupe::clocks
