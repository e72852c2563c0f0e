#include "actors/base/random.hpp"
#include "router/front/cache/purge_tracker.hpp"
#include "router/front/cache/store.hpp"
#include "tests/router/front/cache/bodies.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

/// Fronts with real stores and trackers, a catalog, and a server whose pages have ascending versions.
class purging_cluster {
public:
  purging_cluster(std::uint64_t seed, double loss) : random_{seed}, loss_{loss} {
    for (std::size_t i = 0; i < fronts_.size(); ++i)
      start(i);
  }

  void run_for(duration time) {
    const auto end = now_ + time;
    while (!events_.empty() && events_.begin()->first <= end) {
      auto next = events_.extract(events_.begin());
      now_ = next.key();
      next.mapped()();
    }
    now_ = end;
  }

  /// A new process, with a clock that is up to 2 % wrong.
  void start(std::size_t i, duration without_catalog_until = {}) {
    kill(i);
    const auto rate = 0.98 + 0.04 * random_.uniform();
    fronts_.at(i) = std::make_shared<front>(std::to_string(i), rate);
    const auto x = fronts_.at(i);
    x->without_catalog_until = without_catalog_until;
    perform(x, x->tracker.use_cache(true, clock_of(*x)));
  }

  void kill(std::size_t i) {
    if (fronts_.at(i))
      fronts_.at(i)->is_dead = true;
  }

  void hurt_one() {
    const auto i = random_.below(fronts_.size());
    const auto until = now_ + random_.between(duration{0}, duration{7s});
    const auto kind = random_.below(5);
    if (kind == 0)
      start(i, random_.chance(0.5) ? until : duration{});
    else if (kind == 1)
      fronts_.at(i)->paused_until = until;
    if (kind == 2 || kind == 4)
      fronts_.at(i)->without_peers_until = until;
    if (kind == 3 || kind == 4)
      fronts_.at(i)->without_catalog_until = until;
  }

  /// Changes a page at the server, and purges it. `ballast` more labels overflow the record.
  void change_page(std::size_t at, std::size_t ballast = 0) {
    const auto page = random_.below(versions_.size());
    const auto version = ++versions_.at(page);
    const auto x = fronts_.at(at);
    auto labels = std::vector{label_of_tag(std::to_string(page))};
    while (labels.size() <= ballast)
      labels.push_back(
        label_of_tag(std::string(250, 'z') + std::to_string(labels.size())));
    at_front(x, 0s, [this, x, page, version, labels] {
      const auto done
        = [this, page, version, began = now_](const purge_tracker::ending& y) {
            if (y.has_failed)
              return;
            purged_.at(page) = std::max(purged_.at(page), version);
            purge_times.push_back(now_ - began);
          };
      perform(x, x->tracker.purge(request(done), labels, clock_of(*x)));
    });
  }

  void visit_all() {
    for (const auto& x : fronts_)
      if (!x->is_dead && now_ >= x->paused_until) {
        const auto page = random_.below(versions_.size());
        visit(x, page, purged_.at(page), clock_of(*x));
      }
  }

  [[nodiscard]] random_source& random() { return random_; }

  std::vector<duration> purge_times;
  std::size_t hit_count = 0;
  std::size_t untrusted_hit_count = 0;
  std::size_t old_page_count = 0;
  purge_record record;

private:
  struct front {
    front(const std::string& name, double clock_rate) : tracker{name}, rate{clock_rate} {}
    purge_tracker tracker;
    page_store store{1 << 20};
    double rate;
    bool is_dead = false;
    time_point alarm = time_point::max();
    duration paused_until{}, without_peers_until{}, without_catalog_until{};
  };
  using front_ptr = std::shared_ptr<front>;
  using task = std::function<void()>;
  using ended = std::function<void(const purge_tracker::ending&)>;

  [[nodiscard]] time_point clock_of(const front& x) const {
    return time_point{std::chrono::duration_cast<duration>(now_ * x.rate)};
  }

