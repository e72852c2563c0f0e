/// The queue with far more messages than fit into its memory, and events in a random order.
#include "actors/base/random.hpp"
#include "router/actors/entities/entity_rows.hpp"
#include "router/actors/outbox/outbox_queue.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

class outbox_model {
public:
  explicit outbox_model(std::uint64_t seed) : random_{seed} {
    config_.messages_max = 32;
    change_master();
  }

  /// One write of a random entity.
  void send(const std::string& service) {
    const auto sender = below(6);
    const auto name = entity_name{"shop.Shelf", std::to_string(sender)};
    auto added = std::vector<stored_message>{};
    ++version_;
    for (auto position = 1U, count = 1 + below(4); position <= count; ++position) {
      const auto to = std::to_string(below(2));
      const auto lane = (service + name.key).append(to);
      const auto where = message_place{
        slot{static_cast<std::uint16_t>(sender / 2)},
        state_key(name) + 'm' + std::to_string(random_())};
      const auto bytes = encode(
        {.service = service,
         .method = "Enter",
         .content = std::to_string(sent[lane]++),
         .from = lane,
         .to_entity = to,
         .order = {0, position}});
      added.push_back(rows[where] = {where, bytes, version_});
    }
    perform(queue_->added(std::move(added), now_));
  }

  void change_master() {
    pending_.clear();
    queue_ = std::make_unique<outbox_queue>(config_);
    perform(queue_->tick(now_));
  }

  void step() {
    now_ += std::chrono::milliseconds{pending_.empty() ? 100 : 1};
    if (queue_->wake_at() <= now_)
      perform(queue_->tick(now_));
    if (pending_.empty())
      return;
    std::swap(pending_[below(pending_.size())], pending_.back());
    const auto next = std::move(pending_.back());
    pending_.pop_back();
    perform(next());
  }

  [[nodiscard]] std::uint32_t below(std::size_t limit) {
    return static_cast<std::uint32_t>(random_() % limit);
  }

  std::map<message_place, stored_message> rows;
  std::map<std::string, int> sent; // By lane.
  std::map<std::string, int> executed;
  std::set<std::string> down;
  std::size_t size_max = 0;

private:
  void perform(const outbox_queue::output& out) {
    size_max = std::max(size_max, queue_->size());
    auto previous = -1;
    for (const auto& x : out.deliveries) {
      const auto number = std::stoi(x.message->content);
      deliver(x.what, *x.message, x.follows ? previous : -1);
      previous = number;
    }
    for (const auto& x : out.removals)
      pending_.emplace_back([this, x] {
        const auto done = below(10) > 0;
        if (done)
          rows.erase(x);
        return queue_->removed(x, done, now_);
      });
    if (out.read)
      read(*out.read);
  }

  /// As an entity does it.
  void
  deliver(const message_place& where, const outgoing_message& what, int predecessor) {
    pending_.emplace_back([this, where, what, predecessor] {
      if (down.contains(what.service))
        return queue_->failed(where, fail(ec::unreachable, "down"), now_);
      const auto number = std::stoi(what.content);
      auto& next = executed[what.from];
      if (number >= next && (predecessor >= next || below(20) == 0))
        return queue_->failed(where, fail(ec::busy, "not now"), now_);
      if (number >= next)
        REQUIRE(number == next++);
      return below(20) == 0 ? queue_->failed(where, fail(ec::link_lost, "lost"), now_)
                            : queue_->acknowledged(where, now_);
    });
  }

  /// The page is read at once, and arrives later.
  void read(const outbox_reading::page& what) {
    auto page = std::vector<stored_message>{};
    auto next = std::optional<message_place>{};
    for (auto x = rows.lower_bound(what.from);
         x != rows.end() && x->first.in <= what.last && !next; ++x)
      if (page.size() < 16)
        page.push_back(x->second);
      else
        next = x->first;
    pending_.emplace_back([this, page, next] {
      return below(20) == 0 ? queue_->page_failed(now_)
                            : queue_->page_read(page, next, now_);
    });
  }

  random_source random_;
  outbox_config config_;
  std::unique_ptr<outbox_queue> queue_;
  std::vector<std::function<outbox_queue::output()>> pending_;
  time_point now_{std::chrono::hours{1}};
  std::uint64_t version_ = 1;
};

} // namespace

TEST_CASE("outbox_queue: a backlog beyond the memory arrives whole and in order") {
  for (auto seed = 1U; seed <= 20; ++seed) {
    CAPTURE(seed);
    auto model = outbox_model{seed};
    model.down = {"shop.Down"};
    for (auto i = 0; i < 600; ++i) {
      if (model.below(4) == 0)
        model.send(model.below(2) == 0 ? "shop.Down" : "shop.Up");
      if (model.below(200) == 0)
        model.change_master();
      model.step();
    }
    const auto is_up_done = [&] {
      return std::ranges::all_of(model.sent, [&](const auto& x) {
        return x.first.starts_with("shop.Down") || model.executed[x.first] == x.second;
      });
    };
    for (auto i = 0; i < 50'000 && !is_up_done(); ++i)
      model.step();
    CHECK(is_up_done());
    model.down.clear();
    for (auto i = 0; i < 50'000 && !model.rows.empty(); ++i)
      model.step();
    CHECK(model.rows.empty());
    CHECK(model.executed == model.sent);
    CHECK(model.size_max < 3 * 32); // What is under way to each service stays, too.
  }
}

} // namespace troupe::router::test
