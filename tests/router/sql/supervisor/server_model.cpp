#include "tests/router/sql/supervisor/server_model.hpp"

#include "router/sql/supervisor/domains.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

using namespace troupe::sql;

namespace {

// Transactions that a slave receives or applies at once.
constexpr auto batch_max = std::uint64_t{8};

// One group of commits waits for a slave, and one more gets into the binlog. All others wait
// behind them.
constexpr auto waiting_max = std::size_t{4};

// InnoDB answers from a cache unless nobody has asked for this long.
constexpr auto count_cache_time = std::chrono::milliseconds{100};

sql::position gtid_set_of(const modelled_server::writes& log) {
  auto text = std::string{};
  for (auto at = log.begin(); at != log.end();) {
    auto last = std::adjacent_find(at, log.end(), [](const auto& x, const auto& y) {
      return x.uuid != y.uuid || x.number + 1 != y.number;
    });
    last -= last == log.end() ? 1 : 0;
    text += fmt::format(
      "{:08x}-0000-0000-0000-000000000000:{}-{},", at->uuid, at->number, last->number);
    at = last + 1;
  }
  return sql::position{text};
}

sql::position position_of(const modelled_server::writes& log) {
  auto last = std::map<std::uint32_t, std::pair<member_id, std::size_t>>{};
  for (auto at = log.begin(); at != log.end();) {
    const auto end = std::find_if(
      at, log.end(), [at](const modelled_write& x) { return x.domain != at->domain; });
    auto& [server, count] = last[at->domain];
    server = (end - 1)->server;
    count += static_cast<std::size_t>(end - at);
    at = end;
  }
  auto result = sql::position{};
  for (const auto& [domain, x] : last)
    result.add(sql::position{fmt::format("{}-{}-{}", domain, x.first, x.second)});
  return result;
}

} // namespace

actors::address address_of(member_id id) {
  return {"10.0.0." + std::to_string(id), 3306};
}

// -- its process

void modelled_server::crash(random_source& random) {
  is_up = is_paused = false;
  controller = 0;
  // InnoDB has flushed some of the commits. It finds the others in the binlog.
  flushed_ = random.between(std::min(flushed_, committed_), committed_);
}

void modelled_server::start() {
  is_up = true;
  awaits_disk = false;
  domain = domain_in_options;
  server_id_ = server_id_of(domain, id_, 0);
  has_given_up_ = false;
  unconfirmed_ = 0;
  if (cuts_log && !is_mysql_) // MySQL commits all that is in its binlog.
    log_.resize(flushed_);
  // Nobody waits for an answer any more.
  committed_ = flushed_ = told_ = log_.size();
  is_read_only_ = confirms_ = true;
  waits_ = has_diverged_ = has_administrators_ = runs_events = false;
  stop_threads();
}

void modelled_server::set_back(const modelled_server& earlier) {
  is_up = is_paused = false;
  controller = 0;
  log_ = earlier.log_;
  relay_ = earlier.relay_;
  master_ = earlier.master_;
  committed_ = flushed_ = earlier.committed_;
}

void modelled_server::stop_threads() { receives_ = is_connected_ = applies_ = false; }

// Their commits go on, but nobody gets the answers.
void modelled_server::end_clients() {
  has_administrators_ = false;
  transactions = 0;
  told_ = log_.size();
}

// -- commands

void modelled_server::become_master(const server_command& x) {
  stop_threads();
  relay_.clear();
  master_ = 0;
  has_diverged_ = false;
  waits_ = x.flag;
  slaves_ = x.slaves;
  is_read_only_ = false;
  has_administrators_ = true;
  if (!waits_)
    commit(log_.size());
}

/// The effects that several commands have in common.
void modelled_server::prepare_for(const server_command& x, const sql::record& group) {
  using enum command_kind;
  if (x.what == open || x.what == follow || x.what == take_domain)
    server_id_ = server_id_of(group.domain, id_, group.epoch);
  if (x.what == open || x.what == admit || x.what == repair) {
    has_slave_accounts = x.what != repair;
    has_account = has_account || x.what == repair;
  }
  if (x.what == follow || x.what == go_alone)
    has_given_up_ = false;
}

