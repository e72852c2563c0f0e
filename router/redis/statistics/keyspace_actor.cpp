#include "router/redis/statistics/keyspace_actor.hpp"

#include "actors/parts/ask_admin_actor.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/databases/directory.hpp"
#include "router/redis/statistics/statistics.pb.h"

#include <atomic>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::redis {

namespace {

constexpr auto metrics_interval = duration{std::chrono::seconds{5}};
constexpr auto ticks_between_sizes = std::uint64_t{3};

/// Sizes and counts are fetched at the same time, and arrive on any threads.
struct report_under_way {
  std::shared_ptr<const database_list> list;
  std::string set;
  std::shared_ptr<keyspace_totals> totals;
  std::optional<counts_by_database> own; ///< Instead of those in the totals.
  database_sizes sizes;
  std::function<void(keyspace_report)> done;
  std::atomic<int> missing = 2;

  void one_less() {
    if (--missing > 0)
      return;
    auto result = keyspace_report{};
    for (auto number = std::uint32_t{0}; number < databases_per_set; ++number)
      if (const auto place = list->find(set, number))
        result.push_back(
          {number, place->terms, sizes[number],
           own ? (*own)[place->terms.id] : totals->since_reset(place->terms.id)});
    done(std::move(result));
  }
};

class keyspace_state {
public:
  static inline constexpr const char* name = "keyspace";
  using pointer = keyspace_actor::stateful_pointer<keyspace_state>;

  explicit keyspace_state(pointer self) : self_{self} {}

  void start(const parts::environment* node) {
    node_ = node;
    keyspace_ = node->locator->get<cluster_keyspace*>();
    metrics_ = node->locator->get<std::shared_ptr<database_metrics>>();
    node->context.clock->after(self_, metrics_interval, caf::tick_atom_v);
  }

  void on(const counts_request& x) {
    next_round_.push_back(x.waiter);
    begin_round();
  }

  caf::typed_response_promise<caf::ok_atom> on(const outside_work& x) {
    auto promise = self_->make_response_promise<caf::ok_atom>();
    const auto number = ++last_work_;
    works_.emplace(number, promise);
    // A weak handle, because the callback may outlive the actor system's actors.
    x.start([number, address = self_->address()] {
      if (const auto self = caf::actor_cast<keyspace_actor>(address))
        caf::anon_send(self, outside_work_finished{number});
    });
    return promise;
  }

  void on(const outside_work_finished& x) {
    if (auto found = works_.extract(x.number))
      found.mapped().deliver(caf::ok_atom_v);
  }

  void tick() {
    auto& directory = keyspace_->directory();
    const auto list = directory.list();
    metrics_->show_counts(*list, keyspace_->own_counts());
    if (tick_count_++ % ticks_between_sizes == 0)
      for (const auto& set : list->sets())
        directory.one_slot_sizes(
          set, [metrics = std::weak_ptr{metrics_}, list,
                set](const expected<database_sizes>& sizes) {
            if (const auto target = metrics.lock(); target && sizes)
              target->show_sizes(*list, set, *sizes);
          });
    node_->context.clock->after(self_, metrics_interval, caf::tick_atom_v);
  }

private:
  void begin_round() {
    if (!round_.empty() || next_round_.empty())
      return;
    round_ = std::exchange(next_round_, {});
    // After a failure the totals have the last known counts.
    parts::ask_admin(
      self_, *node_->names, v1::RedisCountsQuery{}, node_counts_deadline * 3 / 2,
      [this](const expected<v1::RedisCountsQuery::Reply>&) {
        round_.clear();
        begin_round();
      });
  }

  pointer self_;
  const parts::environment* node_ = nullptr;
  cluster_keyspace* keyspace_ = nullptr;
  std::shared_ptr<database_metrics> metrics_;
  std::uint64_t tick_count_ = 0;

  // A connection has one INFO under way, so their number bounds these.
  std::vector<std::shared_ptr<void>> round_;
  std::vector<std::shared_ptr<void>> next_round_;

  std::uint64_t last_work_ = 0;
  std::map<std::uint64_t, caf::typed_response_promise<caf::ok_atom>> works_;
};

keyspace_actor::behavior_type
make_keyspace(keyspace_state::pointer self, const parts::environment* node) {
  actors::install_defaults(self, &node->context);
  auto* state = &self->state;
  state->start(node);
  return {
    [state](const counts_request& x) { state->on(x); },
    [state](const outside_work& x) { return state->on(x); },
    [state](const outside_work_finished& x) { state->on(x); },
    [state](caf::tick_atom) { state->tick(); },
  };
}

} // namespace

keyspace_actor spawn_keyspace(caf::actor_system& engine, const parts::environment& in) {
  return engine.spawn(make_keyspace, &in);
}

database_directory& cluster_keyspace::directory() const {
  return *locator_.get<database_directory*>();
}

counts_by_database cluster_keyspace::own_counts() const {
  return counts_in(locator_.get<const string_evaluator*>()->statistics());
}

void cluster_keyspace::after_next_round(std::function<void()> next) const {
  auto waiter
    = std::shared_ptr<void>{nullptr, [next = std::move(next)](void*) { next(); }};
  if (const auto actor = locator_.get<keyspace_actor>())
    caf::anon_send(actor, counts_request{std::move(waiter)});
}

void cluster_keyspace::report(
  const port_client& client, std::function<void(keyspace_report)> done) {
  const auto under_way = std::make_shared<report_under_way>();
  under_way->list = directory().list();
  under_way->set = client.database_set;
  under_way->totals = totals_;
  under_way->done = std::move(done);
  // Cluster clients add up the numbers of all masters.
  if (client.own_shards_only) {
    under_way->own = own_counts();
    under_way->one_less();
  } else {
    after_next_round([under_way] { under_way->one_less(); });
  }
  directory().recent_sizes(
    client.database_set, client.own_shards_only, [under_way](database_sizes x) {
      under_way->sizes = std::move(x);
      under_way->one_less();
    });
}

void cluster_keyspace::reset_counts(
  const port_client& client, std::function<void()> done) {
  after_next_round([totals = totals_, list = directory().list(),
                    set = client.database_set, done = std::move(done)] {
    for (auto number = std::uint32_t{0}; number < databases_per_set; ++number)
      if (const auto place = list->find(set, number))
        totals->reset(place->terms.id);
    done();
  });
}

} // namespace troupe::router::redis
