#include "tests/router/sql/supervisor/group_world.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

using namespace troupe::sql;

namespace {

using namespace std::chrono_literals;

constexpr auto step_time = duration{10ms};
constexpr auto check_deadline = duration{2s};

} // namespace

group_world::group_world(
  std::uint64_t seed, std::size_t servers, sql_dialect dialect, bool rejoins)
    : random_{seed}, rejoins_{rejoins} {
  auto& record = stored_.record;
  record.dialect = dialect;
  record.epoch = 1;
  record.what = sql::record::state::switching;
  record.master = record.former = 1;
  record.holders = {1};
  for (std::size_t i = 1; i <= servers; ++i) {
    const auto id = static_cast<member_id>(i);
    servers_.emplace_back(id, dialect);
    auto member = sql::member{};
    member.id = id;
    member.process.dialect = dialect;
    member.address = address_of(id);
    record.members.push_back(std::move(member));
  }
  stored_.version = 1;
  start_nodes();
}

void group_world::start_nodes() {
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    nodes_[i] = {};
    nodes_[i].core.emplace(
      "shop", fmt::format("node{}.{}", i, stored_.version),
      supervisor_rules{.rejoins = rejoins_, .disk_free_min = 100, .cluster = "own"});
  }
  lead(0);
}

// -- time

void group_world::after(duration delay, std::function<void()> what) {
  events_.emplace(now_ + delay, std::move(what));
}

void group_world::run(duration time) {
  for (const auto end = now_ + time; now_ < end;)
    step();
}

void group_world::step() {
  now_ += step_time;
  while (!events_.empty() && events_.begin()->first <= now_) {
    const auto what = std::move(events_.begin()->second);
    events_.erase(events_.begin());
    what();
  }
  for (std::size_t i = 0; i < nodes_.size(); ++i)
    step_node(i);
  step_clients();
  step_servers();
}

void group_world::step_servers() {
  for (auto& x : servers_) {
    if (x.master() != 0)
      x.receive(server(x.master()), random_);
    x.apply(random_);
  }
  for (auto& x : servers_)
    if (x.answers())
      for (const auto& write : x.take_acknowledged())
        acknowledged_.insert(write.id);
}

// Some clients use an old address, or the server itself.
void group_world::step_clients() {
  const auto& record = stored_.record;
  if (!has_clients)
    return;
  for (auto& x : servers_)
    if (x.is_read_only() && random_.chance(0.2))
      (void)x.write_as_administrator(++last_write_);
  if (record.what == sql::record::state::serving && !server(record.master).is_isolated)
    (void)server(record.master).write(++last_write_);
  if (random_.chance(0.1))
    (void)servers_[random_.below(servers_.size())].write(++last_write_);
}

// -- supervisors

void group_world::lead(std::size_t i) {
  leader_ = i;
  tell(i, [this](sql::supervisor& x) { return x.leads(true, now_); });
  // The other one may believe for a while that it still leads.
  after(some(0ms, 3s), [this, i] {
    if (leader_ == i)
      tell(1 - i, [this](sql::supervisor& x) { return x.leads(false, now_); });
  });
}

void group_world::displace_supervisor() {
  stored_.record.supervisor = "passing";
  ++stored_.record.term;
  ++stored_.version;
  tell(leader_, [this](sql::supervisor& x) { return x.not_written(now_); });
}

void group_world::overtake_supervisor() {
  visit_of_release();
  for (auto& x : servers_)
    x.newest_term = stored_.record.term;
}

void group_world::tell(
  std::size_t i, const std::function<output(sql::supervisor&)>& event) {
  auto& node = nodes_[i];
  if (node.is_paused)
    node.held.emplace_back([this, i, event] { perform(i, event(*nodes_[i].core)); });
  else
    perform(i, event(*node.core));
}

