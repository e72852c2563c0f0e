#include "storage/shards/log_writer_actor.hpp"

#include "actors/engine/turn_end.hpp"
#include "storage/shards/log_rounds_actor.hpp"

#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::storage {

// -- start and end

log_worker_actor log_rounds::spawn_worker(log_waiter who) {
  auto& system = self_->system();
  auto result
    = in_.threads
        ? system.spawn<caf::detached>(make_log_worker, in_.context, in_.room, who)
        : system.spawn(make_log_worker, in_.context, in_.room, who);
  self_->monitor(result);
  return result;
}

void log_rounds::start() {
  self_->set_down_handler([this](const caf::down_msg& x) {
    settle(fail(ec::system, "its worker has ended: " + render(actors::ours(x.reason))));
  });
  auto io = log_io::on_this_loop([this](error result) {
    caf::anon_send(
      listener(),
      log_work_done{[this](const error& why) { written(why); }, std::move(result)});
  });
  if (!io)
    return settle(io.error());
  io_ = std::move(*io);
  if (io_)
    choose_io();
  when_free([this] { sync(); });
}

void log_rounds::choose_io() {
  const auto tell = [this](const error& why) {
    if (why)
      in_.context->log.info("the log is written by a thread", "why", sentence_of(why));
    else
      in_.context->log.info("the log is written through io_uring");
  };
  if (!config_.uses_ring)
    return tell(fail(ec::wrong_state, "storage.log_io says so"));
  if (auto why = io_->open_ring())
    return tell(why);
  lend(
    [log = in_.log] {
      return log->bypass_cache() ? error{}
                                 : fail(ec::system, "the file system lacks O_DIRECT");
    },
    tell);
}

// A write may be under way, and to close a file may block.
log_rounds::~log_rounds() {
  if (io_)
    io_->leave_loop();
  caf::anon_send(reader_, log_work{[] { return error{}; }});
  caf::anon_send(worker_, log_work{[io = io_, log = in_.log, logs = std::move(logs_)] {
                   if (io)
                     io->close();
                   return error{};
                 }});
}

void log_rounds::settle(const error& why) {
  if (!why)
    return;
  is_busy_ = true; // For ever.
  in_.context->log.error("the log cannot be written", "why", why);
  self_->quit(why);
}

// -- who has the log

void log_rounds::when_free(std::function<void()> errand) {
  errands_.push_back(std::move(errand));
  go_on();
}

void log_rounds::lend(work what, sequel then) {
  is_busy_ = true;
  auto take_back = [this, then = std::move(then)](const error& why) {
    is_busy_ = false;
    then(why);
  };
  self_->send(worker_, log_work{std::move(what), std::move(take_back), listener()});
}

void log_rounds::on(const log_work_done& x) {
  if (x.then)
    x.then(x.why);
  else
    settle(x.why);
  go_on();
}

void log_rounds::go_on() {
  while (!is_busy_ && !errands_.empty()) {
    const auto errand = std::move(errands_.front());
    errands_.pop_front();
    errand();
  }
  plan_round();
}

// Without loops, as in simulations, nothing is busy that a round could wait for.
void log_rounds::plan_round() {
  if (is_busy_ || is_round_sent_)
    return;
  const auto timeout = io_ && !wants_round_ ? pacer_.timeout(now()) : duration{0};
  if (timeout == duration{0})
    return send_round();
  if (std::exchange(awaits_idle_, true))
    return;
  auto then = [this, count = round_count_](const error&) {
    if (count != round_count_) // That round has begun.
      return;
    awaits_idle_ = false;
    if (!is_round_sent_) // This message was sent at the end of a turn already.
      begin_round();
  };
  actors::send_when_idle(
    caf::actor_cast<caf::strong_actor_ptr>(self_),
    caf::make_message(log_work_done{then, {}}), timeout);
}

// All replicas that have work in this turn of the loop join the round.
void log_rounds::send_round() {
  if (
    !is_busy_ && (wants_round_ || !waiting_.empty())
    && !std::exchange(is_round_sent_, true))
    actors::send_at_turn_end(
      caf::actor_cast<caf::strong_actor_ptr>(self_), caf::make_message(atom::round_v));
}

log_writer_state::log_writer_state() = default;
log_writer_state::~log_writer_state() = default;

log_writer_actor::behavior_type make_log_writer(
  log_writer_actor::stateful_pointer<log_writer_state> self,
  log_writer_environment environment, const log_writer_config& config) {
  actors::install_defaults(self, environment.context);
  self->state.rounds = std::make_unique<log_rounds>(self, std::move(environment), config);
  auto* state = self->state.rounds.get();
  state->start();
  return {
    [state](serve_log& x) { state->on(x); },
    [state](log_job& x) { state->on(x); },
    [state](const create_here& x) { state->on(x); },
    [state](const forget_replica& x) { state->on(x); },
    [state](const remove_here& x) { state->on(x); },
    [state](const list_records& x) { state->on(x); },
    [state](const check_record& x) { state->on(x); },
    [state](const segments_done& x) { state->on(x); },
    [state](const log_work_done& x) { state->on(x); },
    [state](atom::round) { state->begin_round(); },
    [state](caf::tick_atom) { state->tick(); },
  };
}

} // namespace troupe::storage
