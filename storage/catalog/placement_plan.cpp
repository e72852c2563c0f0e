#include "storage/catalog/placement_plan.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <compare>
#include <iterator>
#include <tuple>
#include <utility>

namespace troupe::storage {

namespace {

const member* voter_of(const std::vector<member>& members, replica_id replica) {
  const auto found = std::ranges::find(members, replica, &member::replica);
  return found == members.end() || found->role != member_role::voter ? nullptr : &*found;
}

bool is_on(const std::vector<member>& members, const node_id& node) {
  return std::ranges::find(members, node, &member::node) != members.end();
}

/// Returns the replica on node `to` that replaces `leaving`. Usually it is a new one. But if
/// an unfinished move is taking a replica away from `to`, that replica is kept instead. A node
/// holds only one replica of a shard, so the old and a new one would wait for each other.
member replica_on(
  const planned_shard& x, const std::optional<member>& leaving, const node_id& to) {
  const auto& all = x.master->members; // Of two on one node, the later one exists.
  const auto old = std::ranges::find(all.rbegin(), all.rend(), to, &member::node);
  const auto stays = old != all.rend() && leaving && leaving->node != to;
  return {stays ? old->replica : x.wanted.next_replica, to, member_role::voter};
}

/// Only the catalog can have fewer replicas than it should: a single founder has begun it.
std::size_t replica_target(const planned_shard& x, std::uint32_t replica_count) {
  const auto founded = x.wanted.with.config.members.size();
  return x.wanted.shard == catalog_shard ? std::max<std::size_t>(founded, replica_count)
                                         : founded;
}

/// A change that a shard needs, whatever the balance is. Urgent ones are first.
struct need {
  enum class urgency : std::uint8_t { copy_lost, copy_missing, node_emptied };

  urgency how = urgency::copy_lost;
  const planned_shard* shard = nullptr;
  std::optional<member> leaving;
  std::string why;
};

class planner {
public:
  planner(const plan_input& in, const plan_limits& limits) : in_{in}, limits_{limits} {
    for (const auto& [shard, x] : in_.shards) {
      for (const auto& member : x.wanted.members)
        ++replica_counts_[member.node];
      if (x.master)
        ++master_counts_[x.master->node];
      if (x.master && !is_settled(x))
        ++under_way_;
    }
    for (const auto& [id, node] : in_.nodes)
      if (!node.alive && count_of(replica_counts_, id) > 0)
        missed_names_.insert(node.name);
  }

  placement_plan run() {
    auto needs = std::vector<need>{};
    for (const auto& [shard, x] : in_.shards)
      if (auto found = need_of(x))
        needs.push_back(std::move(*found));
    std::ranges::stable_sort(needs, {}, &need::how);
    for (const auto& x : needs)
      satisfy(x);
    if (result_.replicas.empty())
      while (under_way_ < limits_.moves_max && balance_replicas()) {
      }
    balance_masterships();
    return std::move(result_);
  }

private:
  // -- nodes

  [[nodiscard]] const planned_node* find(const node_id& id) const {
    return find_or_null(in_.nodes, id);
  }

  [[nodiscard]] bool is_alive(const node_id& id) const {
    const auto* node = find(id);
    return node != nullptr && node->alive;
  }

  [[nodiscard]] static const node_verdict&
  verdict_on(const planned_node& node, shard_id shard) {
    return shard == catalog_shard ? node.catalog : node.data;
  }

  [[nodiscard]] bool can_take(const node_id& id, shard_id shard) const {
    const auto* node = find(id);
    return node != nullptr && node->alive
           && verdict_on(*node, shard).use == node_use::full;
  }

  [[nodiscard]] std::string name_of(const node_id& id) const {
    const auto* node = find(id);
    return node != nullptr ? node->name.value() : to_string(id).substr(0, 8);
  }

  static std::size_t
  count_of(const std::map<node_id, std::size_t>& counts, const node_id& id) {
    return find_or(counts, id);
  }

