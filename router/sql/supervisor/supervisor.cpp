#include "router/sql/supervisor/supervisor.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

constexpr auto catalog_pause = duration{500ms};

// Two nodes may believe for a moment that they lead. They must not displace each other all
// the time.
constexpr auto displaced_pause = duration{2s};

constexpr auto disk_interval = duration{5s};
constexpr auto heartbeat_interval = duration{1s};

// `record::committed` changes with each heartbeat. It is stored this often for a successor.
constexpr auto committed_interval = duration{1min};

constexpr auto requests_max = std::size_t{100};

void finish_tasks(const observed_group& in, record& next) {
  for (auto& x : next.members)
    if (const auto* server = in.find(x.id); server && server->finished == x.task) {
      if (x.task == member_task::copy)
        x.unlogged.clear();
      x.task = member_task::none;
      x.why.clear();
    }
}

record next_record(const observed_group& in, time_point now) {
  auto next = in.current_record();
  finish_tasks(in, next);
  if (next.is_outdated)
    find_master(in, next, now);
  else if (next.former == 0)
    keep_serving(in, next, now);
  else if (next.master == 0)
    choose_master(in, next, now);
  else
    finish_switch(in, next, now);
  return next;
}

} // namespace

supervisor::output supervisor::leads(bool yes, time_point now) {
  auto out = output{};
  if (yes == observed_.is_leading)
    return out;
  observed_.is_leading = yes;
  observed_.record.reset();
  observed_.forget_servers(now);
  if (!yes)
    drop_requests(out);
  decide(out, now);
  return out;
}

// -- the catalog

supervisor::output supervisor::seen(std::optional<stored_record> x, time_point now) {
  auto out = output{};
  is_catalog_busy_ = false;
  if (!x) {
    observed_.record.reset();
    catalog_at_ = now + catalog_pause;
    return out;
  }
  version_ = x->version;
  observed_.note_record_read(std::move(x->record), now);
  // Only the catalog's answer was lost. A second attempt would be refused, or switch once more.
  if (std::exchange(in_doubt_, std::nullopt) == observed_.record) {
    note_applied(requests_.front(), out);
    requests_.erase(requests_.begin());
  }
  if (is_in_charge())
    answer_switches(out);
  if (observed_.has_taken_charge && observed_.record->supervisor != observed_.self) {
    observed_.forget_servers(now);
    catalog_at_ = now + displaced_pause;
  }
  decide(out, now);
  return out;
}

supervisor::output supervisor::written(std::uint64_t version, time_point now) {
  auto out = output{};
  is_catalog_busy_ = false;
  // This node has been replaced as the supervisor meanwhile, and is back.
  if (!observed_.record || !observed_.pending) {
    observed_.pending.reset();
    return tick(now);
  }
  version_ = version;
  observed_.note_record_written(now);
  if (const auto done = std::exchange(applying_, std::nullopt))
    note_applied(*done, out);
  answer_switches(out);
  decide(out, now);
  return out;
}

supervisor::output supervisor::not_written(time_point now) {
  is_catalog_busy_ = false;
  auto written = std::exchange(observed_.pending, std::nullopt);
  if (const auto again = std::exchange(applying_, std::nullopt)) {
    requests_.insert(requests_.begin(), *again);
    in_doubt_ = std::move(written);
  }
  observed_.record.reset(); // Read it again. Until then, nothing is decided.
  catalog_at_ = now + catalog_pause / 10;
  return tick(now);
}

// -- servers and nodes

supervisor::output supervisor::connected(member_id id, time_point now) {
  observed_.note_connected(id, now);
  return tick(now);
}

supervisor::output
supervisor::lost(member_id id, bool is_refused, std::string why, time_point now) {
  observed_.note_lost(id, is_refused, std::move(why), now);
  return tick(now);
}

supervisor::output supervisor::checked(member_id id, member_info info, time_point now) {
  observed_.note_check(id, std::move(info), now);
  return tick(now);
}

supervisor::output
supervisor::audited(member_id id, const server_audit& x, time_point now) {
  observed_.note_audit(id, x, now);
  return tick(now);
}

supervisor::output
supervisor::command_ended(member_id id, const error& failure, time_point now) {
  observed_.note_command_end(id, failure, now);
  return tick(now);
}