void group_world::step_node(std::size_t i) {
  auto& node = nodes_[i];
  if (node.is_paused)
    return;
  for (auto& event : std::exchange(node.held, {}))
    event();
  if (now_ >= node.core->wakes_at())
    tell(i, [this](sql::supervisor& x) { return x.tick(now_); });
  for (auto& x : servers_) {
    auto& channel = node.channels[x.id()];
    if (node.core->is_leading() && !node.core->record())
      continue; // It reads the record again.
    if (!node.core->is_in_charge()) {
      if (channel.number != 0 && x.controller == channel.number)
        x.controller = 0;
      if (channel.number != 0)
        lose(i, x.id(), false);
      channel.login_since.reset();
      continue;
    }
    if (channel.number != 0 && (!x.is_up || x.controller != channel.number))
      lose(i, x.id(), false);
    if (!x.has_account && x.answers() && !x.is_isolated && now_ >= channel.audit_at) {
      channel.audit_at = now_ + (channel.number != 0 ? audit_interval : 200ms);
      tell(i, [this, id = x.id()](sql::supervisor& y) {
        return y.audited(id, {.is_denied = true}, now_);
      });
    }
    if (channel.number != 0 || now_ < channel.again_at)
      continue;
    channel.login_since = channel.login_since.value_or(now_);
    if (now_ - *channel.login_since < login_times[x.id()])
      continue;
    channel.login_since.reset();
    channel.again_at = now_ + 200ms;
    if (x.answers() && !x.is_isolated && x.has_account) {
      x.controller = channel.number = ++last_connection_;
      tell(i, [this, id = x.id()](sql::supervisor& y) { return y.connected(id, now_); });
    } else {
      lose(i, x.id(), !x.is_up && !x.is_isolated);
    }
  }
}

void group_world::lose(std::size_t i, member_id id, bool is_refused) {
  nodes_[i].channels[id].number = 0;
  tell(i, [=, this](sql::supervisor& x) { return x.lost(id, is_refused, "lost", now_); });
}

void group_world::perform(std::size_t i, output out) {
  if (out.put)
    write(i, *out.put);
  if (out.read)
    after(catalog_delay + some(1ms, 30ms), [this, i] {
      tell(i, [this, now = stored_](sql::supervisor& x) { return x.seen(now, now_); });
    });
  for (const auto& x : out.commands)
    send(i, x);
  if (out.heartbeat != 0)
    after(
      some(1ms, 20ms),
      [this, i, id = out.heartbeat, number = nodes_[i].channels[out.heartbeat].number] {
        beat(i, id, number, 0);
      });
  for (const auto& x : out.jobs)
    work(i, x);
  for (const auto id : out.disks)
    after(some(1ms, 20ms), [=, this] {
      const auto& x = server(id);
      const auto free = x.is_isolated ? std::nullopt : std::optional{x.disk_free_bytes};
      tell(i, [=, this](sql::supervisor& y) { return y.measured(id, free, now_); });
    });
  for (auto& x : out.answers)
    answers_.push_back(std::move(x));
}

void group_world::write(std::size_t i, const sql::supervisor::write& x) {
  after(some(1ms, 30ms), [this, i, x] {
    const auto is_lost = random_.chance(lost_writes); // On the way there, or back.
    const auto arrives = !is_lost || random_.chance(0.5);
    const auto succeeds = arrives && x.expected == stored_.version;
    if (succeeds)
      stored_ = {x.next, stored_.version + 1};
    after(some(1ms, 30ms), [=, this, version = stored_.version] {
      tell(i, [=, this](sql::supervisor& y) {
        return succeeds && !is_lost ? y.written(version, now_) : y.not_written(now_);
      });
    });
  });
}

void group_world::send(std::size_t i, const server_command& x) {
  const auto number = nodes_[i].channels[x.to].number;
  const auto group = *nodes_[i].core->record();
  // A node can stand still between the decision and the order.
  const auto delay = random_.chance(0.01) ? some(0ms, 3s) : some(1ms, 20ms);
  after(delay, [=, this] { execute(i, x, number, group); });
}

/// @param place of the write in the log. 0: it is not there yet.
void group_world::beat(
  std::size_t i, member_id id, std::uint64_t number, std::size_t place) {
  auto& to = server(id);
  if (number == 0 || nodes_[i].channels[id].number != number)
    return;
  const auto is_reached = to.answers() && !to.is_isolated;
  if (is_reached && place == 0 && to.write(++last_write_))
    place = to.log().size();
  if (is_reached && (place == 0 ? to.is_read_only() : to.committed() >= place))
    return tell(
      i, [=, this](sql::supervisor& y) { return y.heartbeat_ended(id, {}, now_); });
  after(step_time, [=, this] { beat(i, id, number, place); });
}

