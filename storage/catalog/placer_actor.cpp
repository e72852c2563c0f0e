#include "storage/catalog/placer_actor.hpp"

#include "storage/catalog/catalog_wire.hpp"

#include <algorithm>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

// Shorter than `placer_config::answer_within`.
constexpr auto request_deadline = 5s;

// The placer writes as a client of its own. Ports number their connections upwards and
// close those below a bound. This one ends only with the node's incarnation.
constexpr auto connection = std::uint64_t{1} << 63;

// Limit for answers of the registry of this node. A later one means that the process is
// stuck.
constexpr auto subscription_deadline = 10s;

/// Passes answers to the placer without keeping it alive.
class placer_sink final : public answer_sink {
public:
  explicit placer_sink(const placer_actor& to)
      : to_{caf::actor_cast<caf::actor_addr>(to)} {}

  void take(shard_id, std::vector<data_answer> answers) override {
    if (auto to = caf::actor_cast<placer_actor>(to_))
      caf::anon_send(to, placer_answers{std::move(answers)});
  }

private:
  caf::actor_addr to_;
};

} // namespace

void placer_state::start(placer_environment environment, placer core) {
  in_ = std::move(environment);
  core_.emplace(std::move(core));
  // From the clock, so that a node started from an old copy of its data reuses no number.
  last_request_ = static_cast<std::uint64_t>(
    in_.context->clock->wall_time().time_since_epoch() / 1us);
  first_open_ = last_request_ + 1;
  sink_ = std::make_shared<placer_sink>(placer_actor{self_});
  self_->send(
    in_.membership,
    cluster::subscribe_members{caf::actor_cast<cluster::member_listener>(self_)});
  subscribe(registry::entry_kind::config);
  subscribe(registry::entry_kind::shard_role);
}

void placer_state::subscribe(registry::entry_kind kind) {
  registry::subscribe_or_quit(self_, in_.registry, subscription_deadline, {kind, {}});
}

// -- news

std::uint64_t placer_state::on(const registry::push& x) {
  auto unread = std::vector<error>{};
  auto out = core_->entries(x, now(), in_.context->clock->wall_time(), unread);
  for (const auto& why : unread)
    in_.context->log.warn("an entry was ignored", "why", render(why));
  perform(std::move(out));
  return x.number;
}

void placer_state::on(const replica_opened& x) {
  if (x.shard == catalog_shard)
    catalog_ = x.replica;
}

void placer_state::on(const replica_news& x) {
  if (x.status.shard != catalog_shard)
    return;
  const auto held = x.status.role == replica_role::master && x.status.announced;
  perform(core_->mastership(held, now()));
}

void placer_state::tick(std::uint64_t number) {
  if (alarm_.rings(number))
    perform(core_->tick(now()));
}

// -- requests

placing_report placer_state::on(const placing_query& x) const {
  return core_->report(x.orders, now(), in_.context->clock->wall_time());
}

caf::result<std::size_t> placer_state::on(const await_emptied& x) {
  auto promise = self_->make_response_promise<std::size_t>();
  for_emptied_.push_back({x, now() + x.within, promise});
  perform(core_->tick(now()));
  return promise;
}

caf::result<shard_role_entry> placer_state::on(const await_master& x) {
  if (x.shard != catalog_shard && !core_->info().is_placed(x.shard))
    return fail(
      ec::not_found,
      "there is no shard " + to_string(x.shard) + "; 'shards' lists the shards");
  auto promise = self_->make_response_promise<shard_role_entry>();
  for_masters_.push_back({x, now() + x.within, promise});
  perform(core_->tick(now()));
  return promise;
}

