#include "router/sql/supervisor/agent_actor.hpp"

#include <chrono>
#include <limits>
#include <utility>

namespace troupe::sql {

namespace {

// Much longer than writing a part takes.
constexpr auto read_pause_max = std::chrono::minutes{10};

// A request for a part out of turn ends the copy at its source.
constexpr auto no_more_parts = std::numeric_limits<std::uint64_t>::max();

constexpr auto script_deadline = std::chrono::minutes{1};

} // namespace

// -- the worker

void worker_state::on(const work_request& request) {
  auto x = request;
  const auto followed = follow_datadir(x.on.process);
  if (!followed)
    return end(x, followed.error());
  x.on.process = *followed;
  if (x.what != server_job_kind::copy)
    return end(x, run_server_job(x.what, x.on, x.domain, environment_->owner, history_));
  if (x.on.process.dialect == sql_dialect::mysql)
    return clone(x);
  if (x.on.process.data != request.on.process.data)
    if (auto why = check_erasable(x.on.process))
      return end(x, std::move(why));
  auto target = copy_target::open(x.on);
  if (!target)
    return end(x, target.error());
  target_ = std::move(*target);
  copy(x, 0);
}

/// The server fetches the data itself. The node of the source only says whether it may.
void worker_state::clone(const work_request& x) {
  environment_->read_part(
    self_, x.from.node, {x.ticket, 0, x.from.process},
    [=, this](const expected<copy_part>& part) {
      end(
        x,
        part ? clone_mysql(x.on, x.from, x.domain, environment_->owner) : part.error());
    });
}

void worker_state::copy(const work_request& x, std::uint64_t number) {
  environment_->read_part(
    self_, x.from.node, {x.ticket, number, x.from.process},
    [=, this](const expected<copy_part>& part) {
      if (!part)
        return end(x, part.error());
      if (part->bytes.empty())
        return end(x, target_->finish(x.domain));
      if (auto why = target_->write(part->bytes))
        return end(x, std::move(why));
      copy(x, number + 1);
    });
}

void worker_state::end(const work_request& x, error why) {
  target_.reset();
  // mariadb-backup would keep its lock at the source, and the next attempt would wait for it.
  if (why && x.what == server_job_kind::copy)
    environment_->read_part(
      self_, x.from.node, {x.ticket, no_more_parts, x.from.process},
      [](const expected<copy_part>&) {});
  self_->send(agent_, work_ended{x.ticket, x.on.own_port, std::move(why)});
}

caf::result<copy_part> worker_state::on(const copy_read& x) {
  if (x.number == 0 && x.from.dialect == sql_dialect::mysql) {
    if (auto why = check_mysql_donor(x.from))
      return why;
    return copy_part{};
  }
  if (x.number == 0) {
    const auto from = follow_datadir(x.from);
    if (!from)
      return from.error();
    auto source = copy_source::open(*from);
    if (!source)
      return source.error();
    source_ = std::move(*source);
    next_part_ = 0;
  }
  if (!source_ || x.number != next_part_) {
    source_.reset();
    return fail(ec::wrong_state, "the copy has been interrupted; it begins again");
  }
  ++next_part_;
  auto bytes = source_->read();
  if (!bytes || bytes->empty())
    source_.reset();
  if (!bytes)
    return bytes.error();
  return copy_part{std::move(*bytes)};
}

void worker_state::on(const run_script& x) {
  const auto done = actors::run_program({.command = x.command}, {}, script_deadline);
  if (!done)
    environment_->context->log.error(
      "the script for new roles of database servers has failed; check sql.script", "why",
      done.error());
}

worker_actor::behavior_type make_worker(
  worker_pointer self, const agent_environment* environment, agent_actor agent) {
  actors::install_defaults(self, environment->context);
  self->state.start(environment, std::move(agent));
  return {
    [self](const work_request& x) { self->state.on(x); },
    [self](const copy_read& x) { return self->state.on(x); },
    [](const inspect_port& x) -> caf::result<instance> {
      auto found = inspect_server(x.port);
      if (found)
        return std::move(*found);
      return found.error();
    },
    [](const disk_query& x) -> caf::result<free_disk> {
      const auto of = follow_datadir(x.of);
      if (!of)
        return of.error();
      const auto free = free_disk_of(*of);
      if (free)
        return free_disk{*free};
      return free.error();
    },
    [self](const run_script& x) { self->state.on(x); },
  };
}

// -- the agent

worker_actor agent_state::worker_of(const std::string& key) {
  auto& result = workers_[key];
  if (!result && environment_->has_threads)
    result = self_->spawn<caf::detached + caf::linked>(
      make_worker, environment_, agent_actor{self_});
  else if (!result)
    result = self_->spawn<caf::linked>(make_worker, environment_, agent_actor{self_});
  return result;
}

worker_actor agent_state::reader_of(const std::string& ticket) {
  auto& clock = *environment_->context->clock;
  const auto end = readers_[ticket] = clock.now() + read_pause_max;
  alarm_.plan(self_, clock, end);
  return worker_of(ticket);
}

void agent_state::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  auto& clock = *environment_->context->clock;
  for (const auto& [ticket, end] : std::map{readers_}) {
    if (end > clock.now()) {
      alarm_.plan(self_, clock, end);
      continue;
    }
    const auto worker = workers_.at(ticket);
    // This message also ends the link. A worker that quit by itself would end the agent.
    self_->send_exit(worker, caf::exit_reason::user_shutdown);
    workers_.erase(ticket);
    readers_.erase(ticket);
  }
}

caf::result<work_state> agent_state::on(const work_request& x) {
  auto& last = (*environment_->works)[x.on.own_port];
  if (!last.has_ended && !caf::actor_cast<caf::strong_actor_ptr>(last.worker)) {
    last.has_ended = true;
    last.failure = fail(ec::stopping, "the actor that did this work has ended");
  }
  if (last.ticket == x.ticket) {
    if (last.has_ended && last.failure)
      return last.failure;
    return work_state{last.has_ended};
  }
  if (x.term < last.term)
    return fail(ec::stale_incarnation, "another node supervises the server now");
  if (!last.has_ended)
    return fail(ec::busy, "its node still works on something else for it");
  const auto worker = worker_of(std::to_string(x.on.own_port));
  last = {x.ticket, x.term, false, {}, worker.address()};
  environment_->context->log.info(
    "works on a database server", "server", x.on.address, "work", x.what);
  self_->send(worker, x);
  return work_state{false};
}

void agent_state::on(const work_ended& x) {
  auto& last = (*environment_->works)[x.port];
  if (last.ticket != x.ticket)
    return;
  last.has_ended = true;
  last.failure = x.failure;
  if (x.failure)
    environment_->context->log.warn(
      "the work on a database server has failed", "port", x.port, "why", x.failure);
}

agent_actor::behavior_type make_agent(
  agent_actor::stateful_pointer<agent_state> self, const agent_environment* environment) {
  actors::install_defaults(self, environment->context);
  self->state.start(environment);
  return {
    [self](const work_request& x) { return self->state.on(x); },
    [self](const copy_read& x) {
      return self->delegate(self->state.reader_of(x.ticket), x);
    },
    [self](const inspect_port& x) {
      return self->delegate(self->state.worker_of(std::to_string(x.port)), x);
    },
    [self](const disk_query& x) {
      return self->delegate(self->state.worker_of("disks"), x);
    },
    [self](const run_script& x) { self->send(self->state.worker_of("script"), x); },
    [self](const work_ended& x) { self->state.on(x); },
    [self](caf::tick_atom, std::uint64_t number) { self->state.tick(number); },
  };
}

} // namespace troupe::sql
