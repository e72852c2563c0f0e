#include "router/sql/supervisor/supervisor.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

constexpr auto catalog_pause = duration{500ms};

// Two nodes may believe for a moment that they lead. They must not displace each other all
// the time.
constexpr auto displaced_pause = duration{2s};

// After a failure.
constexpr auto order_pause = duration{100ms};
constexpr auto job_pause = duration{5s};

constexpr auto disk_interval = duration{5s};

// While a master is chosen, clients wait.
constexpr auto hurried_interval = duration{20ms};

} // namespace

supervisor::output supervisor::leads(bool yes, time_point now) {
  auto out = output{};
  if (yes == leads_)
    return out;
  leads_ = yes;
  record_.reset();
  forget_servers(now);
  if (!yes)
    for (const auto& x : std::exchange(switches_, {}))
      out.answers.push_back(
        {x.ticket, fail(ec::wrong_state, "another node supervises the servers now")});
  decide(out, now);
  return out;
}

void supervisor::forget_servers(time_point now) {
  admitted_.reset();
  masterless_since_.reset();
  had_slave_at_ = phase_since_ = leads_since_ = now;
  for (auto& [_, x] : servers_) {
    auto fresh = server_state{};
    fresh.answered_at = fresh.confirmed_at = now;
    // The connections and jobs themselves have not ended.
    fresh.is_connected = x.is_connected;
    fresh.connected_in = operations_;
    fresh.busy = x.busy;
    fresh.job = x.job;
    fresh.job_domain = x.job_domain;
    fresh.job_source = x.job_source;
    fresh.is_beating = x.is_beating;
    x = std::move(fresh);
  }
}

// -- the catalog

supervisor::output supervisor::seen(std::optional<stored_record> x, time_point now) {
  auto out = output{};
  is_catalog_busy_ = false;
  if (!x) {
    record_.reset();
    catalog_at_ = now + catalog_pause;
    return out;
  }
  const auto was_in_charge = record_ && record_->supervisor == self_;
  const auto is_first = !record_ || record_->epoch != x->record.epoch;
  record_ = std::move(x->record);
  version_ = x->version;
  newest_.add(record_->newest);
  if (is_first) {
    phase_since_ = now;
    for (auto& [_, each] : servers_)
      each.forget_writes();
  }
  if (record_->supervisor == self_) {
    for (auto& [_, each] : servers_)
      each.is_controlled |= each.is_connected && each.connected_in < operations_;
  } else if (was_in_charge) {
    forget_servers(now);
    catalog_at_ = now + displaced_pause;
  }
  decide(out, now);
  return out;
}

supervisor::output supervisor::written(std::uint64_t version, time_point now) {
  auto out = output{};
  is_catalog_busy_ = false;
  if (
    !record_
    || !next_) { // It has been replaced as the supervisor meanwhile, and is back.
    next_.reset();
    decide(out, now);
    return out;
  }
  const auto before = std::exchange(record_, std::exchange(next_, std::nullopt));
  version_ = version;
  if (before->what != record_->what || before->master != record_->master) {
    phase_since_ = had_slave_at_ = now;
    for (auto& [_, x] : servers_) {
      x.has_refused_close = x.has_ended_clients = false;
      x.unproven_since.reset();
    }
  }
  if (before->master != record_->master) {
    admitted_.reset();
    for (auto& [_, x] : servers_)
      x.forget_writes();
    if (record_->master == 0)
      servers_[before->master].check_at = now + count_interval;
    else
      servers_[record_->master].to_adopt.clear();
  }
  for (auto& [id, x] : servers_) {
    x.is_controlled |= x.is_connected && x.connected_in < operations_;
    if (record_->holders.contains(id) && !before->holders.contains(id))
      x.confirmed_at = now; // It has not had the time to begin.
    if (before->domain != record_->domain)
      x.cuts_log.reset(); // So its options are written again.
  }
  if (auto done = std::exchange(applying_, std::nullopt)) {
    if (
      done->what == group_change::kind::switchover
      || done->what == group_change::kind::domain) {
      done->former = before->master;
      switches_.push_back(*done);
    } else {
      out.answers.push_back({done->ticket, {}, {}});
    }
  }
  answer_switches(out);
  decide(out, now);
  return out;
}

supervisor::output supervisor::not_written(time_point now) {
  auto out = output{};
  is_catalog_busy_ = false;
  next_.reset();
  if (const auto again = std::exchange(applying_, std::nullopt))
    requests_.push_back(*again);
  record_.reset(); // Read it again. Until then, nothing is decided.
  catalog_at_ = now + catalog_pause / 10;
  decide(out, now);
  return out;
}

// -- the servers

