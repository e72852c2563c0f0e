#include "storage/catalog/placer.hpp"

#include "actors/base/text.hpp"
#include "storage/catalog/genesis.hpp"
#include "storage/catalog/placement_wire.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace troupe::storage {

namespace {

/// Whether masterships should stay where they are for a while after it.
bool disturbs(cluster::member_event x) {
  using enum cluster::member_event;
  return x == joined || x == restarted || x == died || x == left;
}

std::string text_of(const std::vector<obstacle>& xs) {
  return join(xs, "; ", [](const obstacle& x) { return to_string(x); });
}

} // namespace

placer::placer(
  const storage_genesis& genesis, founding catalog, const placer_config& config)
    : genesis_{genesis}, catalog_{std::move(catalog)}, config_{config},
      info_{genesis.replica_count, config.replace_after} {}

// -- events

placer::output placer::mastership(bool held, time_point now) {
  if (held && !is_master_) {
    is_master_ = true;
    founders_until_ = now + config_.founders_within;
    balance_at_ = now + config_.balance_after;
    retry_after_ = {};
    pause_until_ = now;
    return changed(now);
  }
  auto out = output{};
  if (!held) {
    is_master_ = false;
    is_handing_over_ = false;
    writing_.clear();
    tell(out, {});
    return out;
  }
  return act(now);
}

placer::output placer::member(const cluster::member_news& x, time_point now) {
  info_.member(x, now);
  if (disturbs(x.what)) {
    balance_at_ = now + config_.balance_after;
    failed_handovers_.clear(); // That node may have been the cause.
  }
  return changed(now);
}

placer::output placer::entries(
  const registry::push& x, time_point now, wall_point wall, std::vector<error>& unread) {
  unread = info_.entries(x, now, wall);
  if (
    std::exchange(balance_asked_ms_, info_.orders().balance_asked_ms)
    < info_.orders().balance_asked_ms) {
    balance_at_ = now;
    failed_handovers_.clear();
  }
  return changed(now);
}

placer::output placer::written(
  const std::vector<std::optional<std::uint64_t>>& versions, time_point now) {
  if (writing_.size() != versions.size())
    return act(now);
  auto begun = std::vector<std::string>{};
  for (auto i = std::size_t{0}; i < versions.size(); ++i) {
    auto& put = writing_[i];
    if (versions[i] && put.what)
      info_.placed(*put.what, *versions[i]);
    else if (versions[i] && put.names)
      info_.names_written(std::move(*put.names));
    else if (versions[i])
      info_.slot_map_written();
    // Only a written repair starts the pause between repairs; a failed one is retried.
    if (versions[i] && put.repaired)
      note_repair(put.what->shard, *put.repaired, now);
    if (versions[i] && !put.move.empty())
      begun.push_back(std::move(put.move));
  }
  // Another placer may have written an entry. The registry will report it.
  const auto is_complete
    = std::ranges::all_of(versions, [](const auto& x) { return !!x; });
  if (is_complete) {
    writing_.clear();
    retry_after_ = {};
  }
  auto out = is_complete ? changed(now) : failed(now);
  out.begun = std::move(begun);
  return out;
}

placer::output placer::failed(time_point now) {
  if (!std::exchange(writing_, {}).empty()) {
    retry_after_ = std::clamp(2 * retry_after_, config_.retry_min, config_.retry_max);
    pause_until_ = now + retry_after_;
  }
  return changed(now);
}

placer::output placer::handed_over(const node_id& to, time_point now) {
  failed_handovers_.erase(to);
  return end_handover(now);
}

placer::output placer::handover_failed(const node_id& to, time_point now) {
  auto& x = failed_handovers_[to];
  x.pause = std::min<duration>(
    2 * std::max<duration>(x.pause, config_.handover_pause), config_.handover_pause_max);
  x.at = now;
  return end_handover(now);
}

placer::output placer::end_handover(time_point now) {
  is_handing_over_ = false;
  handover_at_ = now + config_.handover_pause;
  return changed(now);
}

placer::output placer::tick(time_point now) {
  return !writing_.empty() && now >= answer_by_ ? failed(now) : act(now);
}