  /// How many members of the shard, without `leaving`, are in the zone of `id`.
  [[nodiscard]] std::size_t neighbours(
    const planned_shard& x, const std::optional<member>& leaving,
    const node_id& id) const {
    const auto* node = find(id);
    auto result = std::size_t{0};
    for (const auto& other : x.wanted.members)
      if (const auto* there = find(other.node);
          other != leaving && node != nullptr && there != nullptr)
        result += there->zone == node->zone ? 1 : 0;
    return result;
  }

  // -- what must change

  /// Why the member must be replaced, if it must.
  [[nodiscard]] std::optional<need>
  need_of(const planned_shard& x, const member& of) const {
    using enum need::urgency;
    const auto* node = find(of.node);
    const auto name = name_of(of.node);
    if (x.damaged.contains(of.replica))
      return need{copy_lost, &x, of, "the files on " + name + " are damaged"};
    if (node == nullptr)
      return std::nullopt;
    const auto& verdict = verdict_on(*node, x.wanted.shard);
    if (verdict.use == node_use::empties)
      return need{node->alive ? node_emptied : copy_lost, &x, of, verdict.why};
    // It has nothing that is worth waiting for.
    const auto is_new = x.master && !voter_of(x.master->members, of.replica);
    if (is_new && !node->alive)
      return need{copy_lost, &x, of, name + " has failed before its copy was complete"};
    return std::nullopt;
  }

  [[nodiscard]] std::optional<need> need_of(const planned_shard& x) const {
    auto result = std::optional<need>{};
    const auto settled = is_settled(x);
    for (const auto& member : x.wanted.members) {
      // While a change is under way, only its new replica may be exchanged.
      const auto is_new = x.master && !voter_of(x.master->members, member.replica);
      if (!settled && x.master && !is_new)
        continue;
      auto found = need_of(x, member);
      if (found && (!result || found->how < result->how))
        result = std::move(found);
    }
    if (
      !result && settled
      && x.wanted.members.size() < replica_target(x, in_.replica_count))
      result = need{need::urgency::copy_missing, &x, {}, "it has too few replicas"};
    return result;
  }

  void satisfy(const need& x) {
    const auto shard = x.shard->wanted.shard;
    if (!x.shard->master) {
      hinder(shard, x.why + ", but the shard has no master that could replace it");
      return;
    }
    if (
      x.leaving && x.shard->damaged.contains(x.leaving->replica)
      && x.shard->repairs_pause) {
      hinder(shard, x.why + " again; the replica is replaced after a pause");
      return;
    }
    const auto target = best_target(*x.shard, x.leaving);
    if (!target) {
      // A missing copy is the normal state of a small cluster.
      if (x.leaving)
        hinder(
          shard, x.why + ", but no other node can take its replica; start another node");
      return;
    }
    if (is_settled(*x.shard)) {
      if (under_way_ >= limits_.moves_max)
        return;
      ++under_way_;
    }
    move(*x.shard, x.leaving, *target, x.why);
  }

  void hinder(shard_id shard, std::string why) {
    const auto found = std::ranges::find(result_.obstacles, why, &obstacle::why);
    if (found == result_.obstacles.end())
      result_.obstacles.push_back({{shard}, std::move(why)});
    else
      found->shards.push_back(shard);
  }

  /// A move to such a node would take a repair back.
  [[nodiscard]] static bool
  has_damaged_replica(const planned_shard& x, const node_id& id) {
    return x.master && std::ranges::any_of(x.master->members, [&](const member& y) {
             return y.node == id && x.damaged.contains(y.replica);
           });
  }

  [[nodiscard]] std::optional<node_id>
  best_target(const planned_shard& x, const std::optional<member>& leaving) const {
    const auto shard = x.wanted.shard;
    auto result = std::optional<node_id>{};
    auto best = std::tuple<bool, bool, std::size_t, std::size_t, node_name>{};
    for (const auto& [id, node] : in_.nodes) {
      const auto is_same = leaving && leaving->node == id;
      if (!can_take(id, shard) || (is_on(x.wanted.members, id) && !is_same))
        continue;
      // A node that has lost its disk gets back what it had.
      const auto has_returned
        = leaving && !is_same && name_of(leaving->node) == node.name.value();
      auto rank = std::tuple{
        is_same || has_damaged_replica(x, id), !has_returned, neighbours(x, leaving, id),
        count_of(replica_counts_, id), node.name};
      if (!result || rank < best) {
        result = id;
        best = std::move(rank);
      }
    }
    return result;
  }