  duration delay() {
    const auto most = random_.chance(loss_) ? duration{600ms} : duration{2ms};
    return random_.between(duration{100us}, most);
  }

  std::uint64_t request(ended done) {
    requests_.push_back(std::move(done));
    return requests_.size();
  }

  void at_front(const front_ptr& x, duration after, const task& what) {
    events_.emplace(now_ + after, [this, x, what] {
      if (now_ < x->paused_until)
        at_front(x, x->paused_until - now_ + delay(), what);
      else if (!x->is_dead)
        what();
    });
  }

  /// `execute` runs at the catalog, and returns what the front does with the answer.
  void ask_catalog(const front_ptr& x, const std::function<task()>& execute) {
    const auto fail = [this, x] {
      at_front(x, 750ms, [this, x] { perform(x, x->tracker.failed(clock_of(*x))); });
    };
    if (now_ < x->without_catalog_until || random_.chance(loss_))
      return fail();
    events_.emplace(now_ + delay(), [this, x, execute, fail] {
      const auto answer = execute();
      if (random_.chance(loss_))
        fail();
      else
        at_front(x, delay(), answer);
    });
  }

  void send(const front_ptr& from, const front_ptr& to, const task& what) {
    if (now_ >= from->without_peers_until && now_ >= to->without_peers_until)
      if (!random_.chance(loss_))
        at_front(to, delay(), what);
  }

  void
  ask_peer(const front_ptr& x, const purge_tracker::confirm_request& confirm_request) {
    const auto peer = fronts_.at(std::stoul(confirm_request.node));
    const auto done = [this, x, peer, confirm_request](const purge_tracker::ending& y) {
      if (!y.has_failed)
        send(peer, x, [this, x, confirm_request] {
          perform(x, x->tracker.confirmed(confirm_request, clock_of(*x)));
        });
    };
    send(x, peer, [this, peer, done, number = confirm_request.number] {
      perform(peer, peer->tracker.confirm(request(done), number, clock_of(*peer)));
    });
  }

  void perform(const front_ptr& x, const purge_tracker::output& out) {
    for (const auto& label : out.remove)
      x->store.purge(label);
    if (out.trust_until)
      x->store.trust_until(*out.trust_until);
    if (out.put)
      ask_catalog(x, [this, x, put = *out.put]() -> task {
        if (put.expected != version_)
          return [this, x] { perform(x, x->tracker.failed(clock_of(*x))); };
        record = decode_purges(encode_purges(put.record)).value();
        ++version_;
        return [this, x] { perform(x, x->tracker.written(clock_of(*x))); };
      });
    if (out.read)
      ask_catalog(x, [this, x]() -> task {
        return [this, x, version = version_, seen = record] {
          perform(x, x->tracker.seen(version, seen, clock_of(*x)));
        };
      });
    for (const auto& confirm_request : out.confirm_requests)
      ask_peer(x, confirm_request);
    for (const auto& ending : out.endings)
      requests_.at(ending.request - 1)(ending);
    if (out.wake_at < x->alarm) {
      x->alarm = out.wake_at;
      at_front(x, out.wake_at - clock_of(*x) + 1us, [this, x, alarm = x->alarm] {
        if (x->alarm != alarm)
          return;
        x->alarm = time_point::max();
        perform(x, x->tracker.tick(clock_of(*x)));
      });
    }
  }