void group_world::execute(
  std::size_t i, const server_command& x, std::uint64_t number,
  const sql::record& group) {
  auto& to = server(x.to);
  const auto give_up = [=, this] {
    if (number != 0 && nodes_[i].channels[x.to].number == number)
      lose(i, x.to, false);
  };
  if (to.controller != number || to.is_isolated || !to.is_up)
    return after(check_deadline, give_up);
  if (to.is_paused) { // The command waits there, and the supervisor does not.
    after(check_deadline, give_up);
    return after(100ms, [=, this] { execute(i, x, number, group); });
  }
  const auto succeeds = to.execute(x, group);
  if (x.what == command_kind::open)
    if (const auto [other, is_new] = opened_.emplace(group.epoch, x.to);
        !is_new && other->second != x.to)
      violations.push_back("two masters in epoch " + std::to_string(group.epoch));
  if (x.what == command_kind::acknowledge)
    return; // The connection has ended.
  if (x.what == command_kind::open) {
    to.runs_events = stored_.record.runs_events;
    last_master_ = x.to;
  }
  to.confirming_slaves = 0;
  for (const auto& y : servers_)
    to.confirming_slaves += y.master() == x.to && y.is_confirming() ? 1 : 0;
  const auto info = x.what == command_kind::check ? to.info(now_) : member_info{};
  after(some(1ms, 20ms), [=, this] {
    if (nodes_[i].channels[x.to].number != number)
      return;
    tell(i, [=, this](sql::supervisor& y) {
      if (x.what == command_kind::check)
        return y.checked(x.to, info, now_);
      return y.command_ended(x.to, succeeds ? error{} : fail(ec::busy, "refused"), now_);
    });
  });
}

// -- jobs

void group_world::work(std::size_t i, const sql::job& x) {
  const auto group = *nodes_[i].core->record();
  const auto erases
    = x.what == server_job_kind::copy && group.dialect == sql_dialect::mysql;
  if (erases)
    after(some(1ms, 20ms), [=, this] {
      if (!begin_job(x, group))
        server(x.to).erase();
    });
  after(some(20ms, 500ms) + (erases ? 1s : 0s), [=, this] {
    const auto failure = do_job(x, group);
    tell(i, [=, this](sql::supervisor& y) { return y.finished(x, failure, now_); });
  });
}

error group_world::begin_job(const sql::job& x, const sql::record& group) {
  auto& to = server(x.to);
  if (to.is_isolated)
    return fail(ec::unreachable, "its node does not answer");
  if (group.term < to.newest_term)
    return fail(ec::stale_incarnation, "another node supervises the server");
  to.newest_term = group.term;
  return {};
}

error group_world::do_job(const sql::job& x, const sql::record& group) {
  using enum server_job_kind;
  if (auto why = begin_job(x, group))
    return why;
  auto& to = server(x.to);
  if (
    x.what != start && x.what != replay && x.what != repair_account
    && x.what != check_login)
    to.domain_in_options = group.domain;
  switch (x.what) {
    case install:
      if (to.is_up)
        to.crash(random_);
      to.start();
      break;
    case start:
      if (!to.is_up && stopped.contains(x.to))
        return fail(ec::wrong_state, "somebody has stopped it");
      if (!to.is_up)
        to.start();
      break;
    case restart:
      to.cuts_log = true;
      if (to.is_up)
        to.crash(random_);
      to.start();
      break;
    case replay:
      if (!to.answers())
        return fail(ec::unreachable, "it does not answer");
      to.replay();
      break;
    case copy:
      if (!server(x.from).answers() || server(x.from).is_isolated)
        return fail(ec::unreachable, "the other one does not answer");
      if (to.is_up)
        to.crash(random_);
      to.start();
      to.copy(server(x.from));
      to.cuts_log = false;
      break;
    case repair_account:
    case check_login:
      if (!to.answers() || !to.admits_node)
        return fail(ec::unauthorized, "its node cannot log in");
      to.has_account = to.has_account || x.what == repair_account;
      break;
    case cut_log:
    case keep_log:
      to.cuts_log = x.what == cut_log;
      break;
  }
  return {};
}

// -- faults

void group_world::crash(member_id id) { server(id).crash(random_); }

void group_world::start(member_id id) {
  auto& x = server(id);
  if (!x.is_up)
    x.start();
  x.is_paused = x.is_isolated = false;
}

void group_world::visit_of_release() {
  stored_.record.domain = 0;
  stored_.record.supervisor = "release";
  ++stored_.record.term;
  ++stored_.version;
  for (auto& x : servers_)
    x.controller = 0;
}

void group_world::set_back(sql::record to, bool is_marked) {
  events_.clear();
  opened_.clear();
  for (auto& x : servers_) {
    x.controller = x.newest_term = 0;
    x.has_account = true; // With a distrusted record, only an operator restores it.
  }
  to.cluster = is_marked ? "former" : "";
  stored_ = {std::move(to), stored_.version + 1};
  start_nodes();
}