  void move(
    const planned_shard& x, const std::optional<member>& leaving, const node_id& to,
    std::string why) {
    result_.replicas.push_back(
      {x.wanted.shard, leaving, replica_on(x, leaving, to), std::move(why)});
    changing_.insert(x.wanted.shard);
    ++replica_counts_[to];
    if (leaving)
      --replica_counts_[leaving->node];
  }

  // -- what could be better

  [[nodiscard]] bool may_improve(const planned_shard& x) const {
    return is_settled(x) && !changing_.contains(x.wanted.shard) && x.damaged.empty()
           && std::ranges::all_of(
             x.wanted.members, [&](const member& y) { return is_alive(y.node); });
  }

  /// What a move would change. The best one is the smallest.
  struct improvement {
    int neighbours = 0; ///< Replicas of the shard in the same zone.
    int replicas = 0;   ///< Replicas on the new node, in comparison to the old one.
    bool is_catalog = false;
    bool is_master = false; ///< Its shard pauses for a moment.

    friend auto operator<=>(const improvement&, const improvement&) = default;
  };

  /// Whether the node could get one more replica of the shard. A node that replaces another
  /// one does not count as empty: the lost replicas are about to move to it.
  [[nodiscard]] bool is_free(const planned_shard& x, const node_id& id) const {
    return can_take(id, x.wanted.shard) && !is_on(x.wanted.members, id)
           && !missed_names_.contains(find(id)->name);
  }

  /// None: the move is not worth its costs.
  [[nodiscard]] std::optional<improvement>
  improvement_by(const planned_shard& x, const member& leaving, const node_id& to) const {
    const auto shard = x.wanted.shard;
    const auto difference = [](std::size_t after, std::size_t before) {
      return static_cast<int>(after) - static_cast<int>(before);
    };
    const auto result = improvement{
      difference(neighbours(x, leaving, to), neighbours(x, leaving, leaving.node)),
      difference(count_of(replica_counts_, to), count_of(replica_counts_, leaving.node)),
      shard == catalog_shard, x.master->replica == leaving.replica};
    const auto is_useful
      = result.neighbours < 0 || (result.neighbours == 0 && result.replicas <= -2);
    return is_useful ? std::optional{result} : std::nullopt;
  }

  /// The nodes of each zone, those with the fewest replicas first.
  [[nodiscard]] std::map<std::string, std::vector<node_id>> nodes_by_zone() const {
    auto result = std::map<std::string, std::vector<node_id>>{};
    for (const auto& [id, node] : in_.nodes)
      result[node.zone].push_back(id);
    for (auto& [zone, nodes] : result)
      std::ranges::stable_sort(
        nodes, {}, [&](const node_id& id) { return count_of(replica_counts_, id); });
    return result;
  }

  /// Begins the most useful move. Returns false if none is useful.
  bool balance_replicas() {
    struct candidate {
      improvement how;
      const planned_shard* shard = nullptr;
      member leaving;
      node_id to;
    };
    const auto zones = nodes_by_zone();
    auto best = std::optional<candidate>{};
    for (const auto& [shard, x] : in_.shards) {
      if (!may_improve(x))
        continue;
      for (const auto& [zone, nodes] : zones) {
        const auto to = std::ranges::find_if(
          nodes, [&, &planned = x](const node_id& id) { return is_free(planned, id); });
        if (to == nodes.end())
          continue;
        for (const auto& leaving : x.wanted.members)
          if (const auto how = improvement_by(x, leaving, *to);
              how && can_take(leaving.node, shard) && (!best || *how < best->how))
            best = candidate{*how, &x, leaving, *to};
      }
    }
    if (!best)
      return false;
    ++under_way_;
    move(
      *best->shard, best->leaving, best->to,
      best->how.neighbours < 0
        ? "two of its replicas share a zone"
        : name_of(best->leaving.node) + " has more replicas than " + name_of(best->to));
    return true;
  }