// NOLINTNEXTLINE(readability-function-size): the body is one switch over all commands.
bool modelled_server::execute(const server_command& x, const sql::record& group) {
  using enum command_kind;
  prepare_for(x, group);
  switch (x.what) {
    case check:
    case repair:
      return true;
    case seal:
      receives_ = is_connected_ = false;
      return true;
    case open:
      become_master(x);
      return true;
    case close:
      if (!is_read_only_ && (has_waiting_commits() || awaits_disk))
        return false; // It waits for them.
      is_read_only_ = true;
      runs_events = false;
      if (x.ends_clients)
        end_clients();
      return true;
    case admit:
      slaves_ = x.slaves;
      return true;
    case follow:
      relay_.clear(); // MariaDB does so when both threads start.
      if (x.ends_clients)
        end_clients();
      waits_ = false;
      commit(log_.size());
      master_ = x.master;
      confirms_ = x.flag;
      receives_ = applies_ = true;
      is_connected_ = has_diverged_ = false;
      return true;
    case confirm:
      confirms_ = true;
      is_connected_ = false;
      return true;
    case wait_for_slaves:
      waits_ = true;
      return true;
    case go_alone:
      waits_ = false;
      commit(log_.size());
      return true;
    case dismiss:
      stop_threads();
      relay_.clear();
      master_ = 0;
      confirms_ = false;
      return true;
    case acknowledge:
      commit(x.up_to.offset);
      controller = 0;
      return true;
    case stop_events:
      runs_events = false;
      return true;
    case adopt:
      for (const auto& [name, value] : x.globals)
        globals[name] = value;
      return true;
    case take_domain:
      domain = group.domain;
      end_clients();
      return true;
    case conform:
      conforms = true;
      return true;
  }
  return false;
}

member_info modelled_server::info(time_point now) {
  if (now - std::exchange(counted_at_, now) >= count_cache_time)
    counted_transactions_ = transactions;
  auto all = log_;
  all.insert(all.end(), relay_.begin(), relay_.end());
  auto result = member_info{};
  result.is_read_only = is_read_only_;
  result.waits_for_slaves = waits_;
  result.confirms = confirms_;
  if (master_ != 0)
    result.master = address_of(master_);
  result.receives = receives_;
  result.is_connected = is_connected_;
  result.applies = applies_;
  result.applied = is_mysql_ ? gtid_set_of(log_) : position_of(log_);
  if (awaits_disk) {
    auto begun = log_;
    begun.push_back({id_, 0, domain, uuid_, last_number_ + 1});
    result.applied = position_of(begun);
  }
  if (is_mysql_)
    result.received = gtid_set_of(all);
  else // After a restart, MariaDB does not know what its relay log has.
    result.received = applies_ ? position_of(all) : result.applied;
  result.purged = purged;
  result.applied.add(purged);
  result.received.add(purged);
  result.is_denied = is_denied_;
  result.read_up_to = {"binlog", read_};
  result.transactions = counted_transactions_;
  result.waiting_commits = log_.size() - committed_;
  result.confirmed_commits = committed_;
  result.runs_events = runs_events;
  result.globals = globals;
  result.domain = domain;
  result.conforms = conforms;
  result.wrong_settings = wrong_settings;
  result.server_id = server_id_;
  result.confirming_slaves = confirming_slaves + strangers;
  result.unconfirmed_commits = unconfirmed_;
  result.has_given_up = has_given_up_;
  result.obstacle = has_diverged_ ? sql::obstacle::diverged : sql::obstacle::none;
  return result;
}

// -- jobs

void modelled_server::replay() {
  log_.insert(log_.end(), relay_.begin(), relay_.end());
  relay_.clear();
  committed_ = told_ = log_.size();
}

void modelled_server::erase() {
  log_.clear();
  relay_.clear();
  committed_ = flushed_ = told_ = 0;
  stop_threads();
}

