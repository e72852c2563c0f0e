#include "router/data/data_router_actor.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/config.hpp"
#include "actors/base/marks.hpp"
#include "router/data/call.hpp"

#include <algorithm>
#include <iterator>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;
using storage::answer_status;

constexpr auto local_deadline = 10s;
constexpr auto answer_delay_max = duration{800ms};
constexpr auto late_answer_delay_max = duration{3s}; // Spans several ticks.

// Size of a message to another node, unless a single request is larger. Other requests
// would have to wait behind larger messages.
constexpr auto chunk_bytes = std::size_t{512} << 10U;

class closings_ear final : public data_sink {
public:
  explicit closings_ear(caf::actor_addr router) : router_{std::move(router)} {}

  void take(shard_id from, std::vector<storage::data_answer> answers) override {
    auto router = caf::actor_cast<caf::strong_actor_ptr>(router_);
    for (const auto& x : answers)
      if (router)
        caf::anon_send(
          caf::actor_cast<data_router_actor>(router),
          closings_answered{from, x.id, x.status});
  }

  void lost(const node_id&) override {} // Masters are told again anyway.

private:
  caf::actor_addr router_;
};

void refuse(const forward& x, answer_status why) {
  auto answers = std::vector<storage::data_answer>{};
  for (const auto& each : x.requests)
    answers.push_back({each.id, why, {}, {}, {}});
  x.to->take(x.shard, std::move(answers));
}

/// Takes the first requests of `x` that make one message.
std::vector<storage::data_request> take_chunk(std::vector<storage::data_request>& x) {
  auto bytes = std::size_t{0};
  auto end = std::ranges::find_if(x, [&](const auto& each) {
    bytes += bytes_of(each);
    return bytes > chunk_bytes
           || (x.size() > 1 && buggify<"data: requests travel in separate messages">());
  });
  if (end == x.end())
    return std::exchange(x, {});
  if (end == x.begin())
    ++end;
  auto result = std::vector<storage::data_request>(
    std::move_iterator{x.begin()}, std::move_iterator{end});
  x.erase(x.begin(), end);
  return result;
}

duration longest_wait(const std::vector<storage::data_request>& x) {
  auto result = duration{1ms};
  for (const auto& each : x)
    result = std::max(result, each.time_left);
  return result;
}

} // namespace

const std::vector<config_key>& data_router_config::keys() {
  static const auto result = std::vector{config_section<data_router_config>{"data"}(
    "closings_interval", &data_router_config::closings_interval, {10ms, 1h},
    "Interval at which shards are told about closed client connections, so that they can "
    "free what they keep for retries. Shorter frees memory sooner, and costs a record in "
    "each shard while clients come and go.")};
  return result;
}

error data_router_config::validate() const {
  return first_error({validate_config(forwards), check_ranges(keys(), *this)});
}

data_router_metrics::data_router_metrics(metrics_registry& registry)
    : forwarded{registry.make_counter(
      "troupe_router_forwarded_total", "Data requests sent to other nodes.")},
      refused{registry.make_counter(
        "troupe_router_forwards_refused_total",
        "Data requests that could not be sent to another node.")},
      lost{registry.make_counter(
        "troupe_router_forwards_lost_total",
        "Callers whose requests to another node were lost with its link.")} {}

void data_router_state::start(const data_router_environment* environment) {
  environment_ = environment;
  forwards_.emplace(environment->config.forwards);
  metrics_.emplace(*environment->context->metrics);
  closings_sink_
    = std::make_shared<closings_ear>(caf::actor_cast<caf::actor_addr>(self_));
  self_->set_down_handler([this](const caf::down_msg& x) { on(x); });
  self_->send(
    environment->links,
    cluster::subscribe_links{caf::actor_cast<cluster::link_listener>(self_)});
  self_->send(
    environment->membership,
    cluster::subscribe_members{caf::actor_cast<cluster::member_listener>(self_)});
  self_->send(
    environment->shards,
    storage::subscribe_shards{caf::actor_cast<storage::shard_listener>(self_)});
  listen(registry::entry_kind::config);
  listen(registry::entry_kind::shard_role);
  publish();
  environment->context->clock->after(
    self_, environment->config.closings_interval, caf::tick_atom_v);
}

void data_router_state::listen(registry::entry_kind kind) {
  registry::subscribe_or_quit(self_, environment_->registry, local_deadline, {kind, {}});
}

// -- the map