supervisor::output supervisor::connected(sql_server_id id, time_point now) {
  auto out = output{};
  auto& x = servers_[id];
  x.is_connected = true;
  x.is_controlled = x.is_refused = x.is_fresh = x.is_beating = false;
  x.is_replayed = x.cannot_replay = false;
  x.forget_writes();
  x.connected_in = operations_;
  x.answered_at = x.check_at = now;
  x.info.reset();
  x.busy.reset();
  x.failure.clear();
  decide(out, now);
  return out;
}

supervisor::output
supervisor::lost(sql_server_id id, bool is_refused, std::string why, time_point now) {
  auto out = output{};
  auto& x = servers_[id];
  if (x.answered_at == time_point{})
    x.answered_at = now;
  x.is_connected = x.is_controlled = x.is_fresh = x.is_beating = false;
  x.is_refused = is_refused;
  x.failure = std::move(why);
  x.info.reset();
  x.busy.reset();
  decide(out, now);
  return out;
}

supervisor::output
supervisor::checked(sql_server_id id, member_info info, time_point now) {
  auto out = output{};
  auto& x = servers_[id];
  x.busy.reset();
  x.answered_at = now;
  const auto hurries = record_ && record_->former != 0;
  x.check_at = now + (hurries ? hurried_interval : rules_.check_interval);
  if (hurries && id == record_->former && !info.is_read_only)
    x.check_at = now + count_interval;
  watch_commits(id, info, now);
  pass_on_globals(id, info);
  if (record_ && id == record_->master)
    compare_positions(info);
  x.checked_at = x.asked_at;
  x.info = std::move(info);
  x.is_fresh = true;
  if (x.is_controlled && record_ && is_confirming(*record_, id)) {
    x.confirmed_at = had_slave_at_ = now;
    newest_.add(x.info->received);
  }
  watch_confirmations(id, now);
  if (!x.info->wrong_settings.empty()) {
    x.wrong_settings = x.info->wrong_settings;
    x.wrong_at = now;
  }
  if (!x.start && x.info->receives)
    x.start = x.info->received;
  decide(out, now);
  return out;
}

/// Only changes are passed on. If slaves got all values of the master, no change of the
/// options could be made by restarting one server after the other.
void supervisor::pass_on_globals(sql_server_id id, const member_info& info) {
  const auto& before = servers_[id].info;
  if (!is_in_charge() || id != record_->master || !before)
    return;
  for (const auto& [name, value] : differing_globals(before->globals, info.globals))
    for (const auto& x : record_->members)
      if (x.id != id)
        servers_[x.id].to_adopt[name] = value;
}

supervisor::output
supervisor::ordered(sql_server_id id, const error& failure, time_point now) {
  auto out = output{};
  auto& x = servers_[id];
  const auto what = std::exchange(x.busy, std::nullopt);
  x.is_fresh = false;
  x.answered_at = x.check_at = now;
  x.failure = failure ? sentence_of(failure) : std::string{};
  x.order_at = failure ? now + order_pause : now;
  if (what == order_kind::follow)
    x.start.reset();
  if (what == order_kind::close)
    (failure ? x.has_refused_close : x.has_ended_clients) = true;
  if (what == order_kind::admit || what == order_kind::open)
    admitted_ = failure ? std::nullopt : std::exchange(admitting_, std::nullopt);
  decide(out, now);
  return out;
}

supervisor::output
supervisor::finished(const sql::job& job, const error& failure, time_point now) {
  auto out = output{};
  auto& x = servers_[job.to];
  x.job.reset();
  if (job.what == sql_job_kind::copy)
    x.forget_writes();
  x.job_failure = failure ? sentence_of(failure) : std::string{};
  x.job_at = failure ? now + job_pause : now;
  using enum sql_job_kind;
  if (job.what == replay)
    x.cannot_replay = !!failure;
  if (!failure) {
    if (job.what == install)
      x.finished = sql_task::install;
    if (job.what == restart)
      x.finished = sql_task::restart;
    if (job.what == copy)
      x.finished = sql_task::copy;
    if (job.what == replay)
      x.is_replayed = true;
    if (job.what != start && job.what != replay)
      x.cuts_log = job.what == cut_log || job.what == restart;
    if (record_ && record_->domain != x.job_domain)
      x.cuts_log.reset();
    x.is_fresh = false;
    x.check_at = now;
    if (
      job.what == install || job.what == start || job.what == restart
      || job.what == copy) {
      x.is_refused = false; // It is up, and will be connected soon.
      x.answered_at = now;
    }
  }
  decide(out, now);
  return out;
}

supervisor::output supervisor::measured(
  sql_server_id id, std::optional<std::uint64_t> free_bytes, time_point now) {
  servers_[id].disk_free_bytes = free_bytes;
  return tick(now);
}

// -- decisions

supervisor::output supervisor::tick(time_point now) {
  auto out = output{};
  decide(out, now);
  return out;
}