supervisor::output
supervisor::heartbeat_ended(member_id id, const error& failure, time_point now) {
  observed_.note_heartbeat_end(id, failure);
  return tick(now);
}

supervisor::output
supervisor::finished(const sql::job& job, const error& failure, time_point now) {
  observed_.note_job_end(job, failure, now);
  // While it reaches no server, a supervisor does not read the record, and would not notice that it
  // was replaced. In that case the write of a new term fails, and it reads the record.
  needs_new_term_ = needs_new_term_ || failure == ec::stale_incarnation;
  return tick(now);
}

supervisor::output supervisor::measured(
  member_id id, std::optional<std::uint64_t> free_bytes, time_point now) {
  observed_.servers[id].disk_free_bytes = free_bytes;
  return tick(now);
}

// -- operators

supervisor::output supervisor::ask(group_change x, time_point now) {
  auto out = output{};
  if (!observed_.is_leading)
    out.answers.push_back(
      {x.ticket, fail(ec::wrong_state, "another node supervises the servers"), {}});
  else if (requests_.size() >= requests_max)
    out.answers.push_back({x.ticket, fail(ec::busy, "too many requests"), {}});
  else
    requests_.push_back(std::move(x));
  decide(out, now);
  return out;
}

/// A request that stayed would run when this node leads again, perhaps days later.
void supervisor::drop_requests(output& out) {
  in_doubt_.reset();
  if (const auto x = std::exchange(applying_, std::nullopt))
    requests_.push_back(*x);
  const auto why = fail(
    ec::wrong_state,
    "another node supervises the servers now, and may still carry out this request. "
    "Look at 'sql status' before you repeat it");
  for (auto* each : {&switches_, &requests_})
    for (const auto& x : std::exchange(*each, {}))
      out.answers.push_back({x.ticket, why});
}

void supervisor::note_applied(const group_change& x, output& out) {
  if (x.what == group_change::kind::switchover || x.what == group_change::kind::domain)
    switches_.push_back(x);
  else
    out.answers.push_back({x.ticket, {}, {}});
}

/// Tells operators how their switches have ended.
void supervisor::answer_switches(output& out) {
  if (
    (observed_.record->former != 0 || observed_.record->wanted != 0)
    && observed_.record->what != sql::record::state::lost)
    return;
  for (const auto& x : std::exchange(switches_, {}))
    out.answers.push_back(answer_for_switch(observed_, x));
}

// -- output

supervisor::output supervisor::tick(time_point now) {
  auto out = output{};
  decide(out, now);
  return out;
}

void supervisor::decide(output& out, time_point now) {
  if (observed_.is_leading) {
    decide_record(out, now);
    if (is_in_charge())
      for (const auto& x : observed_.record->members) {
        if (observed_.servers[x.id].finished != x.task)
          observed_.servers[x.id].finished.reset();
        command_next(x, out, now);
        job_next(x, out, now);
        if (auto& server = observed_.servers[x.id]; now >= server.disk_at) {
          server.disk_at = now + disk_interval;
          out.disks.push_back(x.id);
        }
      }
    if (is_in_charge()) {
      beat_next(out, now);
      observed_.watch_outages(now);
    }
  }
  plan_wake(now);
}

