#include "router/sql/protocol/group.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

bool has_number(const std::vector<std::size_t>& all, std::size_t x) {
  return has_element(all, x);
}

} // namespace

std::string_view to_string(server_health x) {
  switch (x) {
    case server_health::master:
      return "master";
    case server_health::slave:
      return "slave";
    case server_health::late:
      return "late";
    case server_health::alone:
      return "alone";
    case server_health::foreign:
      return "foreign";
    case server_health::writable:
      return "writable";
    case server_health::second_master:
      return "second master";
    case server_health::duplicate:
      return "duplicate";
    case server_health::different:
      return "different";
    case server_health::excluded:
      return "excluded";
    case server_health::unsupported:
      return "unsupported";
    case server_health::down:
      return "down";
    case server_health::unknown:
      return "unknown";
  }
  return "?";
}

// The last check of a new master says that it is a slave. The supervisor knows better: it
// has opened the server before it decided. But the first decision may be from a backup, so its
// master has to pass a check, however often it is repeated.
void replica_group::follow(decision x, time_point now) {
  if (decision_ && x.epoch < decision_->epoch)
    return;
  const auto is_switch
    = decision_ && (x.epoch != decision_->epoch || x.master != decision_->master);
  if (is_switch && x.master && roles_.master != x.master) {
    auto& next = servers_[*x.master];
    next.is_up = true;
    next.info.is_read_only = next.info.is_slave = false;
  }
  decision_ = std::move(x);
  decide(now);
}

bool replica_group::is_member(std::size_t i) const {
  return !decision_ || has_number(decision_->members, i);
}

bool replica_group::is_set_aside(std::size_t i) const {
  return decision_ && decision_->master != i && !has_number(decision_->readers, i);
}

bool replica_group::is_switching() const {
  return decision_ && !decision_->master && decision_->failure.empty();
}

void replica_group::checked(std::size_t i, server_info info, time_point now) {
  auto& x = servers_[i];
  if (!info.unsupported.empty()) {
    failed(i, std::move(info.unsupported), now);
    x.row.state = server_health::unsupported;
    return;
  }
  if (!x.is_up || info.lag)
    x.last_fresh = now;
  x.is_up = true;
  x.is_slow = false;
  x.info = std::move(info);
  if (version_.empty())
    dialect_ = x.info.dialect;
  decide(now);
  if (x.info.dialect == dialect_)
    version_ = x.info.version;
}

void replica_group::failed(std::size_t i, std::string why, time_point now) {
  auto& x = servers_[i];
  x.is_up = false;
  x.row = {server_health::down, std::move(why), std::nullopt, x.info.position};
  decide(now);
}

void replica_group::decide(time_point now) {
  choose_master();
  if (roles_.master) {
    const auto& master = servers_[*roles_.master].info;
    if (
      !master.version.empty()
      && std::exchange(dialect_, master.dialect) != master.dialect)
      version_ = master.version;
  }
  roles_.readers.clear();
  for (std::size_t i = 0; i < servers_.size(); ++i) {
    if (servers_[i].is_up)
      judge(i, now);
    if (servers_[i].row.state == server_health::slave)
      roles_.readers.push_back(i);
  }
}

bool replica_group::accepts_writes(std::size_t i) const {
  const auto& x = servers_[i];
  return x.is_up && !x.info.is_read_only && !x.info.is_slave && !is_duplicate(i);
}

/// Two settings may name the same server.
bool replica_group::is_duplicate(std::size_t i) const {
  return std::any_of(
    servers_.begin(), servers_.begin() + static_cast<std::ptrdiff_t>(i),
    [id = servers_[i].info.id](const entry& x) { return x.is_up && x.info.id == id; });
}

// Without a master, the source may be a master that has never answered this node.
bool replica_group::is_foreign(const entry& x) const {
  if (!roles_.master && x.row.state != server_health::foreign)
    return false;
  const auto is_source
    = [&x](const entry& other) { return has_element(x.info.sources, other.info.id); };
  return !x.info.sources.empty() && std::ranges::none_of(servers_, is_source);
}

// The present master stays while it accepts writes. Of two others, none is chosen: one of
// them may be a former master that lacks writes.
void replica_group::choose_master() {
  if (decision_) {
    const auto master = decision_->master;
    roles_.master = master && accepts_writes(*master) ? master : std::nullopt;
    roles_.epoch = decision_->epoch;
    return;
  }
  if (roles_.master && accepts_writes(*roles_.master))
    return;
  const auto before = std::exchange(roles_.master, std::nullopt);
  for (std::size_t i = 0; i < servers_.size(); ++i)
    if (accepts_writes(i)) {
      if (roles_.master) {
        roles_.master.reset();
        return;
      }
      roles_.master = i;
    }
  if (roles_.master && roles_.master != before)
    ++roles_.epoch;
}

