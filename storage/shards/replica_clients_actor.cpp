// The requests of clients, and the answers. Part of `replica_shell`.
#include "actors/base/marks.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/engine/in_worker.hpp"
#include "storage/replica/slave_reads.hpp"
#include "storage/shards/replica_actor.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::storage {

namespace {

constexpr auto job_delay_max = duration{std::chrono::milliseconds{300}};

/// Counts answered requests and their latencies. Those that arrived together are counted in
/// one step, because the metrics are atomic.
class latency_runs : public noncopyable {
public:
  latency_runs(counter& total, histogram& times) : total_{&total}, times_{&times} {}
  ~latency_runs() { end_run(); }

  void add(duration latency) {
    if (latency != latency_)
      end_run();
    latency_ = latency;
    ++count_;
  }

private:
  void end_run() {
    if (count_ == 0)
      return;
    total_->add(count_);
    times_->record(latency_, std::exchange(count_, 0));
  }

  counter* total_;
  histogram* times_;
  duration latency_{};
  std::uint64_t count_ = 0;
};

/// What a worker needs of a replica, which may end before it.
struct worker_tools {
  std::shared_ptr<const store> from;
  std::shared_ptr<const row_view> rows; ///< A snapshot, which must end before its store.
  const evaluator* commands = nullptr;
  stopwatch watch;
};

worker_tools tools_of(const std::shared_ptr<store>& from, const replica_state& s) {
  return {from, from->snapshot(), s.commands, s.time_since};
}

} // namespace

// -- requests

void replica_shell::on(local_requests& x) { take(x.requests, x.to); }

void replica_shell::on(remote_requests& x) {
  if (auto asker = self_->current_sender(); asker && x.shard == who_.shard)
    take(x.requests, askers_->sink_of(asker));
  else
    metrics_->dropped.add();
}

/// Passes reads and writes to the core together, in their order.
void replica_shell::take(
  std::vector<data_request>& requests, const std::shared_ptr<answer_sink>& to) {
  if (pauses(requests, to))
    return;
  const auto since = now();
  const auto is_too_early = doubts_clock();
  const auto wall_ms = to_wall_ms(environment_.context->clock->wall_time());
  follow_disk(); // A master without slaves may not have looked for a second.
  asked_.reserve(requests.size());
  for (auto& x : requests) {
    auto from = waiting_client{to, x.id, since, false};
    const auto is_full
      = is_too_early || overloaded() || clients_.size() >= limits_.clients_max;
    const auto is_busy = is_full || buggify<"data: a replica has too many clients">();
    if (const auto why = is_busy ? answer_status::busy : ask_gate(x);
        why != answer_status::ok)
      answer_now(from, {.id = x.id, .status = why, .reply = {}, .at = {}, .master = {}});
    else if (std::holds_alternative<data_write>(x.what))
      take_write(std::move(from), x, wall_ms);
    else if (std::holds_alternative<data_read>(x.what))
      take_read(std::move(from), x, wall_ms);
    else if (const auto* wait = std::get_if<data_wait>(&x.what))
      take_wait(from, *wait);
    else if (auto* move = std::get_if<slot_request>(&x.what))
      enqueue(core_->move_slots({clients_.add(from), std::move(*move)}, now()));
    else
      take_closings(from, std::get<dedup_trim_record>(x.what));
  }
  if (!asked_.empty())
    enqueue(core_->ask(std::exchange(asked_, {}), now()));
  finish();
}

void replica_shell::take_write(
  waiting_client from, data_request& x, std::uint64_t wall_ms) {
  auto& what = std::get<data_write>(x.what);
  const auto since = from.since;
  asked_.emplace_back(write_request{
    clients_.add(std::move(from)), what.request, what.answered_below, x.in,
    std::move(what.what), wall_ms, what.mode, deadline_of(x, since), what.after, since});
}

void replica_shell::take_read(
  waiting_client from, data_request& x, std::uint64_t wall_ms) {
  auto& what = std::get<data_read>(x.what);
  const auto since = from.since;
  from.is_read = true;
  asked_.emplace_back(read_request{
    clients_.add(std::move(from)), what.level, x.in, std::move(what.keys),
    std::move(what.what), wall_ms, deadline_of(x, since), what.seen, what.lag_max,
    what.order, since});
}

void replica_shell::take_wait(const waiting_client& from, const data_wait& what) {
  auto until = now() + std::clamp(what.timeout, duration{0}, limits_.deadline_max);
  waits_.add(clients_.add(from), {what.at, what.replica_count, until});
  enqueue(core_->slaves_awaited(what.replica_count, now()));
}

// The answer does not wait for the commit: nodes repeat their statements.
void replica_shell::take_closings(const waiting_client& from, dedup_trim_record& what) {
  auto out = core_->sessions_closed(std::move(what), now());
  auto status = answer_status::ok;
  if (!core_->state().master)
    status = answer_status::not_master;
  else if (out.append.empty())
    status = answer_status::busy;
  enqueue(std::move(out));
  answer_now(
    from, {.id = from.id,
           .status = status,
           .reply = {},
           .at = {},
           .master = node_of(core_->state().known_master)});
}

