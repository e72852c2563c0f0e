// Two nodes run the same entity, and everything goes wrong that can. A counter shows whether
// a call was lost or counted twice: each `Add` returns a number that no other one returns.
// One caller has no `answered_below`, as those of 0c2b9207. Some replies are long.

#include "actors/base/random.hpp"
#include "tests/router/actors/entities/entity_fixture.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::test;
using namespace std::chrono_literals;

namespace {

constexpr auto adds_count = std::uint64_t{60};
constexpr auto model_callers_count = std::uint64_t{4};

class entity_world {
public:
  explicit entity_world(std::uint64_t seed) : random_{seed} {
    around_.config.waiting_max = 8;
    around_.config.replies_bytes_max = byte_size{std::uint64_t{256} << (seed % 4)};
    for (auto& x : nodes_)
      start(x);
  }

  void run() {
    for (std::uint64_t i = 1; i <= adds_count; ++i)
      calls_.push_back({{caller_id{uuid{1, i % model_callers_count}}, i}});
    auto steps = 0;
    while (std::ranges::any_of(calls_, [](const auto& x) { return !x.reply; })) {
      REQUIRE(++steps < 200'000);
      step();
    }
    check();
  }

private:
  struct node {
    std::unique_ptr<activation> core;
    std::uint64_t life = 0;
  };
  struct client_call {
    call_id id;
    std::optional<std::uint64_t> reply{};
    bool sent = false;
  };

  void start(node& x) {
    x.core = std::make_unique<activation>(some_entity, around_);
    ++x.life;
  }

  void step() {
    now_ += 1ms;
    if (!events_.empty() && random_.chance(0.7)) {
      // In any order, as from different actors.
      const auto which = random_.below(events_.size());
      auto event = std::move(events_[which]);
      events_.erase(events_.begin() + static_cast<std::ptrdiff_t>(which));
      event();
    } else if (!delayed_.empty() && random_.chance(0.15)) {
      std::swap(delayed_[random_.below(delayed_.size())], delayed_.back());
      const auto arrive = std::move(delayed_.back());
      delayed_.pop_back();
      arrive();
    } else if (random_.chance(0.01)) {
      start(nodes_[random_.below(2)]); // A crash. What it has sent is still under way.
    } else {
      // Mostly one of the oldest, so that replies are trimmed while repeats are under way.
      const auto open
        = std::ranges::find_if(calls_, [](const auto& x) { return !x.reply; });
      const auto end = static_cast<std::size_t>(open - calls_.begin()) + 12;
      const auto back = random_.below(random_.chance(0.8) ? 16 : end);
      send(calls_[std::min(end - std::min(back, end), calls_.size() - 1)]);
    }
  }

  // Clients also repeat calls that are still under way, or have been answered.
  void send(client_call& x) {
    auto& to = nodes_[random_.below(2)];
    const auto arrive = [this, &to, id = x.id, repeated = std::exchange(x.sent, true),
                         number = answered_below(x)] {
      const auto call = entity_call{
        .id = id,
        .is_retry = repeated,
        .deadline = now_ + 50ms,
        .answered_below = number};
      perform(to, to.core->call(call, now_));
    };
    if (random_.chance(0.2))
      delayed_.emplace_back(arrive);
    else
      arrive();
  }

  [[nodiscard]] std::uint64_t answered_below(const client_call& x) const {
    if (x.id.number % model_callers_count == 0)
      return 0;
    return std::ranges::find_if(
             calls_,
             [&x](const client_call& each) {
               return each.id.caller == x.id.caller && (!each.reply || each.id == x.id);
             })
      ->id.number;
  }

  /// Runs `what` later, unless the node has crashed by then.
  using report = std::function<activation::output(activation&)>;

  void later(node& to, report what) { later(to, to.life, std::move(what)); }
  void later(node& to, std::uint64_t life, report what) {
    events_.emplace_back([this, &to, life, what = std::move(what)] {
      if (to.life == life)
        perform(to, what(*to.core));
    });
  }

  void perform(node& at, activation::output out) {
    for (const auto& x : out.answers)
      answered(x);
    if (out.write)
      write(at, to_write(some_entity, std::move(out.write->what), 1));
    if (out.check)
      events_.emplace_back([this, &at, life = at.life] {
        later(at, life, [this, found = rows_.version()](activation& x) {
          return x.checked(found, now_);
        });
      });
    if (out.fetch)
      events_.emplace_back([this, &at, life = at.life, asked = *out.fetch] {
        later(at, life, [this, found = rows_.fetch(asked)](activation& x) {
          return x.fetched(found.state, found.replies, now_);
        });
      });
    if (out.run)
      run_call(at, *out.run);
  }

  void run_call(node& at, const activation::run& what) {
    const auto before = at.core->state();
    later(at, [this, what, before](activation& x) {
      if (random_.chance(0.05))
        return x.threw(fail(ec::internal, "chance"), now_);
      const auto count = std::to_string((before.empty() ? 0 : std::stoull(before)) + 1);
      const auto row = "call/" + std::to_string(what.which.number);
      const auto reply = count + std::string(what.which.number % 5 == 0 ? 200 : 0, ' ');
      return x.ended({reply, false, {count, {{row, count}}, {"sent"}}}, now_);
    });
  }

  void write(node& at, const storage::conditional_write& what) {
    // The node gives up, but the write is executed, sometimes much later.
    if (random_.chance(0.1)) {
      later(at, [this](activation& x) {
        return x.failed(fail(ec::deadline_exceeded, "lost"), now_);
      });
      if (random_.chance(0.7))
        events_.emplace_back([this, what] { rows_.execute(what); });
      return;
    }
    events_.emplace_back([this, &at, life = at.life, what] {
      const auto version = rows_.execute(what);
      const auto known = random_.chance(0.9);
      later(at, life, [this, version, known](activation& x) {
        return version ? x.written(known ? version : std::nullopt, now_)
                       : x.refused(now_);
      });
    });
  }

  void answered(const activation::answer& x) {
    if (!x.reply)
      return; // The client will repeat the call.
    auto& call = calls_[x.to.number - 1];
    const auto count = std::stoull(*x.reply);
    if (call.reply)
      CHECK(*call.reply == count);
    call.reply = count;
  }

  void check() const {
    auto counts = std::set<std::uint64_t>{};
    for (const auto& x : calls_)
      counts.insert(*x.reply);
    CHECK(counts.size() == adds_count);
    const auto apps = storage::slot_space{slot{0}, storage::space::app};
    CHECK(rows_.get(apps, state_key(some_entity))->bytes == std::to_string(adds_count));
    auto messages_count = std::uint64_t{0};
    for (const auto& [place, row] : rows_.rows)
      messages_count += place.first == storage::space::outbox ? 1U : 0U;
    CHECK(messages_count == adds_count);
    for (const auto& x : calls_) {
      const auto row
        = rows_.get(apps, row_key(some_entity, "call/" + std::to_string(x.id.number)));
      CHECK(row->bytes == std::to_string(*x.reply));
    }
  }

  random_source random_;
  test_surroundings around_;
  time_point now_{1h};
  slot_rows rows_;
  std::array<node, 2> nodes_;
  std::vector<client_call> calls_;
  std::vector<std::function<void()>> events_;
  std::vector<std::function<void()>> delayed_; // Attempts that arrive much later.
};

} // namespace

TEST_CASE("activation: each call counts once, whatever happens to two activations") {
  for (auto seed = std::uint64_t{1}; seed <= 200; ++seed) {
    CAPTURE(seed);
    entity_world{seed}.run();
  }
}