  /// `least` is the version that was purged when the request arrived.
  void visit(const front_ptr& x, std::size_t page, std::size_t least, time_point since) {
    const auto key = std::to_string(page);
    const auto check
      = [this, weak = std::weak_ptr{x}, page, least, since](const fetch_result& got) {
          const auto at = weak.lock();
          if (!got.page)
            return visit(at, page, least, since);
          ++(at->store.is_trusted(clock_of(*at)) ? hit_count : untrusted_hit_count);
          old_page_count += std::stoul(got.page->etag) < least ? 1U : 0U;
        };
    const auto head = request_head{};
    const auto query = page_store::query{key, head, clock_of(*x), 300ms, since};
    const auto found = x->store.find(query);
    if (found.is == page_store::finding::kind::fresh)
      return check({fetch_end::page, found.page});
    if (found.is == page_store::finding::kind::wait)
      return x->store.wait(*found.flight, query, check);
    if (!found.flight)
      return;
    const auto fetched = std::make_shared<cached_page>(cached_page{
      .body = body_in(x->store, ""),
      .etag = std::to_string(versions_.at(page)),
      .labels = {label_of_tag(key)},
      .fresh_until = time_point::max()});
    at_front(
      x, random_.between(duration{1ms}, duration{500ms}), [this, x, found, fetched] {
        for (const auto& tell :
             x->store.end(found.flight, {fetch_end::page, fetched}, clock_of(*x)))
          tell();
      });
  }

  random_source random_;
  double loss_;
  duration now_{};
  std::multimap<duration, task> events_;
  std::vector<front_ptr> fronts_{4};
  std::vector<ended> requests_;
  std::uint64_t version_ = 0;
  std::vector<std::size_t> versions_{0, 0, 0};
  std::vector<std::size_t> purged_{0, 0, 0}; // No page may have an earlier version.
};

TEST_CASE("purge_tracker: after a purge has returned, no node serves the old page") {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    INFO("seed ", seed);
    auto cluster = purging_cluster{seed, static_cast<double>(seed % 3) * 0.05};
    for (auto step = 0; step < 3'000; ++step) {
      cluster.run_for(20ms);
      cluster.visit_all();
      if (cluster.random().chance(0.008))
        cluster.hurt_one();
      const auto ballast = cluster.random().chance(0.05) ? 40U : 0U;
      if (cluster.random().chance(0.02))
        cluster.change_page(cluster.random().below(4), ballast);
    }
    REQUIRE(cluster.old_page_count == 0);
    CHECK(cluster.hit_count > 3'000);
    CHECK(cluster.untrusted_hit_count > 0);
    CHECK(cluster.purge_times.size() > 20);
  }
}

TEST_CASE(
  "purge_tracker: a purge waits for the lease of a dead node, and later ones do not") {
  auto cluster = purging_cluster{1, 0};
  const auto time_of_purge = [&] {
    cluster.change_page(0);
    cluster.run_for(5s);
    return std::exchange(cluster.purge_times, {}).at(0);
  };
  cluster.run_for(1s);
  CHECK(time_of_purge() < 50ms);
  cluster.kill(3);
  const auto waited = time_of_purge();
  CHECK(waited > 2s);
  CHECK(waited < 2'300ms);
  CHECK(cluster.record.fronts.size() == 3);
  CHECK(time_of_purge() < 50ms);
}

TEST_CASE(
  "purge_tracker: a purge fails while the catalog is silent, and is written later") {
  auto tracker = purge_tracker{"a"};
  const auto t0 = time_point{};
  CHECK(tracker.tick(t0).wake_at == time_point::max());
  CHECK(tracker.purge(1, {"all"}, t0).read);
  const auto late = t0 + purge_tracker::timeout;
  CHECK(tracker.tick(late).endings.at(0).has_failed);
  CHECK(tracker.seen(0, {}, late).put.value().record == purge_record{1, {"all"}, {}});
}

TEST_CASE(
  "purge_tracker: a front that has missed labels, or sees fewer, empties its cache") {
  auto tracker = purge_tracker{"a"};
  const auto removed = [&](std::uint64_t last) {
    return tracker.seen(1, {last, {"x", "y"}, {}}, time_point{}).remove;
  };
  using labels = std::vector<std::string>;
  CHECK(removed(5) == labels{"all"});
  CHECK(removed(6) == labels{"y"});
  CHECK(removed(9) == labels{"all"});
  CHECK(removed(8) == labels{"all"});
}

} // namespace
} // namespace troupe::router