placer::output placer::changed(time_point now) {
  look_at_ = std::min(look_at_, std::max(now, pause_until_));
  return act(now);
}

// -- planning

placer::output placer::act(time_point now) {
  auto out = output{};
  if (!is_master_)
    return out;
  if (writing_.empty() && now >= look_at_) {
    look_at_ = time_point::max();
    pause_until_ = now + config_.pace;
    place_new(out, now);
    if (out.puts.empty() && all_placed())
      improve(out, now);
    if (out.puts.empty() && all_placed())
      store_names(out);
    answer_by_ = now + config_.answer_within;
  }
  out.wake_at = writing_.empty() ? look_at_ : answer_by_;
  return out;
}

void placer::place_new(output& out, time_point now) {
  const auto put = [&](const placement& x) {
    out.puts.push_back({placement_key(x.shard), encode(x), is_absent{}});
    writing_.push_back({x});
  };
  if (!all_placed()) {
    auto why = waiting(now < founders_until_);
    const auto waits = !why.empty();
    tell(out, std::move(why));
    if (waits) {
      look_at_ = now < founders_until_ ? founders_until_ : time_point::max();
      return;
    }
    for (const auto& x : first_placements(genesis_, candidates(), info_.placements()))
      put(x);
  } else if (!info_.has_slot_map()) {
    // Clients use the map to find shards, so the shards must be placed before it.
    out.puts.push_back(
      {slot_map_key, encode(initial_slots(genesis_.shard_count)), is_absent{}});
    writing_.push_back({});
  }
  if (!info_.is_placed(catalog_shard))
    put(new_placement(catalog_shard, catalog_));
}

plan_input placer::present_input(time_point now) {
  auto result = info_.input(now);
  for (const auto& [shard, x] : repairs_)
    if (const auto found = result.shards.find(shard); found != result.shards.end())
      // If the new node of a repair fails, the plan may fall back to the damaged replica.
      // Its repair is then tried again at once. Only damage to another replica waits.
      found->second.repairs_pause
        = now < x.at + x.pause
          && std::ranges::count(
               found->second.wanted.members, x.replica, &storage::member::replica)
               == 0;
  for (const auto& [node, x] : failed_handovers_)
    if (const auto found = result.nodes.find(node); found != result.nodes.end())
      found->second.handovers_pause = now < x.at + x.pause;
  return result;
}

void placer::note_repair(shard_id shard, replica_id damaged, time_point now) {
  auto& x = repairs_[shard];
  if (std::exchange(x.replica, damaged) == damaged)
    return;
  const auto is_again = x.pause > duration{0} && now < x.at + config_.repair_pause_max;
  x.pause = is_again ? std::min<duration>(2 * x.pause, config_.repair_pause_max)
                     : duration{config_.repair_pause_min};
  x.at = now;
}

void placer::improve(output& out, time_point now) {
  const auto in = present_input(now);
  auto plan = next_steps(in, {config_.moves_max, now >= balance_at_});
  for (const auto& move : plan.replicas) {
    const auto& shard = in.shards.at(move.shard);
    auto next = with_move(shard.wanted, move);
    out.puts.push_back(
      {placement_key(move.shard), encode(next), has_version{shard.version}});
    writing_.push_back({std::move(next), describe(move, in)});
    if (move.leaving && shard.damaged.contains(move.leaving->replica))
      writing_.back().repaired = move.leaving->replica;
  }
  if (!plan.masterships.empty() && !is_handing_over_ && now >= handover_at_) {
    is_handing_over_ = true;
    out.handover = std::move(plan.masterships.front());
  }
  tell(out, text_of(plan.obstacles));
  look_at_ = info_.next_change(now);
  const auto look_at = [&](time_point x) {
    if (x > now)
      look_at_ = std::min(look_at_, x);
  };
  look_at(balance_at_);
  look_at(handover_at_);
  for (const auto& [shard, x] : repairs_)
    look_at(x.at + x.pause);
  for (const auto& [node, x] : failed_handovers_)
    look_at(x.at + x.pause);
}