time_point placer_state::answer_waiters() {
  auto result = time_point::max();
  std::erase_if(for_emptied_, [&](auto& x) {
    const auto remaining = core_->replicas_on(x.what.node, now());
    const auto waits = remaining > 0 && now() < x.until;
    if (waits)
      result = std::min(result, x.until);
    else
      x.promise.deliver(remaining);
    return !waits;
  });
  std::erase_if(for_masters_, [&](auto& x) {
    const auto master = core_->info().master_of(x.what.shard);
    const auto is_there = master && master->at > x.what.after;
    if (is_there)
      x.promise.deliver(*master);
    else if (now() >= x.until)
      x.promise.deliver(fail(
        ec::unreachable, "shard " + to_string(x.what.shard)
                           + " has no master now; try again when 'shards' shows one"));
    else
      result = std::min(result, x.until);
    return is_there || now() >= x.until;
  });
  return result;
}

// -- the catalog

// Answers to earlier requests are ignored from here on.
void placer_state::put(const std::vector<catalog_put>& puts) {
  first_open_ = last_request_ + 1;
  failure_.clear();
  versions_.assign(puts.size(), std::nullopt);
  unanswered_ = puts.size();
  auto requests = std::vector<data_request>{};
  for (const auto& x : puts) {
    const auto number = ++last_request_;
    const auto request = request_id{{in_.self, in_.incarnation, connection}, number};
    requests.push_back(
      {number, catalog_slot, write_of(x, request, first_open_), request_deadline});
  }
  self_->send(catalog_, local_requests{std::move(requests), sink_});
}

void placer_state::on(const placer_answers& x) {
  for (const auto& answer : x.what) {
    if (answer.id < first_open_ || unanswered_ == 0)
      continue;
    versions_.at(answer.id - first_open_) = version_in(answer);
    if (--unanswered_ == 0)
      finish();
  }
}

std::optional<std::uint64_t> placer_state::version_in(const data_answer& x) {
  if (x.status != answer_status::ok) {
    failure_ = to_string(x.status);
    return std::nullopt;
  }
  const auto reply = decode_catalog_reply(x.reply);
  if (!reply)
    failure_ = render(reply.error());
  else if (reply->status == catalog_status::refused)
    failure_ = reply->why;
  else if (reply->status == catalog_status::ok)
    return x.at.seq.value();
  return std::nullopt;
}

void placer_state::finish() {
  first_open_ = last_request_ + 1;
  if (failure_.empty()) {
    perform(core_->written(versions_, now()));
    return;
  }
  in_.context->log.info("placements cannot be written; trying again", "why", failure_);
  perform(core_->failed(now()));
}

// -- output

void placer_state::perform(placer::output out) {
  if (!out.puts.empty())
    put(out.puts);
  for (const auto& text : out.begun) {
    in_.context->log.info("placement", "change", text);
    in_.note(text);
  }
  if (out.handover)
    in_.hand_over(self_, *out.handover, [this, what = *out.handover](const error& why) {
      if (why)
        in_.context->log.info(
          "a mastership stays where it is", "shard", what.shard, "why", render(why));
      perform(
        why ? core_->handover_failed(what.to.node, now())
            : core_->handed_over(what.to.node, now()));
    });
  if (out.failure && !out.failure->empty())
    in_.context->log.warn("shards cannot be placed as they should", "why", *out.failure);
  alarm_.plan(self_, *in_.context->clock, std::min(out.wake_at, answer_waiters()));
}

placer_actor::behavior_type make_placer(
  placer_actor::stateful_pointer<placer_state> self, placer_environment environment,
  placer core) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(std::move(environment), std::move(core));
  return {
    [state](const cluster::member_news& x) { state->on(x); },
    [state](const registry::push& x) { return state->on(x); },
    [state](const replica_opened& x) { state->on(x); },
    [state](const replica_news& x) { state->on(x); },
    [state](const placing_query& x) { return state->on(x); },
    [state](plan_shard x) -> caf::result<placement> { return state->on(x); },
    [state](const await_emptied& x) { return state->on(x); },
    [state](const await_master& x) { return state->on(x); },
    [state](const placer_answers& x) { state->on(x); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::storage