void group_world::suffer(duration time) {
  for (const auto end = now_ + time; now_ < end; step())
    if (random_.chance(0.01))
      fault();
}

void group_world::fault() {
  const auto id = static_cast<member_id>(1 + random_.below(servers_.size()));
  auto& x = server(id);
  const auto node = random_.below(nodes_.size());
  switch (random_.below(10)) {
    case 0:
    case 1:
      if (x.is_up)
        x.crash(random_);
      if (random_.chance(0.5))
        after(some(100ms, 5s), [this, id] { start(id); });
      break;
    case 2:
      x.is_paused = x.is_up;
      after(some(100ms, 10s), [&x] { x.is_paused = false; });
      break;
    case 3:
      x.is_isolated = true;
      after(some(100ms, 10s), [&x] { x.is_isolated = false; });
      break;
    case 4:
      lead(node);
      break;
    case 5:
      nodes_[node].is_paused = true;
      after(some(100ms, 5s), [this, node] { nodes_[node].is_paused = false; });
      break;
    case 6:
      x.disconnect();
      break;
    case 7:
      tell(node, [this, domain = 1001 + id](sql::supervisor& y) {
        return y.ask({.what = group_change::kind::domain, .domain = domain}, now_);
      });
      break;
    case 8:
      for (auto& each : servers_)
        each.lose_accounts();
      break;
    default:
      tell(node, [this](sql::supervisor& y) { return y.ask({}, now_); });
  }
}

bool group_world::recover(duration at_most) {
  for (auto& x : servers_)
    start(x.id());
  for (auto& x : nodes_)
    x.is_paused = false;
  run(4s); // The former supervisor learns that it is not in charge.
  lead(0);
  const auto is_done = [this] {
    const auto& r = stored_.record;
    return r.what == sql::record::state::serving && r.former == 0
           && !server(r.master).is_read_only() && nodes_[0].core->is_in_charge()
           && std::ranges::all_of(
             servers_, [&](const modelled_server& x) {
               return x.log().size() + 20 >= server(r.master).log().size()
                      && (x.id() == r.master || (x.master() == r.master && x.is_connected()))
                      && r.find(x.id())->task == member_task::none;
             });
  };
  for (const auto end = now_ + at_most; now_ < end && !is_done();) {
    run(1s);
    for (const auto& x : stored_.record.members)
      if (x.task == member_task::ask_copy || x.task == member_task::ask_restart)
        tell(0, [&, id = x.id](sql::supervisor& y) {
          return y.ask({0, group_change::kind::rejoin, id, false, {}}, now_);
        });
  }
  const auto was_done = is_done();
  run(5s);
  const auto before = acknowledged_.size();
  run(3s);
  if (acknowledged_.size() == before)
    violations.emplace_back("the master does not commit");
  check_writes();
  check_slaves();
  return was_done;
}

void group_world::check_slaves() {
  if (stored_.record.master == 0)
    return; // `check_writes` reports that.
  const auto& all = server(stored_.record.master).log();
  for (const auto& x : servers_)
    if (std::ranges::mismatch(x.log(), all).in1 != x.log().end())
      violations.push_back(
        "server " + std::to_string(x.id()) + " has writes that the master lacks");
}

void group_world::check_writes() {
  if (stored_.record.master == 0) {
    const auto& r = stored_.record;
    auto text = fmt::format(
      "there is no master after {}, and {} is wanted: {}", r.former, r.wanted, r.failure);
    for (const auto id : r.holders) {
      const auto info = server(id).info(now_);
      text += fmt::format(
        " Holder {} ({}) has applied {} of {}.", id, to_string(r.find(id)->task),
        to_string(info.applied), to_string(info.received));
    }
    violations.push_back(std::move(text));
    return;
  }
  auto present = std::set<std::uint64_t>{};
  for (const auto& x : server(stored_.record.master).log())
    present.insert(x.id);
  auto lost = std::size_t{0};
  for (const auto id : acknowledged_)
    lost += present.contains(id) ? 0 : 1;
  if (lost > 0)
    violations.push_back(std::to_string(lost) + " acknowledged writes are lost");
}

sql::supervisor::answer group_world::ask(group_change x, duration at_most) {
  answers_.clear();
  x.ticket = 7;
  tell(0, [&](sql::supervisor& y) { return y.ask(x, now_); });
  for (const auto end = now_ + at_most; now_ < end; step())
    for (const auto& answer : answers_)
      if (answer.ticket == x.ticket)
        return answer;
  return {x.ticket, fail(ec::deadline_exceeded, "no answer"), {}};
}

} // namespace troupe::router