// A row that cannot be read ends the actor. So the actor must read it, and not the port.
std::optional<direct_reply>
replica_shell::read_directly(slot in, const read_terms& terms, const row_query& query) {
  if (doubts_clock())
    return std::nullopt;
  if (is_restoring())
    return std::nullopt;
  try {
    auto reply = read_here(core_->state(), in, terms, query, now());
    if (reply)
      metrics_->reads.add();
    return reply;
  } catch (const unreadable_row&) {
    return std::nullopt;
  }
}

// Other threads must know of an event before anybody else can, so this precedes its output.
void replica_shell::tell_reader() {
  if (!environment_.reader)
    return;
  if (core_->state().master && !is_restoring())
    environment_.reader->publish(core_->state(), trust_needed(), &metrics_->reads);
  else
    environment_.reader->withdraw();
}

time_point replica_shell::deadline_of(const data_request& x, time_point since) const {
  return since + std::clamp(x.time_left, duration{0}, limits_.deadline_max);
}

// -- work on other threads

// A command may compute for long, which would delay the loads of all replicas.
void replica_shell::read_from_disk(cold_read x) {
  if (!x.what || !std::holds_alternative<command>(x.what->what))
    return self_->send(
      environment_.loader,
      read_job{
        rows_, rows_->snapshot(), std::move(x), environment_.commands,
        caf::actor_cast<replica_actor>(self_)});
  actors::in_worker<answer>(
    self_, *environment_.context, actors::work_kind::cold_reads,
    [x, with = tools_of(rows_, core_->state())] {
      return read_as_of(
        x, with.commands, waiting_rows{*with.rows, with.watch, x.what->deadline});
    },
    [this, to = x.what->from](expected<answer> y) {
      auto done
        = read_answered{y ? std::move(*y) : answer{to, answer_status::busy, {}, {}, {}}};
      on(done);
    });
}

void replica_shell::run_job(const std::shared_ptr<const long_job>& x) {
  environment_.context->metrics
    ->make_counter(
      "troupe_storage_long_commands_total",
      "Commands that have locked their slot and run on a worker.")
    .add();
  actors::in_worker<job_result>(
    self_, *environment_.context, actors::work_kind::rows,
    [x, with = tools_of(rows_, core_->state())] {
      return x->lock.expired() ? job_result{}
                               : run_long_job(*x, *with.commands, *with.rows, with.watch);
    },
    [this, x](expected<job_result> y) {
      auto result = y ? std::optional{std::move(*y)} : std::nullopt;
      if (buggify<"storage: the workers refuse a command">())
        result.reset();
      auto end = [this, x, result = std::move(result)]() mutable {
        enqueue(core_->job_ended(*x, std::move(result), now()));
        finish();
      };
      const auto delay
        = buggify_delay<"storage: a command runs on a slow worker">(job_delay_max);
      if (delay == duration{})
        return end();
      environment_.context->clock->schedule(
        self_->ctrl(), delay, caf::make_message(actors::continuation{std::move(end)}));
    });
}

// -- answers

void replica_shell::on(read_answered& x) {
  if (x.of_scan)
    enqueue(core_->page_read(std::move(x.what), now()));
  else
    settle({&x.what, 1});
  finish();
}

void replica_shell::settle(std::span<answer> answers) {
  const auto at = environment_.context->clock->recent();
  auto reads = latency_runs{metrics_->reads, metrics_->read_time};
  auto writes = latency_runs{metrics_->writes, metrics_->commit_time};
  answers_.expect(answers.size());
  for (auto& x : answers) {
    auto client = clients_.take(x.to);
    if (!client)
      continue;
    if (x.status == answer_status::ok)
      (client->is_read ? reads : writes).add(std::max(at - client->since, duration{0}));
    answer_now(*client, answer_for(*client, x));
  }
}

data_answer replica_shell::answer_for(const waiting_client& client, answer& x) const {
  auto out = data_answer{client.id, x.status,     std::move(x.reply),
                         x.at,      std::nullopt, client.is_read};
  out.at_most = x.at_most;
  out.version_base = x.version_base;
  if (x.status == answer_status::not_master)
    out.master = node_of(x.hint);
  // Readers do not care whether the expired row has been deleted yet.
  if (client.is_read && x.status == answer_status::unknown)
    out.status = answer_status::no_quorum;
  return out;
}

void replica_shell::answer_now(const waiting_client& to, data_answer&& x) {
  if (x.status != answer_status::ok) {
    metrics_->refusals.add();
    x.reply.clear();
  }
  answers_.add(to.to, std::move(x));
}

} // namespace troupe::storage
