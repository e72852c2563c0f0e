// The other replicas of the shard, and the nodes on which they are. Part of `replica_shell`.
#include "storage/catalog/placement.hpp"
#include "storage/shards/replica_actor.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace troupe::storage {

namespace {

/// Replicas that CONFIG does not list and whose nodes are remembered. They are the master of
/// a shard that this replica joins, and members that were added while it was away.
constexpr auto strangers_max = std::size_t{32};

/// Returns the last common record if the master says that this replica must give up all
/// records behind it.
std::optional<lsn> common_in(const replica_state& s, const message& x) {
  if (!s.stream.open || x.from != s.known_master || x.at != s.at)
    return std::nullopt;
  if (const auto* m = std::get_if<diverged>(&x.body); m && m->stream == s.stream.id)
    // If committed records differ, the core quarantines the replica.
    return m->common.seq < s.commit ? std::nullopt : std::optional{m->common.seq};
  // A master may not know the common record any more. It has all that are committed.
  if (const auto* m = std::get_if<needs_checkpoint>(&x.body);
      m && m->stream == s.stream.id)
    return std::max({m->common.seq, s.commit, s.verified});
  return std::nullopt;
}

} // namespace

std::optional<node_id> replica_shell::node_of(std::optional<replica_id> x) const {
  if (!x)
    return std::nullopt;
  if (const auto* listed = core_->state().config().find(*x))
    return listed->node;
  const auto met = strangers_.find(*x);
  return met == strangers_.end() ? std::nullopt : std::optional{met->second};
}

/// Whether a replica can be on `node`. CONFIG says it of the members. Any other replica stays
/// where it was heard first, because replicas never move.
bool replica_shell::may_be_at(replica_id x, const node_id& node) {
  if (const auto known = node_of(x))
    return *known == node;
  if (strangers_.size() == strangers_max)
    strangers_.erase(strangers_.begin()); // The oldest replica.
  strangers_.emplace(x, node);
  return true;
}

void replica_shell::on(const cluster::peer_identity& from, const message& x) {
  if (
    x.from_incarnation != from.incarnation || overloaded()
    || !may_be_at(x.from, from.id)) {
    metrics_->dropped.add();
    return;
  }
  if (!must_wait(x))
    handle(&replica::received, x);
}

void replica_shell::send(message& x) {
  auto node = node_of(x.to);
  if (!node)
    return; // The CONFIG with this replica was cut off.
  if (environment_.observer != nullptr)
    environment_.observer->sending(*core_, x);
  if (environment_.beats && (is_of_stream(x) || may_be_bundled(x)))
    self_->send(environment_.beats, node_beat{*node, std::move(x)});
  else
    self_->send(environment_.links, post_of(*node, std::move(x)));
}

// -- the CONFIG

void replica_shell::follow_config() {
  const auto& s = core_->state();
  const auto at = s.log.config_lsn();
  const auto now = config_mark{at, s.cut, at <= s.commit};
  if (now == config_mark_)
    return;
  config_mark_ = now;
  pin_members();
  tell_listener();
}

void replica_shell::pin_members() {
  auto nodes = std::set<node_id>{};
  for (const auto& x : core_->state().config().members)
    if (x.replica != who_.replica)
      nodes.insert(x.node);
  for (const auto& x : nodes)
    if (!pinned_.contains(x))
      self_->send(environment_.links, cluster::pin_link{x, true});
  for (const auto& x : pinned_)
    if (!nodes.contains(x))
      self_->send(environment_.links, cluster::pin_link{x, false});
  pinned_ = std::move(nodes);
}

// -- rejoining by hand

/// With `rejoin = "manual"`, records that only this replica has stay until an operator
/// agrees. The core repeats its question to the master meanwhile.
bool replica_shell::must_wait(const message& x) {
  if (!limits_.rejoin_by_hand)
    return false;
  const auto end = core_->state().log.end();
  const auto common = common_in(core_->state(), x);
  if (!common || *common >= end.seq || agreed_ == end)
    return false;
  if (std::exchange(waits_at_, end) == end)
    return true;
  save_records_behind(*common);
  log_.warn(
    "records that only this replica has keep it from rejoining", "shard", who_.shard,
    "behind", *common, "last", end.seq, "remedy",
    "see them with 'shard lost list', then let it join with 'shard rejoin'");
  tell_listener();
  return true;
}

void replica_shell::save_records_behind(lsn common) {
  auto copy = log_job{};
  copy.shard = who_.shard;
  copy.cut = core_->state().cut;
  copy.show_behind = common;
  self_->send(environment_.log_writer, std::move(copy));
}

bool replica_shell::waits() const {
  const auto end = core_->state().log.end();
  return waits_at_ == end && agreed_ != end;
}

caf::result<caf::ok_atom> replica_shell::rejoin() {
  if (!waits())
    return fail(
      ec::wrong_state, "the replica of shard " + to_string(who_.shard)
                         + " on that node does not wait for a permission to rejoin");
  agreed_ = core_->state().log.end();
  tell_listener();
  return caf::ok_atom_v;
}

} // namespace troupe::storage