std::uint64_t data_router_state::on(const registry::push& x) {
  const auto failure = x.wanted.kind == registry::entry_kind::config ? builder_.configs(x)
                                                                     : builder_.roles(x);
  for (const auto& why : failure)
    environment_->context->log.error(
      "entry for the data map ignored", "why", render(why));
  publish();
  return x.number;
}

void data_router_state::on(const cluster::member_news& x) {
  // Do not dial a node that is gone. The next request pins its link again.
  if (!present(x.about.state) && pinned_.erase(x.about.node.id) > 0)
    self_->send(environment_->links, cluster::pin_link{x.about.node.id, false});
  builder_.member(x);
  publish();
}

void data_router_state::on(const storage::replica_opened& x) {
  local_.insert_or_assign(x.shard, x.replica);
  readers_.insert_or_assign(x.shard, x.reader);
  self_->monitor(x.replica);
  publish();
}

void data_router_state::on(const storage::replica_news& x) {
  builder_.follows(x.status.shard, x.status.follows);
  publish();
}

void data_router_state::on(const subscribe_data& x) {
  listeners_.emplace(x.listener.address(), x.listener);
  self_->monitor(x.listener);
  self_->send(x.listener, data_changed{published_});
}

void data_router_state::publish() {
  auto map = builder_.build();
  if (published_ && map == published_->map && local_ == published_->local)
    return;
  auto version
    = published_ ? published_->version : environment_->snapshots->read()->version;
  published_ = std::make_shared<data_snapshot>(
    data_snapshot{version + 1, environment_->self, std::move(map), local_, readers_});
  environment_->snapshots->publish(published_);
  for (const auto& [address, listener] : listeners_)
    self_->send(listener, data_changed{published_});
}

void data_router_state::on(const caf::down_msg& x) {
  listeners_.erase(x.source);
  if (auto gone = places_.extract(x.source); !gone.empty())
    references_.erase(gone.mapped());
  std::erase_if(local_, [&](const auto& each) {
    if (each.second.address() != x.source)
      return false;
    builder_.follows(each.first, std::nullopt);
    readers_.erase(each.first);
    return true;
  });
  publish();
}

// -- requests for other nodes

void data_router_state::on(forward& x) {
  if (x.node == environment_->self) {
    serve_here(x);
    return;
  }
  // Unused links close, and a broken link is dialled again only on demand.
  if (pinned_.insert(x.node).second)
    self_->send(environment_->links, cluster::pin_link{x.node, true});
  // Refusing now tells the caller that nothing was done.
  if (cut_off_.contains(x.node)) {
    mark<"data: a request to a node without a link is refused">();
    metrics_->refused.add(x.requests.size());
    refuse(x, answer_status::not_master);
    return;
  }
  while (!x.requests.empty()) {
    auto chunk = take_chunk(x.requests);
    auto count = chunk.size();
    auto batch = forwards_->add(x.node, x.shard, x.to, chunk, now());
    if (!batch) {
      metrics_->refused.add(count);
      refuse({x.shard, x.node, std::move(chunk), x.to}, answer_status::busy);
      continue;
    }
    metrics_->forwarded.add(count);
    send({x.node, x.shard}, *batch, {x.shard, std::move(chunk)});
  }
}

// The caller's snapshot was old, or the replica has ended.
void data_router_state::serve_here(forward& x) {
  if (auto local = local_.find(x.shard); local != local_.end())
    self_->send(local->second, storage::local_requests{std::move(x.requests), x.to});
  else
    refuse(x, answer_status::not_master);
}

void data_router_state::send(
  const place& where, forwards::batch_id batch, storage::remote_requests requests) {
  auto& known = references_[where];
  if (!known.replica) {
    known.waiting.emplace_back(batch, std::move(requests));
    if (known.waiting.size() == 1)
      look_up(where);
    return;
  }
  auto deadline = longest_wait(requests.requests);
  requests.is_flat
    = actors::link_version_of(caf::actor_cast<caf::strong_actor_ptr>(known.replica))
      >= actors::batch_link_version;
  self_->request(known.replica, deadline, std::move(requests))
    .then(
      [this, where, batch] {
        if (buggify<"data: the receipt of forwarded requests is lost">())
          return failed(
            where, batch, fail(ec::deadline_exceeded, "no receipt has arrived"));
        forwards_->taken(batch);
      },
      [this, where, batch](const error& why) { failed(where, batch, why); });
}