void modelled_server::copy(const modelled_server& from) {
  purged = from.purged;
  has_account = from.has_account;
  uuid_ += 100;
  last_number_ = 0;
  log_ = from.log_;
  log_.resize(from.committed_);
  relay_.clear();
  committed_ = flushed_ = told_ = log_.size();
  is_read_only_ = confirms_ = true;
  waits_ = has_diverged_ = false;
  master_ = 0;
  stop_threads();
}

// -- clients

bool modelled_server::write(std::uint64_t id) { return !is_read_only_ && append(id); }

bool modelled_server::write_as_administrator(std::uint64_t id) {
  return has_administrators_ && !(is_mysql_ && is_read_only_) && append(id);
}

void modelled_server::write_at_slave(std::uint64_t id) {
  log_.push_back({id_, id, domain, uuid_, ++last_number_});
  committed_ = told_ = log_.size();
}

bool modelled_server::append(std::uint64_t id) {
  if (!answers() || is_locked || awaits_disk || log_.size() - committed_ >= waiting_max)
    return false;
  log_.push_back({id_, id, domain, uuid_, ++last_number_});
  unconfirmed_ += has_given_up_ ? 1 : 0;
  if (!waits_ || has_given_up_)
    commit(log_.size());
  return true;
}

void modelled_server::time_out() {
  has_given_up_ = true;
  unconfirmed_ += log_.size() - committed_;
  commit(log_.size());
}

void modelled_server::commit(std::size_t count) {
  committed_ = std::max(committed_, std::min(count, log_.size()));
}

modelled_server::writes modelled_server::take_acknowledged() {
  auto result = writes{};
  for (; told_ < committed_; ++told_)
    if (log_[told_].server == id_)
      result.push_back(log_[told_]);
  return result;
}

// -- replication

/// MySQL sends what the slave lacks, whatever else the slave has.
bool modelled_server::connect_to(const modelled_server& master) {
  auto own = log_;
  own.insert(own.end(), relay_.begin(), relay_.end());
  const auto differs = std::ranges::mismatch(own, master.log_).in1;
  if (differs != own.end() && !is_mysql_) {
    has_diverged_ = true;
    receives_ = false;
    return false;
  }
  read_ = static_cast<std::size_t>(differs - own.begin());
  is_connected_ = true;
  to_confirm_ = 0;
  return true;
}

void modelled_server::receive(modelled_server& master, random_source& random) {
  if (!receives_ || !reach(*this, master)) {
    is_connected_ = false;
    return;
  }
  const auto is_locked = !master.slaves_.contains(id_);
  is_connected_ = is_connected_ && !is_locked;
  is_denied_ = !is_connected_ && (is_locked || !master.has_slave_accounts);
  if (is_denied_ || (!is_connected_ && !connect_to(master)))
    return;
  const auto count = read_;
  if (is_deaf)
    return;
  const auto wanted
    = std::min<std::size_t>(count + random.below(batch_max), master.log_.size());
  for (auto i = count; i < wanted; ++i)
    relay_.push_back(master.log_[i]);
  read_ = std::max(read_, wanted);
  // It confirms a transaction when that arrives, and never again.
  if (wanted > count && confirms_ && master.waits_)
    to_confirm_ = wanted;
  if (master.waits_ && random.chance(0.8)) // Else the answer is late.
    master.commit(std::exchange(to_confirm_, 0));
}

void modelled_server::apply(random_source& random) {
  if (answers() && random.chance(0.02)) // InnoDB does so every second.
    flushed_ = committed_;
  if (!applies_ || !answers())
    return;
  const auto count = std::min<std::size_t>(relay_.size(), random.below(batch_max));
  log_.insert(
    log_.end(), relay_.begin(), relay_.begin() + static_cast<std::ptrdiff_t>(count));
  relay_.erase(relay_.begin(), relay_.begin() + static_cast<std::ptrdiff_t>(count));
  committed_ = told_ = log_.size();
}

} // namespace troupe::router