void supervisor::decide_record(output& out, time_point now) {
  if (is_catalog_busy_ || now < catalog_at_)
    return;
  const auto needs_proof = std::ranges::any_of(observed_.servers, [](const auto& x) {
    return x.second.is_connected && !x.second.is_controlled;
  });
  if (
    !observed_.record
    || (needs_proof && observed_.record->supervisor == observed_.self)) {
    is_catalog_busy_ = out.read = true;
    ++observed_.catalog_operations;
    return;
  }
  if (
    std::exchange(needs_new_term_, false)
    || observed_.record->supervisor != observed_.self) {
    auto next = *observed_.record;
    next.supervisor = observed_.self;
    ++next.term;
    next.is_outdated |= !next.cluster.empty() && next.cluster != observed_.rules.cluster;
    next.cluster = observed_.rules.cluster;
    if (next.is_outdated && observed_.record->supervisor != observed_.self)
      next.what = sql::record::state::switching;
    return put(out, std::move(next));
  }
  if (!observed_.record->is_outdated && is_contradicted(observed_)) {
    auto next = *observed_.record;
    next.is_outdated = true;
    next.what = sql::record::state::switching;
    return put(out, std::move(next));
  }
  if (awaits_first_checks(observed_, now))
    return;
  while (!requests_.empty()) {
    const auto request = requests_.front();
    requests_.erase(requests_.begin());
    auto next = observed_.current_record();
    if (auto why = apply_change(observed_, request, next)) {
      out.answers.push_back({request.ticket, std::move(why), {}});
      continue;
    }
    applying_ = request;
    applying_->former = observed_.record->master;
    return put(out, std::move(next));
  }
  auto next = next_record(observed_, now);
  if (next != observed_.current_record())
    return put(out, std::move(next));
  const auto has_new_entry = next.committed.size() > observed_.record->committed.size();
  if (has_new_entry || (next != *observed_.record && now >= store_committed_at_)) {
    store_committed_at_ = now + committed_interval;
    put(out, std::move(next));
  }
}

void supervisor::put(output& out, sql::record next) {
  next.newest.add(observed_.newest);
  std::erase_if(
    next.committed, [&next](const auto& x) { return !next.keeps_data(x.first); });
  out.put = write{next, version_};
  observed_.pending = std::move(next);
  is_catalog_busy_ = true;
  ++observed_.catalog_operations;
}

void supervisor::command_next(const member& x, output& out, time_point now) {
  auto* found = find_or_null(observed_.servers, x.id);
  if (found == nullptr)
    return;
  auto& server = *found;
  if (!server.is_controlled || server.busy)
    return;
  auto next = now >= server.command_at ? command_for(observed_, x, now) : std::nullopt;
  if (!next && now >= server.command_at && server.is_fresh && !observed_.pending)
    server.failure.clear(); // A command that has failed is not needed any more.
  if (!next && (!server.is_fresh || now >= server.check_at))
    next = server_command{.to = x.id};
  if (!next)
    return;
  if (next->what == command_kind::conform || next->what == command_kind::open)
    next->wrong_settings = server.info->wrong_settings;
  observed_.note_command_start(*next, now);
  out.commands.push_back(std::move(*next));
}

void supervisor::job_next(const member& x, output& out, time_point now) {
  auto& server = observed_.servers[x.id];
  if (server.job || server.finished)
    return;
  const auto job = job_for(observed_, x, now);
  // What has failed is not needed any more: somebody has started the server, for example.
  if (
    !job && x.task == member_task::none && observed_.info_of(x.id) != nullptr
    && !server.busy && !observed_.pending)
    server.job_failure.clear();
  if (job && now >= server.job_at) {
    server.job = job->what;
    server.job_domain = observed_.record->domain;
    server.job_source = job->from;
    out.jobs.push_back(*job);
  }
}

/// Without a slave, a heartbeat would wait, and so would the copy that makes a new slave.
void supervisor::beat_next(output& out, time_point now) {
  const auto& r = *observed_.record;
  const auto* info = observed_.info_of(r.master);
  if (
    observed_.pending || r.what != sql::record::state::serving || info == nullptr
    || info->is_read_only
    || (info->waits_for_slaves && !observed_.has_confirming_slave(r)))
    return;
  auto& master = observed_.servers[r.master];
  if (master.is_beating || now < master.beat_at)
    return;
  master.is_beating = true;
  master.beat_at = now + heartbeat_interval;
  master.before_beat = info->applied;
  if (!master.unproven_since)
    master.unproven_since = now;
  out.heartbeat = r.master;
}

void supervisor::plan_wake(time_point now) {
  wakes_at_
    = observed_.is_leading ? now + observed_.rules.check_interval : time_point::max();
  if (!observed_.is_leading)
    return;
  if (!is_catalog_busy_ && catalog_at_ > now)
    wakes_at_ = std::min(wakes_at_, catalog_at_);
  for (const auto& [_, x] : observed_.servers)
    if (x.is_controlled && !x.busy && x.check_at > now)
      wakes_at_ = std::min(wakes_at_, x.check_at);
}

} // namespace troupe::sql