void replica_group::judge(std::size_t i, time_point now) {
  auto& x = servers_[i];
  const auto set = [&x](server_health state, std::string remedy) {
    x.row = {state, std::move(remedy), x.info.lag, x.info.position};
  };
  // Whom such a server replicates from does not matter: it may just get another master.
  const auto is_reader = decision_ && decision_->master != i && x.info.is_read_only;
  const auto is_mysql = x.info.dialect == sql_dialect::mysql;
  const auto* change = is_mysql ? "CHANGE REPLICATION SOURCE TO" : "CHANGE MASTER TO";
  const auto* slave = is_mysql ? "REPLICA" : "SLAVE";
  if (roles_.master == i)
    set(server_health::master, {});
  else if (x.info.dialect != dialect_)
    set(
      server_health::different,
      fmt::format(
        "it is {}, and the group is {}; all servers of a group must be of one kind, so replace "
        "or remove it",
        to_string(x.info.dialect), to_string(dialect_)));
  else if (is_duplicate(i))
    set(
      server_health::duplicate,
      "it has the server_id of another one; give each server its own");
  else if (is_set_aside(i))
    set(
      server_health::excluded,
      "the supervisor of its group does not use it at the moment; see 'sql status'");
  else if (is_reader || (x.info.is_slave && x.info.is_read_only && !is_foreign(x)))
    judge_slave(x, now);
  else if (decision_) // The remedies below would work against the supervisor.
    set(server_health::excluded, "the supervisor of its group is changing its role");
  else if (!x.info.is_slave && x.info.is_read_only)
    set(
      server_health::alone, fmt::format(
                              "it replicates from nobody; use {} and START {}, or set "
                              "read_only=0 if it is the master",
                              change, slave));
  else if (!x.info.is_slave)
    set(
      server_health::second_master,
      "another server accepts writes, too; set read_only=1 on the one that is not the "
      "master");
  else if (!x.info.is_read_only)
    set(
      server_health::writable,
      fmt::format(
        "it is a slave and accepts writes; set read_only=1, or use RESET {} ALL if it is "
        "the new master",
        slave));
  else
    set(
      server_health::foreign,
      fmt::format(
        "it replicates from a server that is not in sql.servers or has never answered; "
        "correct the list, or use {}",
        change));
}

// Without a master there is nothing newer than what the slaves have.
void replica_group::judge_slave(entry& x, time_point now) const {
  const auto lag = x.info.lag.value_or(now - x.last_fresh);
  const auto was_late = x.row.state == server_health::late;
  const auto is_late = lag > (was_late ? lag_max_ / 2 : lag_max_);
  x.row = {server_health::slave, {}, x.info.lag, x.info.position};
  const auto* master = roles_.master ? &servers_[*roles_.master].info : nullptr;
  if (master != nullptr && master->fixed_settings != x.info.fixed_settings) {
    x.row.state = server_health::different;
    x.row.remedy = "it has " + x.info.fixed_settings + ", and the master has "
                   + master->fixed_settings + "; make them equal, and restart the server";
    return;
  }
  if (!is_late || !roles_.master)
    return;
  x.row.state = server_health::late;
  x.row.remedy = x.info.lag ? "it is further behind than sql.lag_max; it answers reads "
                              "again when it has caught up"
                            : "it does not replicate: " + x.info.failure;
}

bool replica_group::stops_administrators() const {
  return !roles_.readers.empty()
         && std::ranges::all_of(roles_.readers, [this](std::size_t i) {
              return servers_[i].info.stops_administrators;
            });
}

bool replica_group::may_read(std::size_t i, const sql::position& own) const {
  const auto& x = servers_[i];
  return x.row.state == server_health::slave
         && (!x.is_slow || x.info.position.covers(own));
}

std::optional<std::size_t> replica_group::reader_for(
  const sql::position& own, std::span<const std::size_t> used,
  std::optional<std::size_t> present) const {
  auto result = std::optional<std::size_t>{};
  for (const auto i : roles_.readers)
    if (may_read(i, own) && (!result || used[i] < used[*result]))
      result = i;
  if (result && present && may_read(*present, own))
    return used[*present] > 2 * used[*result] + 1 ? result : present;
  return result;
}

} // namespace troupe::sql
