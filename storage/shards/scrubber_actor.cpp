#include "storage/shards/scrubber_actor.hpp"

#include "storage/log/replica_files.hpp"
#include "storage/log/segment.hpp"
#include "storage/log/stretch_read.hpp"
#include "storage/shards/background_actor.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

scrubber_metrics::scrubber_metrics(metrics_registry& registry)
    : bytes{registry.make_counter(
      "troupe_storage_scrubbed_bytes_total",
      "Bytes of the replicas' files that were read to find damage.")},
      damages{registry.make_counter(
        "troupe_storage_scrub_damages_total", "Damaged files that were found so.")} {}

void scrubber_state::start(
  scrubber_environment environment, const scrubber_config& config) {
  in_ = std::move(environment);
  config_ = config;
  metrics_.emplace(*in_.context->metrics);
}

void scrubber_state::on(scrub_replica& x) {
  const auto shard = x.who.shard;
  replicas_.insert_or_assign(shard, std::move(x));
  if (current_ == shard)
    pieces_.clear(); // They are those of the store before.
  if (pieces_.empty())
    plan_next_replica();
}

void scrubber_state::on(const forget_replica& x) {
  replicas_.erase(x.shard);
  suspects_.erase(x.shard);
  if (current_ == x.shard)
    pieces_.clear();
}

void scrubber_state::on(const scrub_next& x) {
  if (replicas_.contains(x.shard))
    suspects_.insert(x.shard);
  if (pieces_.empty())
    plan_next_replica();
}

/// Spreads the replicas evenly over the interval.
void scrubber_state::plan_next_replica() {
  if (replicas_.empty())
    return;
  const auto share = suspects_.empty()
                       ? config_.interval / static_cast<duration::rep>(replicas_.size())
                       : duration{std::chrono::seconds{1}};
  alarm_.plan(self_, *in_.context->clock, std::max(now(), begun_at_ + share));
}

void scrubber_state::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  if (pieces_.empty())
    begin_next();
  else
    check_next();
}

void scrubber_state::begin_next() {
  if (replicas_.empty())
    return;
  auto next = current_ ? replicas_.upper_bound(*current_) : replicas_.begin();
  if (next == replicas_.end())
    next = replicas_.begin();
  current_ = suspects_.empty() ? next->first : *suspects_.begin();
  begun_at_ = now();
  // If no answer comes, the replica has just ended.
  self_->send(
    in_.log_writer,
    list_records{*current_, caf::actor_cast<record_list_listener>(self_)});
  plan_next_replica();
}

void scrubber_state::on(const records_listed& x) {
  const auto found = replicas_.find(x.of.shard);
  if (current_ != x.of.shard || found == replicas_.end())
    return;
  suspects_.erase(x.of.shard);
  pieces_.push_back({0, [this](const scrub_replica& of) {
                       report(of, check_identity(*in_.files, of.directory, of.who));
                     }});
  const auto rows = found->second.rows.lock();
  for (auto& file : rows ? rows->files() : std::vector<store_file>{})
    pieces_.push_back({file.bytes, [this, file](const scrub_replica& of) {
                         if (const auto store = of.rows.lock())
                           report(of, store->check_file(file));
                       }});
  for (const auto& each : x.records)
    pieces_.push_back(
      {each.where.bytes(), [this, each](const scrub_replica& of) {
         const auto path = in_.log_directory + "/" + segment_name(each.where.in);
         const auto key = log_key{of.who.shard, of.who.replica};
         if (!is_whole(*in_.files, path, key, each))
           self_->send(in_.log_writer, check_record{key.shard, each.first});
       }});
  check_next();
}

void scrubber_state::check_next() {
  const auto found = replicas_.find(*current_);
  if (found == replicas_.end() || pieces_.empty())
    return plan_next_replica();
  const auto next = std::move(pieces_.front());
  pieces_.pop_front();
  next.check(found->second);
  metrics_->bytes.add(next.bytes);
  if (pieces_.empty())
    return plan_next_replica();
  const auto pause = duration{std::chrono::seconds{1}} * next.bytes
                     / std::max<std::uint64_t>(config_.bytes_per_second, 1);
  alarm_.plan(self_, *in_.context->clock, now() + pause);
}

void scrubber_state::report(const scrub_replica& of, const error& why) {
  if (!why)
    return;
  metrics_->damages.add();
  in_.context->log.error(
    "damage was found in a file", "shard", of.who.shard, "why", render(why));
  if (why == ec::corrupt)
    self_->send_exit(of.replica, why);
}

scrubber_actor::behavior_type make_scrubber(
  scrubber_actor::stateful_pointer<scrubber_state> self, scrubber_environment environment,
  const scrubber_config& config) {
  actors::install_defaults(self, environment.context);
  run_in_background(*self);
  auto* state = &self->state;
  state->start(std::move(environment), config);
  return {
    [state](scrub_replica& x) { state->on(x); },
    [state](const forget_replica& x) { state->on(x); },
    [state](const scrub_next& x) { state->on(x); },
    [state](const records_listed& x) { state->on(x); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::storage