  [[nodiscard]] bool can_lead(const planned_shard& x, const member& to) const {
    return can_take(to.node, x.wanted.shard) && !find(to.node)->handovers_pause
           && std::ranges::count(x.master->reluctant, to.replica) == 0
           && std::ranges::count(x.master->lagging, to.replica) == 0;
  }

  void balance_masterships() {
    auto best = std::optional<std::pair<int, mastership_move>>{};
    for (const auto& [shard, x] : in_.shards) {
      if (!may_improve(x))
        continue;
      const auto& from = x.master->node;
      const auto* master = find(from);
      const auto rests = master != nullptr && master->in_maintenance;
      if (!rests && (!limits_.balances_masterships || shard == catalog_shard))
        continue;
      for (const auto& to : x.wanted.members) {
        if (to.node == from || !can_lead(x, to))
          continue;
        const auto gain = static_cast<int>(count_of(master_counts_, from))
                          - static_cast<int>(count_of(master_counts_, to.node));
        if ((rests || gain >= 2) && (!best || gain > best->first))
          best.emplace(
            gain, mastership_move{
                    shard, from, to,
                    rests ? name_of(from) + " is in maintenance"
                          : name_of(from) + " is master of more shards than "
                              + name_of(to.node)});
      }
    }
    if (best)
      result_.masterships.push_back(std::move(best->second));
  }

  const plan_input& in_;
  const plan_limits& limits_;
  placement_plan result_;
  std::map<node_id, std::size_t> replica_counts_; // As wanted.
  std::map<node_id, std::size_t> master_counts_;
  std::set<shard_id> changing_;      // Those in `result_`.
  std::set<node_name> missed_names_; // Of nodes that are gone, and still have replicas.
  std::size_t under_way_ = 0;
};

/// Changes the input as if the plan had been carried out.
void carry_out(const placement_plan& plan, plan_input& in) {
  for (const auto& move : plan.replicas) {
    auto& x = in.shards.at(move.shard);
    x.wanted = with_move(std::move(x.wanted), move);
    x.master->members = x.wanted.members;
    if (!voter_of(x.wanted.members, x.master->replica)) {
      x.master->replica = x.wanted.members.front().replica;
      x.master->node = x.wanted.members.front().node;
    }
  }
  for (const auto& move : plan.masterships) {
    auto& x = *in.shards.at(move.shard).master;
    x.replica = move.to.replica;
    x.node = move.to.node;
  }
}

} // namespace

placement_plan next_steps(const plan_input& in, const plan_limits& limits) {
  return planner{in, limits}.run();
}

placement_plan forecast(plan_input in) {
  // Each shard changes some times at most, so this is never reached.
  const auto steps_max = 100 * (in.shards.size() + 1);
  for (auto& [shard, x] : in.shards) {
    if (x.master) {
      x.master->members = x.wanted.members;
      x.master->lagging.clear(); // They catch up.
    }
    std::erase_if(x.damaged, [&members = x.wanted.members](replica_id replica) {
      return std::ranges::count(members, replica, &member::replica) == 0;
    });
  }
  auto result = placement_plan{};
  for (auto i = std::size_t{0}; i < steps_max; ++i) {
    auto step = next_steps(in, {.moves_max = 1, .balances_masterships = true});
    carry_out(step, in);
    std::ranges::move(step.replicas, std::back_inserter(result.replicas));
    std::ranges::move(step.masterships, std::back_inserter(result.masterships));
    result.obstacles = std::move(step.obstacles);
    if (!step.moves())
      break;
  }
  return result;
}

placement with_move(placement x, const replica_move& move) {
  if (move.leaving)
    std::erase(x.members, *move.leaving);
  x.members.push_back(move.joining);
  std::ranges::sort(x.members, {}, &member::replica);
  x.next_replica = std::max(x.next_replica, move.joining.replica.next());
  return x;
}

bool is_settled(const planned_shard& x) {
  return x.master && x.master->members == x.wanted.members;
}

} // namespace troupe::storage