// A put that overwrites that of another placer does no harm: what it lacks is written again.
void placer::store_names(output& out) {
  if (auto names = info_.names_to_write()) {
    out.puts.push_back({node_names_key, encode(*names), is_anything{}});
    writing_.push_back({.what = std::nullopt, .names = std::move(names)});
  }
}

std::string placer::waiting(bool for_founders) const {
  const auto text
    = [](const std::string& what, auto alive, auto needed, const std::string& outlook) {
        return "shards wait for " + what + ": " + std::to_string(alive) + " of "
               + std::to_string(needed) + " alive; " + outlook;
      };
  const auto alive = info_.data_nodes().size();
  if (alive < genesis_.replica_count)
    return text(
      "nodes", alive, genesis_.replica_count,
      "start another node, or found the cluster with fewer replicas");
  const auto& founders = catalog_.config.members;
  const auto there = std::ranges::count_if(
    founders, [&](const storage::member& x) { return info_.is_alive(x.node); });
  if (for_founders && static_cast<std::size_t>(there) < founders.size())
    return text(
      "founders", there, founders.size(),
      "after a while the shards are placed without the others");
  return {};
}

std::vector<node_id> placer::candidates() const {
  auto nodes = info_.data_nodes();
  auto result = std::vector<node_id>{};
  for (const auto& founder : catalog_.config.members)
    if (nodes.erase(founder.node) > 0)
      result.push_back(founder.node);
  auto others = std::set<std::pair<node_name, node_id>>{};
  for (const auto& [id, name] : nodes)
    others.emplace(name, id);
  for (const auto& [name, id] : others)
    result.push_back(id);
  return result;
}

bool placer::all_placed() const {
  for (auto number = std::uint32_t{1}; number <= genesis_.shard_count; ++number)
    if (!info_.is_placed(shard_id{number}))
      return false;
  return true;
}

void placer::tell(output& out, std::string failure) {
  if (failure == failure_)
    return;
  failure_ = std::move(failure);
  out.failure = failure_;
}

// -- for people

placing_report placer::report(
  const std::optional<node_orders>& orders, time_point now, wall_point wall) const {
  auto info = info_;
  if (orders)
    info.try_orders(*orders, now, wall);
  auto in = info.input(now);
  auto result = placing_report{};
  if (!all_placed())
    result.waiting = waiting(true);
  result.under_way = moves_under_way(in);
  for (const auto& [id, node] : in.nodes)
    result.names.emplace(id, node.name);
  result.retired = info.retired_nodes();
  result.next = forecast(std::move(in));
  return result;
}

expected<placement> placer::additional_shard(time_point now) const {
  if (!all_placed())
    return fail(ec::wrong_state, "the first shards are not placed yet; see 'status'");
  const auto placed = info_.placements();
  if (placed.rbegin()->first >= shard_id{shard_count_max})
    return fail(
      ec::wrong_state,
      "a cluster has at most " + std::to_string(shard_count_max) + " shards");
  const auto nodes = placement_info{info_}.input(now).nodes;
  auto usable = candidates();
  std::erase_if(usable, [&](const node_id& x) {
    const auto& node = nodes.at(x);
    return node.data.use != node_use::full || node.in_maintenance;
  });
  if (usable.size() < genesis_.replica_count)
    return fail(
      ec::wrong_state, "a shard needs " + std::to_string(genesis_.replica_count)
                         + " nodes, and only " + std::to_string(usable.size())
                         + " can take a replica; start another one");
  return additional_placement(genesis_, usable, placed);
}

std::size_t placer::replicas_on(const node_id& node, time_point now) const {
  auto info = info_;
  const auto in = info.input(now);
  const auto is_there = [&](const std::vector<storage::member>& members) {
    return std::ranges::find(members, node, &storage::member::node) != members.end();
  };
  return static_cast<std::size_t>(std::ranges::count_if(in.shards, [&](const auto& x) {
    const auto& [shard, planned] = x;
    return is_there(planned.wanted.members)
           || (planned.master && is_there(planned.master->members));
  }));
}

} // namespace troupe::storage