void supervisor::decide(output& out, time_point now) {
  if (leads_) {
    decide_record(out, now);
    if (is_in_charge())
      for (const auto& x : record_->members) {
        if (servers_[x.id].finished != x.task)
          servers_[x.id].finished.reset();
        order_next(x, out, now);
        job_next(x, out, now);
        if (auto& server = servers_[x.id]; now >= server.disk_at) {
          server.disk_at = now + disk_interval;
          out.disks.push_back(x.id);
        }
      }
    if (is_in_charge()) {
      beat_next(out, now);
      watch_outages(now);
    }
  }
  plan_wake(now);
}

void supervisor::decide_record(output& out, time_point now) {
  if (is_catalog_busy_ || now < catalog_at_)
    return;
  const auto needs_proof = std::ranges::any_of(servers_, [](const auto& x) {
    return x.second.is_connected && !x.second.is_controlled;
  });
  if (!record_ || (needs_proof && record_->supervisor == self_)) {
    is_catalog_busy_ = out.read = true;
    ++operations_;
    return;
  }
  if (record_->supervisor != self_) {
    auto next = *record_;
    next.supervisor = self_;
    ++next.term;
    next.is_outdated |= !next.cluster.empty() && next.cluster != rules_.cluster;
    next.cluster = rules_.cluster;
    if (next.is_outdated)
      next.what = sql::record::state::switching;
    leads_since_ = now;
    return put(out, std::move(next));
  }
  if (!record_->is_outdated && is_contradicted()) {
    auto next = *record_;
    next.is_outdated = true;
    next.what = sql::record::state::switching;
    return put(out, std::move(next));
  }
  if (awaits_first_checks(now))
    return;
  while (!requests_.empty()) {
    const auto request = requests_.front();
    requests_.erase(requests_.begin());
    auto next = *record_;
    if (auto why = apply(request, next)) {
      out.answers.push_back({request.ticket, std::move(why), {}});
      continue;
    }
    applying_ = request;
    return put(out, std::move(next));
  }
  if (auto next = plan(now); next != *record_)
    put(out, std::move(next));
}

void supervisor::put(output& out, sql::record next) {
  next.newest.add(newest_);
  out.put = write{next, version_};
  next_ = std::move(next);
  is_catalog_busy_ = true;
  ++operations_;
}

sql::record supervisor::plan(time_point now) const {
  auto next = *record_;
  finish_tasks(next);
  if (next.is_outdated)
    find_master(next, now);
  else if (next.former == 0)
    serve(next, now);
  else if (next.master == 0)
    choose(next, now);
  else
    finish_switch(next, now);
  return next;
}

void supervisor::finish_tasks(sql::record& next) const {
  for (auto& x : next.members)
    if (const auto* server = find(x.id); server && server->finished == x.task) {
      x.task = sql_task::none;
      x.why.clear();
    }
}

void supervisor::plan_wake(time_point now) {
  wakes_at_ = leads_ ? now + rules_.check_interval : time_point::max();
  if (!leads_)
    return;
  if (!is_catalog_busy_ && catalog_at_ > now)
    wakes_at_ = std::min(wakes_at_, catalog_at_);
  for (const auto& [_, x] : servers_)
    if (x.is_controlled && !x.busy && x.check_at > now)
      wakes_at_ = std::min(wakes_at_, x.check_at);
}

// -- what is known

const supervisor::server_state* supervisor::find(sql_server_id id) const {
  const auto found = servers_.find(id);
  return found == servers_.end() ? nullptr : &found->second;
}

/// Null unless they are up to date.
const member_info* supervisor::info_of(sql_server_id id) const {
  const auto* x = find(id);
  return x != nullptr && x->is_controlled && x->is_fresh ? &*x->info : nullptr;
}

bool supervisor::is_down(sql_server_id id, time_point now) const {
  const auto* x = find(id);
  return x != nullptr && !x->is_connected
         && (x->is_refused || now - x->answered_at >= rules_.silent_max);
}

bool supervisor::is_short_of_disk(sql_server_id id) const {
  const auto* x = find(id);
  return x != nullptr && x->disk_free_bytes && *x->disk_free_bytes < rules_.disk_free_min;
}

std::string supervisor::name_of(const sql::record& x, sql_server_id id) const {
  const auto* member = x.find(id);
  return member != nullptr ? to_string(member->address) : std::to_string(id);
}

supervisor::server_view supervisor::view(sql_server_id id, time_point now) const {
  const auto* x = find(id);
  if (x == nullptr)
    return {};
  // Others may not reach it while its node works on it. Until then it lacks our account.
  const auto* member = record_ ? record_->find(id) : nullptr;
  const auto is_in_work
    = x->job
      || (member != nullptr && (member->task == sql_task::install || member->task == sql_task::copy));
  return {
    x->is_connected,
    x->info,
    x->job_failure.empty() && !is_in_work ? x->failure : x->job_failure,
    x->disk_free_bytes,
    is_short_of_disk(id),
    x->receives_nothing,
    member != nullptr ? risks_at(id, now) : std::vector<outage>{}};
}

} // namespace troupe::sql
