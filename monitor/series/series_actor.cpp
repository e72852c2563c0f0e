#include "monitor/series/series_actor.hpp"

#include "router/data/ask_data.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;

const auto file_name = std::string{"METRICS"};
constexpr auto file_bytes_max = std::size_t{1} << 30;

// All nodes end their minutes at the same time. They write within this time.
constexpr auto spread = duration{3s};

constexpr auto request_deadline = duration{10s};
constexpr auto retry_after = duration{1s};
constexpr auto last_retry_after = duration{50ms}; // While the node waits for its end.

unwritten_minute encoded(incarnation at, const recorded_minute& x, bool last) {
  auto result = unwritten_minute{at, x.number, last, {}};
  for (const auto& [service, rows] : x.groups)
    result.groups[service] = {encode(rows.minute), encode(rows.hour)};
  return result;
}

/// Returns how many records the last slave does not have on disk; 0 if this is no master.
std::uint64_t lag_of(const storage::replica_status& x) {
  auto result = std::uint64_t{0};
  for (const auto& peer : x.peers)
    if (peer.heard && peer.durable < x.end)
      result = std::max(result, x.end.value() - peer.durable.value());
  return result;
}

router::data_write_request to_request(slot in, storage::conditional_write x) {
  auto result = router::data_write_request{};
  result.in = in;
  result.what = std::move(x);
  result.mode = storage::ack_mode::quorum; // Whatever the shard's own is.
  return result;
}

router::data_read_request to_request(slot in, std::string key) {
  auto result = router::data_read_request{};
  result.in = in;
  result.keys = {std::move(key)};
  result.what = storage::row_fetch{storage::space::app, false};
  return result;
}

} // namespace

void series_state::start(const series_environment* environment, random_source random) {
  environment_ = environment;
  random_.emplace(random);
  const auto& context = *environment->context;
  auto& kept = environment->memory;
  const auto is_first = !kept.writer;
  if (is_first) {
    kept.recorder.emplace(now(), context.clock->wall_time());
    kept.writer.emplace(
      environment->self.id, environment->self.name.value(), environment->config);
  }
  recorder_ = &*kept.recorder;
  writer_ = &*kept.writer;
  dropped_ = {
    &context.metrics->make_counter(
      "troupe_monitor_dropped_intervals_total",
      "Minutes whose metrics were dropped, because no shard could store them."),
    &context.metrics->make_counter(
      "troupe_monitor_dropped_minutes_total",
      "The former name of troupe_monitor_dropped_intervals_total.")};
  if (is_first)
    load();
  measure_lags();
  plan();
}

// -- what no metric says

node_load series_state::load_of_node() const {
  return {
    environment_->usage != nullptr ? environment_->usage() : process_usage{}, lags_};
}

void series_state::measure_lags() {
  self_->request(environment_->shards, request_deadline, storage::atom::list_shards_v)
    .then(
      [this](const storage::node_replicas& x) {
        lags_.clear();
        for (const auto& replica : x.replicas)
          if (const auto lag = lag_of(replica); lag > 0)
            lags_[to_string(replica.shard)] = lag;
      },
      [this](const error&) { lags_.clear(); });
}

// -- the file

void series_state::load() {
  const auto bytes = read_file(*environment_->disk, file_name, file_bytes_max);
  if (!bytes && bytes.error() == ec::not_found)
    return;
  environment_->memory.has_file = true;
  auto found = bytes ? decode_unwritten(as_text(*bytes))
                     : expected<std::deque<unwritten_minute>>{bytes.error()};
  if (!found) {
    environment_->context->log.warn("old metrics are lost", "why", found.error());
    return;
  }
  for (auto& x : *found)
    count_dropped(writer_->add(std::move(x)));
}

void series_state::end() {
  if (ending_)
    std::exchange(ending_, std::nullopt)->deliver(caf::ok_atom_v);
}

// -- minutes

void series_state::count_dropped(std::uint64_t minutes) {
  for (auto* x : dropped_)
    x->add(minutes);
}

void series_state::record(const recorded_minute& x, bool last) {
  count_dropped(writer_->add(encoded(environment_->self.incarnation, x, last)));
}

void series_state::plan() {
  const auto& context = *environment_->context;
  auto next
    = end_by_ ? *end_by_ : now() + recorder_->time_left(context.clock->wall_time());
  if (!writing_ && !writer_->unwritten().empty())
    next = std::min(next, write_at_);
  alarm_.plan(self_, *context.clock, next);
}

void series_state::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  const auto& context = *environment_->context;
  if (end_by_ && *end_by_ <= now()) {
    end();
    return;
  }
  if (!end_by_ && recorder_->is_over(context.clock->wall_time())) {
    record(
      recorder_->end_minute(
        context.metrics->snapshot(), load_of_node(), now(), context.clock->wall_time()),
      false);
    measure_lags();
    write_at_ = now() + random_->between(duration{}, spread);
  }
  write_more();
}

caf::result<caf::ok_atom> series_state::finish() {
  ending_ = self_->make_response_promise<caf::ok_atom>();
  auto result = *ending_;
  end_by_ = now() + environment_->config.finish_max;
  record(
    recorder_->finish(environment_->context->metrics->snapshot(), load_of_node(), now()),
    true);
  // The file comes first, because the node may end before the shards answer.
  environment_->memory.has_file = true;
  const auto bytes = encode(writer_->unwritten());
  if (auto why = replace_file(*environment_->disk, file_name, as_bytes(bytes)))
    environment_->context->log.warn("the last metrics cannot be saved", "why", why);
  write_at_ = now();
  write_more();
  return result;
}

// -- writing

void series_state::write_more() {
  if (writer_->unwritten().empty()) {
    if (std::exchange(
          environment_->memory.has_file,
          false)) // If it stays, its minutes are written again.
      static_cast<void>(environment_->disk->remove(file_name));
    end();
  }
  if (!writing_ && write_at_ <= now())
    if (auto next = writer_->next()) {
      writing_ = true;
      const auto left
        = end_by_ ? std::max<duration>(*end_by_ - now(), 1ms) : request_deadline;
      std::visit(
        [&](auto& what) {
          auto request = to_request(next->in, std::move(what));
          request.time_left = left;
          router::ask_data(
            self_, environment_->data, std::move(request),
            [this](const expected<router::data_reply>& reply) { answered(reply); });
        },
        next->what);
    }
  plan();
}

void series_state::answered(const expected<router::data_reply>& reply) {
  writing_ = false;
  if (reply) {
    writer_->answered(reply->reply);
  } else {
    environment_->context->log.debug("metrics wait", "why", reply.error());
    write_at_ = now() + (end_by_ ? last_retry_after : retry_after);
  }
  write_more();
}

series_actor::behavior_type make_series(
  series_actor::stateful_pointer<series_state> self,
  const series_environment* environment, random_source random) {
  actors::install_defaults(self, environment->context);
  auto* state = &self->state;
  state->start(environment, random);
  return {
    [state](const finish_series&) { return state->finish(); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::monitor