// The links answer at once, without the network.
void data_router_state::look_up(const place& where) {
  auto wanted = cluster::refer{where.first, storage::shard_name(where.second)};
  self_->request(environment_->links, local_deadline, wanted)
    .then(
      [this, where](const caf::strong_actor_ptr& found) {
        auto& known = references_[where];
        known.replica = caf::actor_cast<storage::replica_actor>(found);
        self_->monitor(found);
        places_.insert_or_assign(caf::actor_cast<caf::actor_addr>(found), where);
        for (auto& [batch, requests] : std::exchange(known.waiting, {}))
          send(where, batch, std::move(requests));
      },
      [this, where](const error& why) {
        auto waiting = std::move(references_[where].waiting);
        references_.erase(where);
        for (const auto& [batch, requests] : waiting)
          failed(where, batch, why);
      });
}

// Some errors mean that nothing has arrived. After any other, the requests may be
// executed.
void data_router_state::failed(
  const place& where, forwards::batch_id batch, const error& why) {
  auto refused = std::optional<forwards::reply>{};
  switch (code_of(actors::ours(why))) {
    case ec::busy:
    case ec::too_large:
    case ec::malformed:
    case ec::not_remotable:
      refused = forwards_->refused(batch, answer_status::busy);
      break;
    case ec::unreachable:
    case ec::not_found:
    case ec::stale_incarnation:
      refused = forwards_->refused(batch, answer_status::not_master);
      break;
    default:
      if (auto sink = forwards_->lost(batch)) {
        metrics_->lost.add();
        sink->lost(where.first);
      }
  }
  if (refused) {
    mark<"data: forwarded requests have not arrived">();
    metrics_->refused.add(refused->answers.size());
    refused->to->take(refused->shard, std::move(refused->answers));
  }
}

void data_router_state::on(storage::remote_answers& x) {
  if (const auto delay
      = buggify_delay<"moves: answers are slower than a move">(answer_delay_max);
      delay > duration{})
    return environment_->context->clock->after(self_, delay, std::move(x));
  // The copy arrives when its requests have ended, like an answer that misses its deadline.
  if (const auto delay
      = buggify_delay<"storage: an answer outlives its request">(late_answer_delay_max);
      delay > duration{})
    environment_->context->clock->after(self_, delay, storage::remote_answers{x});
  for (auto& each : forwards_->answered(std::move(x.answers)))
    each.to->take(each.shard, std::move(each.answers));
}

void data_router_state::on(const cluster::link_news& x) {
  if (is_up(x.kind)) {
    cut_off_.erase(x.peer.id);
    return;
  }
  cut_off_.insert(x.peer.id);
  for (const auto& sink : forwards_->lost(x.peer.id)) {
    metrics_->lost.add();
    sink->lost(x.peer.id);
  }
}

// -- time

void data_router_state::tick() {
  forwards_->tick(now());
  tell_closings();
  environment_->context->clock->after(
    self_, environment_->config.closings_interval, caf::tick_atom_v);
}

void data_router_state::tell_closings() {
  const auto& map = *published_->map;
  auto due = closings_.due(map, environment_->sessions->version());
  if (due.empty())
    return;
  auto statement = environment_->sessions->state();
  for (auto shard : due) {
    const auto& route = *map.find(shard);
    auto number = closings_.told(shard, route.at, statement.version);
    auto wait = duration{environment_->config.closings_interval};
    auto word = forward{
      shard, *route.master, {{number, slot{0}, statement.what, wait}}, closings_sink_};
    on(word);
  }
}

void data_router_state::on(const closings_answered& x) {
  if (x.status == answer_status::ok)
    closings_.confirmed(x.shard, x.number);
}

data_router_actor::behavior_type make_data_router(
  data_router_actor::stateful_pointer<data_router_state> self,
  const data_router_environment* environment) {
  TROUPE_ASSERT(!environment->config.validate());
  actors::install_defaults(self, environment->context);
  auto* state = &self->state;
  state->start(environment);
  return {
    [state](const registry::push& x) { return state->on(x); },
    [state](const cluster::member_news& x) { state->on(x); },
    [state](const cluster::link_news& x) { state->on(x); },
    [state](const storage::replica_opened& x) { state->on(x); },
    [state](const storage::replica_news& x) { state->on(x); },
    [state](const subscribe_data& x) { state->on(x); },
    [state](forward& x) { state->on(x); },
    [state](storage::remote_answers& x) { state->on(x); },
    [state](const closings_answered& x) { state->on(x); },
    [state](caf::tick_atom) { state->tick(); },
  };
}

} // namespace troupe::router
