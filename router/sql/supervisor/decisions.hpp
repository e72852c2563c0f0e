/// The failover decisions of the supervisor of a SQL replication group, as pure functions. They
/// change only `next`, the draft of the group's *record*: its members and roles, as stored in the
/// catalog (the cluster's metadata store). *Holders* are the servers that together have all
/// acknowledged writes. A *switch* is a failover or a planned switchover. A *task* is what a server
/// needs before use, such as a restart or a copy of the data. @pre `in.record` is known.
#pragma once

#include "router/sql/supervisor/observed.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace troupe::sql {

/// An operator's request: change the master, re-admit, add or remove a server, or set the domain.
struct group_change {
  enum class kind : std::uint8_t { switchover, rejoin, add, remove, domain };

  std::uint64_t ticket = 0; ///< Returned with the answer.
  kind what = kind::switchover;
  member_id server = 0;      ///< The target. For `switchover`, 0 picks the best one.
  bool accepts_loss = false; ///< Switch even if acknowledged writes may be lost.
  sql::member member{};      ///< For `add`.
  member_id former = 0;     ///< The master before a `switchover`. The supervisor sets it.
  std::uint32_t domain = 0; ///< The new GTID domain, for `domain`.
};

struct change_answer {
  std::uint64_t ticket = 0;
  error failure{};    ///< Empty on success.
  std::string text{}; ///< For the operator.
};

// -- holders.cpp: semi-synchronous slaves, while there is a master

/// Keeps the holders and the tasks of slaves up to date, and begins a switch if one is needed.
void keep_serving(const observed_group& in, record& next, time_point now);

/// Returns the holders that are still needed.
[[nodiscard]] server_ids
kept_holders(const observed_group& in, const record& x, time_point now);

/// Whether the master must be a holder because another holder is about to lose writes: a slave
/// drops unapplied writes when it is attached again, and all writes when a copy replaces its data.
[[nodiscard]] bool needs_master_as_holder(const observed_group& in, const record& x);

/// Whether the master should accept writes without a slave.
[[nodiscard]] bool wants_alone(const observed_group& in, const record& x, time_point now);

// -- failover.cpp: a switch of the master

/// Begins a failover, because the master does not answer or has been restarted.
void replace_master(const observed_group& in, record& next, time_point now);

/// Returns what a lost master has to do before it follows the next one.
[[nodiscard]] member_task task_of_lost_master(const observed_group& in, const record& x);

/// Deposes the master, and begins a new epoch. `of_former` becomes the old master's task.
void begin_switch(const observed_group& in, record& next, member_task of_former);

/// Whether a planned switch must still make the old master read-only and disconnect its clients. A
/// former supervisor may have done only the first step.
/// @pre the state of the old master is known.
[[nodiscard]] bool must_close_former(const observed_group& in);

/// Chooses the next master when all holders have stopped receiving, or gives the switch up.
void choose_master(const observed_group& in, record& next, time_point now);

/// Ends the switch when the chosen master accepts writes.
void finish_switch(const observed_group& in, record& next, time_point now);

// -- outdated.cpp: a restored record, which may be older than the servers

/// Whether a server has a role that no supervisor with this record can have given to it.
[[nodiscard]] bool is_contradicted(const observed_group& in);

/// Whether a new supervisor still waits for the first check of each server before it acts.
[[nodiscard]] bool awaits_first_checks(const observed_group& in, time_point now);

/// Whether the supervisor may change servers to match the record.
[[nodiscard]] bool trusts_record(const observed_group& in, time_point now);

/// Takes the master from the roles that the servers show, or reports that they are ambiguous.
void find_master(const observed_group& in, record& next, time_point now);

/// Makes `id` the master, and resets all roles in `next`. Orders no copy, so nothing is erased.
/// Servers of unknown state become holders unless `accepts_loss`. @pre `in.info_of(id)` is set.
void take_master(const observed_group& in, record& next, member_id id, bool accepts_loss);

// -- next_commands.cpp: the steps that bring each server to its role

/// Returns the next command for a server, or none if nothing has to change.
[[nodiscard]] std::optional<server_command>
command_for(const observed_group& in, const member& x, time_point now);

/// Returns the next job (install, restart, copy, ...) for the node on the server's machine, if any.
[[nodiscard]] std::optional<job>
job_for(const observed_group& in, const member& x, time_point now);

// -- requests.cpp: operators

/// Writes an operator's request into `next`, or returns why it is refused.
[[nodiscard]] error
apply_change(const observed_group& in, const group_change& x, record& next);

/// Tells an operator how a switchover or a change of the domain has ended.
[[nodiscard]] change_answer
answer_for_switch(const observed_group& in, const group_change& x);

} // namespace troupe::sql
