// Show 2 of the issue ROUTING, in virtual time.

#include "tests/router/rules/choice_fixture.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <queue>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::testing;
using namespace std::chrono_literals;

namespace {

/// Four providers and their callers. A provider runs 10 calls at a time, 10 ms each, keeps 10
/// more in a queue and refuses all others.
class overload_world {
public:
  explicit overload_world(const std::string& balancer, std::uint64_t seed) {
    x_.random = random_source{seed};
    x_.info.settings.all.balancer = balancer;
    for (const auto* name : {"n1", "n2", "n3", "n4"})
      x_.provide(name, name);
    x_.publish();
  }

  struct result {
    int attempts = 0;
    std::vector<int> calls = std::vector<int>(run_seconds); ///< In each second.
    std::vector<int> good = std::vector<int>(run_seconds);
  };

  static constexpr auto run_seconds = std::size_t{30};
  static constexpr auto death = 5s;
  static constexpr auto revival = 15s;

  /// 3,600 calls per second: 90 % of what the providers can do.
  result run() {
    for (auto i = 0; i < 3'600 * static_cast<int>(run_seconds); ++i)
      at(start + i * (1s / 3'600.0), [this] { call(); });
    at(start + death, [this] { die(); });
    while (!events_.empty()) {
      auto next = events_.begin();
      now_ = next->first.first;
      const auto what = std::move(next->second);
      events_.erase(next);
      what();
    }
    return std::move(result_);
  }

private:
  static constexpr auto start = choice_fixture::start;

  struct call_state {
    std::size_t second;
    std::vector<std::shared_ptr<target_load>> tried{};
    active_request request{};
  };
  using call_pointer = std::shared_ptr<call_state>;

  struct host {
    int running = 0;
    std::deque<call_pointer> queue{};
  };

  template <class Time>
  void at(Time time, std::function<void()> what) {
    events_.emplace(
      std::pair{std::chrono::time_point_cast<duration>(time), ++events_made_},
      std::move(what));
  }

  [[nodiscard]] bool dead(std::size_t provider) const {
    return provider < 2 && now_ >= start + death && now_ < start + revival;
  }

  void call() {
    const auto second = static_cast<std::size_t>((now_ - start) / 1s);
    ++result_.calls[second];
    attempt(std::make_shared<call_state>(call_state{second}));
  }

  void attempt(const call_pointer& call) {
    constexpr auto attempts_max = 3;
    if (call->tried.size() == attempts_max)
      return;
    auto made = router::choose(
      x_.table,
      {.method = "M", .tried = call->tried, .costs_retry = !call->tried.empty()},
      x_.caller, now_, x_.random);
    if (made.result != choice_result::chosen)
      return;
    ++result_.attempts;
    call->tried.push_back(made.request.target());
    call->request = std::move(made.request);
    auto& provider = providers_[made.provider];
    if (dead(made.provider))
      end(call, request_result::failed);
    else if (provider.running < 10)
      begin(made.provider, call);
    else if (provider.queue.size() < 10)
      provider.queue.push_back(call);
    else
      end(call, request_result::refused);
  }

  void begin(std::size_t where, const call_pointer& call) {
    ++providers_[where].running;
    at(now_ + 10ms, [this, where, call] { finish(where, call); });
  }

  void finish(std::size_t where, const call_pointer& call) {
    auto& provider = providers_[where];
    --provider.running;
    end(call, dead(where) ? request_result::failed : request_result::answered);
    if (dead(where) || provider.queue.empty())
      return;
    const auto next = provider.queue.front();
    provider.queue.pop_front();
    begin(where, next);
  }

  void die() {
    for (auto i = std::size_t{0}; i < 2; ++i)
      for (const auto& call : std::exchange(providers_[i].queue, {}))
        end(call, request_result::failed);
  }

  void end(const call_pointer& call, request_result how) {
    call->request.end(how, now_);
    if (how == request_result::answered)
      ++result_.good[call->second];
    else
      attempt(call);
  }

  choice_fixture x_;
  std::vector<host> providers_ = std::vector<host>(4);
  time_point now_{};
  std::map<std::pair<time_point, std::uint64_t>, std::function<void()>> events_;
  std::uint64_t events_made_ = 0;
  result result_;
};

} // namespace

TEST_CASE(
  "choose: after two of four busy providers were dead for 10 s, calls succeed again") {
  for (const auto* balancer :
       {"random", "round_robin", "least_active", "weighted_least_conn",
        "shortest_response", "p2c", "consistent_hash"}) {
    CAPTURE(balancer);
    const auto x = overload_world{balancer, 1}.run();
    auto calls = 0;
    for (auto second = std::size_t{0}; second < x.calls.size(); ++second) {
      calls += x.calls[second];
      CAPTURE(second);
      if (second < 5 || second >= 20)
        CHECK(x.good[second] >= 0.95 * x.calls[second]);
    }
    CHECK(x.attempts < 1.2 * calls);
  }
}
