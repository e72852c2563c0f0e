#include "apps/lab/world/world_nemesis.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "apps/inject/injected_fault.hpp"
#include "apps/lab/world/ask.hpp"
#include "apps/lab/world/backup_probe.hpp"
#include "cluster/founding/identity_store.hpp"
#include "router/data/catalog_request.hpp"
#include "router/data/data_client_actor.hpp"
#include "storage/catalog/genesis.hpp"
#include "storage/catalog/placement_wire.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

namespace troupe::lab {

using namespace std::chrono_literals;

namespace {

/// Most faults end before a member is declared dead, and some long after that.
duration draw_length(random_source& random) {
  return random.chance(0.2) ? random.between(duration{4s}, duration{20s})
                            : random.between(duration{50ms}, duration{4s});
}

} // namespace

struct world_nemesis::known_kind {
  fault_kind kind;
  bool (world_nemesis::*strike)(new_fault&);
};

/// Add new kinds at the end: seeds draw by place, and would give other runs.
const std::vector<world_nemesis::known_kind>& world_nemesis::table() {
  using self = world_nemesis;
  using enum fault_kind;
  static const auto result = std::vector<known_kind>{
    {bit_flip, &self::bit_flip},
    {blackout, &self::blackout},
    {clock_rate, &self::clock_rate},
    {delay, &self::delay},
    {flap, &self::flap},
    {halves, &self::halves},
    {isolate, &self::isolate},
    {kill, &self::kill},
    {kill_all, &self::kill_all},
    {one_way, &self::one_way},
    {partition, &self::partition},
    {pause, &self::pause},
    {power_loss, &self::power_loss},
    {reset, &self::reset},
    {restart, &self::restart},
    {restart_loop, &self::restart_loop},
    {ring, &self::ring},
    {single_link, &self::single_link},
    {slow_disk, &self::slow_disk},
    {stall, &self::stall},
    {stall_disk, &self::stall_disk},
    {wall_jump, &self::wall_jump},
    {wipe, &self::wipe},
    {write_crash, &self::write_crash},
    {leave, &self::leave},
    {lost_reply, &self::lost_reply},
    {members, &self::members},
    {move_slots, &self::move_slots},
    {lost_end, &self::lost_end},
    {rollback, &self::rollback},
    {disk_fills, &self::disk_fills},
    {end_actor, &self::end_actor},
    {outage, &self::outage},
    {majority_outage, &self::outage},
    {shard_outage, &self::outage},
    {set_back, &self::set_back},
    {buggify, &self::buggify},
    {starve, &self::starve},
    {wrong_mtu, &self::wrong_mtu},
  };
  return result;
}

fault_kinds world_nemesis::kinds() {
  auto result = fault_kinds{};
  for (const auto& x : table())
    if (!has_element(further_kinds(), x.kind))
      result.push_back(x.kind);
  return result;
}

void world_nemesis::begin(const fault_plan& plan) {
  plan_ = plan;
  for (const auto& x : plan_)
    in_.engine->after(x.at, [this, &x] {
      if (x.awaits_mark && !healed_)
        in_.marks->await_mark(x);
      else
        strike(x);
    });
}

void world_nemesis::strike(const planned_fault& what) {
  if (healed_)
    return;
  auto random = random_source{what.seed};
  auto length = what.length.value_or(draw_length(random));
  auto x = new_fault{&what, random, length};
  in_.trace->add(in_.engine->now(), "nemesis", to_string(what.kind), to_string(what));
  const auto found = std::ranges::find(table(), what.kind, &known_kind::kind);
  TROUPE_ASSERT(found != table().end());
  if (!(this->*found->strike)(x))
    return;
  ++counts_[what.kind];
  last_targets_ = std::move(x.targets);
}

void world_nemesis::heal() {
  healed_ = true;
  in_.trace->add(in_.engine->now(), "nemesis", "heal");
  in_.network->strike(sim::heal_all{});
  in_.marks->heal();
  calm_.heal(in_.engine->now());
  mend_wall_clock();
  for (const auto& x : *in_.machines) {
    x->pace() = {};
    x->mend_disk();
    x->make_room();
    x->clock().set_rate(1.0);
    x->resume();
    if (!x->up())
      x->boot();
  }
}

bool world_nemesis::explain_end(machine& of, const error& why) {
  if (const auto away = away_.extract(&of); !why && !away.empty()) {
    boot_later(of, healed_ ? duration::zero() : away.mapped());
    return true;
  }
  // The others refuse an old copy until its starts have reached a new incarnation.
  const auto is_old_copy = &of == damaged_ && why == ec::stale_incarnation;
  if (!of.ended_of_its_disk() && !is_old_copy)
    return false;
  ++crash_count_;
  boot_later(of, 300ms);
  return true;
}

// Each machine rests between two strikes, so that no part stays off.
bool world_nemesis::end_actor(new_fault& x) {
  constexpr auto names = std::to_array<std::string_view>(
    {"placer", "slot-mover", "courier", "jobs", "pubsub", "call-policy", "documents",
     "external-calls", "redis-databases", "redis-scripts", "journal", "alerts", "series",
     "zookeeper", "backups", "seed-keeper", "disk-space"});
  auto& one = pick(x);
  const auto now = in_.engine->now();
  auto& next = next_actor_end_[index_of(one)];
  if (!one.up() || !one.ready() || now < next)
    return false;
  next = now + 8s;
  for (const auto name : names)
    if (x.random.chance(0.3))
      one.end_actor(std::string{name});
  return true;
}

bool world_nemesis::buggify(new_fault& x) {
  in_.marks->buggify_for(x.length, x.random());
  for (std::size_t i = 0; i < in_.node_count; ++i)
    calm_.disturb_node(i, in_.engine->now() + x.length);
  return true;
}

// -- targets

machine& world_nemesis::pick(new_fault& x) {
  auto& result = find_target(x);
  x.targets.push_back(result.name());
  return result;
}

/// Returns the target of the plan. Without one, returns the master of most shards or a
/// random machine, with equal probability.
machine& world_nemesis::find_target(new_fault& x) {
  const auto& machines = *in_.machines;
  const auto named = [&](const std::string& name) {
    const auto found
      = std::ranges::find_if(machines, [&](const auto& m) { return m->name() == name; });
    return found == machines.end() ? nullptr : found->get();
  };
  constexpr auto master_of = std::string_view{"master:"};
  if (x.what->target && x.what->target->starts_with(master_of)) {
    const auto number
      = static_cast<std::uint32_t>(std::stoul(x.what->target->substr(master_of.size())));
    if (const auto* watch = in_.groups->master_of(shard_id{number}))
      if (auto* found = named(watch->node()))
        return *found;
  } else if (x.what->target) {
    if (auto* found = named(*x.what->target))
      return *found;
  }
  auto& any = *machines[x.random.below(machines.size())];
  if (x.random.chance(0.5))
    return any;
  const auto masterships = [](const auto& m) {
    return m->watch() != nullptr ? m->watch()->mastership_count() : 0;
  };
  return **std::ranges::max_element(machines, {}, masterships);
}

machine& world_nemesis::other_than(const machine& x, random_source& random) {
  auto others = std::vector<machine*>{};
  for (const auto& m : *in_.machines)
    if (m.get() != &x)
      others.push_back(m.get());
  return *others[random.below(others.size())];
}

// -- the process

/// A node may end only after `heal`, which starts only the nodes that are down then.
void world_nemesis::boot_later(machine& x, duration delay) {
  in_.engine->after(delay, [this, &x] {
    if (!x.up() && !stopped_)
      x.boot();
  });
}

void world_nemesis::end(machine& x, crash_kind how, duration back_after) {
  if (!x.up())
    return;
  ++crash_count_;
  x.crash(how);
  boot_later(x, back_after);
}

bool world_nemesis::kill(new_fault& x) {
  auto& one = pick(x);
  const auto up = one.up();
  end(one, crash_kind::process, x.length);
  return up;
}

bool world_nemesis::kill_all(new_fault& x) {
  for (const auto& m : *in_.machines)
    end(*m, crash_kind::process, x.length);
  return true;
}

bool world_nemesis::restart(new_fault& x) {
  x.length = duration::zero();
  return kill(x);
}

bool world_nemesis::power_loss(new_fault& x) {
  auto& one = pick(x);
  const auto up = one.up();
  if (x.what->is_silent && up)
    for_links_of(
      one, [&](const machine& from, const machine& to) { cut(from, to, x.length); });
  end(one, crash_kind::power, x.length);
  return up;
}

bool world_nemesis::blackout(new_fault& x) {
  for (const auto& m : *in_.machines)
    end(*m, crash_kind::power, x.random.between(duration{20ms}, x.length));
  return true;
}

std::vector<machine*> world_nemesis::victims_of_outage(new_fault& x) const {
  const auto shard
    = shard_id{1 + static_cast<std::uint32_t>(x.random.below(in_.shard_count))};
  auto result = std::vector<machine*>{};
  for (const auto& m : *in_.machines)
    if (
      x.what->kind != fault_kind::shard_outage
      || (m->watch() != nullptr && m->watch()->has_replica_of(shard)))
      result.push_back(m.get());
  if (x.what->kind != fault_kind::outage)
    for (const auto majority = result.size() / 2 + 1; result.size() > majority;)
      result.erase(
        result.begin() + static_cast<std::ptrdiff_t>(x.random.below(result.size())));
  return result;
}

// Days of heartbeats would take hours. So the other nodes run for some seconds, and the rest
// passes at once. Eight days are longer than each default retention.
bool world_nemesis::outage(new_fault& x) {
  const auto victims = victims_of_outage(x);
  for (auto* m : victims)
    end(*m, crash_kind::power, x.random.between(duration{3s}, duration{6s}));
  skip_time(x.what->length.value_or(x.random.chance(0.5) ? 25h : 8 * 24h));
  return !victims.empty();
}

void world_nemesis::skip_time(duration length) {
  skipped_ += length;
  const auto exact = sim::virtual_clock{in_.engine->system(), {}}.wall_time();
  for (const auto& m : *in_.machines) {
    m->clock().jump(length);
    m->clock().set_wall_offset(m->clock().wall_time() - exact + length);
    calm_.disturb_node(index_of(*m), in_.engine->now() + 6s);
  }
}

bool world_nemesis::restart_loop(new_fault& x) {
  auto& one = pick(x);
  for (auto at = duration{}; at < x.length; at += x.random.between(100ms, 900ms))
    in_.engine->after(at, [this, &one] {
      if (!healed_)
        end(one, crash_kind::process, 20ms);
    });
  return true;
}

/// The node stays away long enough for the others to forget it.
bool world_nemesis::leave(new_fault& x) {
  auto& one = pick(x);
  if (!one.up() || one.paused())
    return false;
  away_[&one] = x.what->length.value_or(x.random.between(duration{1s}, duration{30s}));
  one.leave();
  return true;
}

bool world_nemesis::pause(new_fault& x) {
  auto& one = pick(x);
  if (!one.up() || one.paused())
    return false;
  one.pause();
  in_.engine->after(x.length, [&one, life = one.life_count()] {
    if (one.life_count() == life)
      one.resume();
  });
  return true;
}

bool world_nemesis::starve(new_fault& x) {
  auto& one = pick(x);
  const auto until = in_.engine->now() + x.length;
  calm_.disturb_node(index_of(one), until);
  starve_until(one, x.what->value.value_or(apps::starve_stop_default), until);
  return one.up();
}

void world_nemesis::starve_until(machine& x, duration stopped, duration until) {
  if (healed_ || in_.engine->now() >= until)
    return;
  if (x.up() && !x.paused()) {
    x.pause();
    in_.engine->after(stopped, [&x, life = x.life_count()] {
      if (x.life_count() == life)
        x.resume();
    });
  }
  in_.engine->after(
    apps::starve_period, [this, &x, stopped, until] { starve_until(x, stopped, until); });
}

// -- the disk

bool world_nemesis::slow_disk(new_fault& x) {
  auto& one = pick(x);
  one.pace().sync_min = 5ms;
  one.pace().sync_max = x.random.between(duration{10ms}, duration{300ms});
  one.pace().hiccup_ratio = 0.1;
  one.pace().hiccup_max = 1s;
  if (const auto& value = x.what->value) {
    one.pace().sync_min = disk_pace{}.sync_min + *value;
    one.pace().sync_max = disk_pace{}.sync_max + *value;
    one.pace().hiccup_ratio = 0;
  }
  calm_.disturb_node(index_of(one), in_.engine->now() + x.length);
  in_.engine->after(x.length, [&one] { one.pace() = {}; });
  return true;
}

bool world_nemesis::stall_disk(new_fault& x) {
  auto& one = pick(x);
  one.pace().stalled_until = in_.engine->now() + x.length;
  if (x.random.chance(0.5))
    one.pace().writes_stalled_until = one.pace().stalled_until;
  calm_.disturb_node(index_of(one), in_.engine->now() + x.length);
  return one.up();
}

/// Ends the process in the middle of a change to its disk.
bool world_nemesis::write_crash(new_fault& x) {
  auto& one = pick(x);
  if (!one.up())
    return false;
  one.fail_disk_after(x.random.below(12));
  return true;
}

// -- the clock

/// The rate stays in the range that leases allow.
bool world_nemesis::clock_rate(new_fault& x) {
  auto& one = pick(x);
  one.clock().set_rate(0.955 + 0.09 * x.random.uniform());
  in_.engine->after(x.length, [&one] { one.clock().set_rate(1.0); });
  return true;
}

/// Changes the time of day by up to a day, mostly ahead, and not the monotonic clock.
bool world_nemesis::wall_jump(new_fault& x) {
  auto& one = pick(x);
  if (wrong_clock_ != nullptr)
    return false;
  wrong_clock_ = &one;
  life_with_right_clock_ = one.ready() ? one.life_count() : 0;
  were_all_ready_ &= std::ranges::all_of(*in_.machines, &machine::ready);
  const auto distance = x.random.between(duration{10s}, duration{24h});
  one.clock().set_wall_offset(skipped_ + (x.random.chance(0.75) ? distance : -distance));
  // It hands its masterships over.
  calm_.disturb_node(index_of(one), in_.engine->now() + x.length);
  in_.engine->after(x.length, [this] { mend_wall_clock(); });
  return true;
}

void world_nemesis::mend_wall_clock() {
  if (wrong_clock_ == nullptr)
    return;
  were_clocks_unchecked_ = were_clocks_unchecked();
  std::exchange(wrong_clock_, nullptr)->clock().set_wall_offset(skipped_ + 1s);
}

bool world_nemesis::were_clocks_unchecked() const {
  if (were_clocks_unchecked_ || wrong_clock_ == nullptr)
    return were_clocks_unchecked_;
  if (in_.node_count == 1)
    return true;
  const auto has_restarted = [this](const std::unique_ptr<machine>& x) {
    return x.get() != wrong_clock_ && x->life_count() > 1;
  };
  return wrong_clock_->life_count() != life_with_right_clock_
         && (in_.replica_count == 1 || !were_all_ready_ || std::ranges::any_of(*in_.machines, has_restarted));
}

// -- lost data and full disks

/// A shard without replicas would wait for a lost founder. So all shards must be placed.
bool world_nemesis::may_damage(const machine& x) const {
  return damaged_ == nullptr && x.ready() && in_.replica_count >= 3
         && in_.groups->shards().size() > in_.shard_count;
}

bool world_nemesis::bit_flip(new_fault& x) {
  auto& one = pick(x);
  if (!may_damage(one))
    return false;
  end(one, crash_kind::process, x.length);
  if (!one.flip_a_bit())
    return false;
  damaged_ = &one;
  return true;
}

bool world_nemesis::wipe(new_fault& x) {
  auto& one = pick(x);
  if (!may_damage(one))
    return false;
  end(one, crash_kind::process, x.length);
  one.wipe();
  damaged_ = &one;
  return true;
}

bool world_nemesis::lost_end(new_fault& x) {
  auto& one = pick(x);
  if (!may_damage(one))
    return false;
  damaged_ = &one;
  if (x.random.chance(0.5)) {
    hide_damage(x, [&one] { one.cut_log(log_cut::zeros); });
    return true;
  }
  end(one, crash_kind::process, x.length);
  return one.cut_log(log_cut::shorter);
}

/// The copy is taken now, of the running node or of the ended one.
bool world_nemesis::rollback(new_fault& x) {
  auto& one = pick(x);
  if (!may_damage(one))
    return false;
  damaged_ = &one;
  if (x.random.chance(0.5))
    end(one, crash_kind::process, x.length);
  hide_damage(x, [&one, copy = one.copy_disk()] { one.roll_back(*copy); });
  return true;
}

void world_nemesis::hide_damage(new_fault& x, std::function<void()> damage) {
  hidden_damage_ = std::move(damage);
  hidden_pause_ = x.random.between(duration{}, duration{std::chrono::seconds{3}});
  if (x.random.chance(0.3)) // Meanwhile, the others end their links with the node.
    hidden_pause_ += std::chrono::seconds{10};
}

duration world_nemesis::cause_hidden_damage() {
  if (!hidden_damage_)
    return {};
  auto& one = *damaged_;
  // The other replicas of its shards elect masters that know what it has acknowledged.
  const auto election = duration{std::chrono::seconds{5}};
  const auto is_master = one.up() && one.watch()->mastership_count() > 0;
  const auto away = hidden_pause_ + (is_master ? election : duration{});
  end(one, crash_kind::process, away);
  std::exchange(hidden_damage_, {})();
  return away + std::chrono::milliseconds{1};
}

/// Strikes one machine at a time, so that a majority has room.
bool world_nemesis::disk_fills(new_fault& x) {
  constexpr auto mebibyte = std::uint64_t{1} << 20U;
  auto& one = pick(x);
  if (is_a_disk_full_ || in_.replica_count < 3)
    return false;
  is_a_disk_full_ = true;
  one.leave_free(x.random.between(4 * mebibyte, 16 * mebibyte));
  calm_.disturb_node(index_of(one), in_.engine->now() + x.length);
  in_.engine->after(x.length, [this, &one] {
    one.make_room();
    is_a_disk_full_ = false;
  });
  return true;
}

// -- links

std::size_t world_nemesis::index_of(const machine& x) const {
  const auto found
    = std::ranges::find_if(*in_.machines, [&x](const auto& m) { return m.get() == &x; });
  return static_cast<std::size_t>(found - in_.machines->begin());
}

/// Cuts each directed link for which `wanted(from, to)` is true.
void world_nemesis::cut_pairs(
  duration length, const std::function<bool(std::size_t, std::size_t)>& wanted) {
  const auto& machines = *in_.machines;
  for (std::size_t from = 0; from < machines.size(); ++from)
    for (std::size_t to = 0; to < machines.size(); ++to)
      if (from != to && wanted(from, to))
        cut(*machines[from], *machines[to], length);
}

void world_nemesis::for_links_of(
  const machine& x,
  const std::function<void(const machine&, const machine&)>& strike_link) {
  for (const auto& other : *in_.machines)
    if (other.get() != &x) {
      strike_link(x, *other);
      strike_link(*other, x);
    }
}

void world_nemesis::disturb(const machine& from, const machine& to, duration length) {
  calm_.disturb_link(index_of(from), index_of(to), in_.engine->now() + length);
}

void world_nemesis::cut(const machine& from, const machine& to, duration length) {
  disturb(from, to, length);
  in_.network->strike(sim::cut{from.name(), to.name()});
  in_.engine->after(length, [this, from = from.name(), to = to.name()] {
    in_.network->strike(sim::heal{from, to});
  });
}

/// Cuts the cluster into two parts. The links between them heal one by one.
bool world_nemesis::partition(new_fault& x) {
  auto left = std::vector<machine*>{};
  auto right = std::vector<machine*>{};
  for (const auto& m : *in_.machines)
    (x.random.chance(0.5) ? left : right).push_back(m.get());
  for (const auto* a : left)
    for (const auto* b : right) {
      const auto length = x.random.between(x.length, x.length + x.length / 4);
      cut(*a, *b, length);
      cut(*b, *a, length);
    }
  return !left.empty() && !right.empty();
}

/// Cuts off a minority that includes the target.
bool world_nemesis::halves(new_fault& x) {
  const auto& machines = *in_.machines;
  const auto first = index_of(pick(x));
  const auto inside = [&](std::size_t i) {
    return (i + machines.size() - first) % machines.size()
           < std::max<std::size_t>((machines.size() - 1) / 2, 1);
  };
  cut_pairs(x.length, [&](auto from, auto to) { return inside(from) != inside(to); });
  return true;
}

/// Leaves each node the links to its two neighbours.
bool world_nemesis::ring(new_fault& x) {
  const auto count = in_.machines->size();
  cut_pairs(x.length, [count](auto from, auto to) {
    const auto apart = from < to ? to - from : from - to;
    return apart != 1 && apart != count - 1;
  });
  return count > 3;
}

/// The others do not receive what the target sends. Without a target, half of the time,
/// that holds for some random pairs instead.
bool world_nemesis::one_way(new_fault& x) {
  if (x.what->target || x.random.chance(0.5)) {
    const auto one = index_of(pick(x));
    cut_pairs(x.length, [one](auto from, auto) { return from == one; });
    return true;
  }
  auto struck = false;
  for (const auto& a : *in_.machines)
    for (const auto& b : *in_.machines)
      if (a != b && x.random.chance(0.3)) {
        cut(*a, *b, x.length);
        struck = true;
      }
  return struck;
}

bool world_nemesis::single_link(new_fault& x) {
  auto& one = pick(x);
  auto& other = other_than(one, x.random);
  x.targets.push_back(other.name());
  cut(one, other, x.length);
  cut(other, one, x.length);
  return true;
}

/// Cuts off the target.
bool world_nemesis::isolate(new_fault& x) {
  const auto one = index_of(pick(x));
  cut_pairs(x.length, [one](auto from, auto to) { return from == one || to == one; });
  return true;
}

bool world_nemesis::flap(new_fault& x) {
  auto& one = pick(x);
  auto& other = other_than(one, x.random);
  for (auto at = duration{}; at < x.length; at += x.random.between(20ms, 400ms)) {
    const auto length = x.random.between(duration{10ms}, duration{300ms});
    in_.engine->after(at, [this, &one, &other, length] {
      if (healed_)
        return;
      cut(one, other, length);
      cut(other, one, length);
    });
  }
  return true;
}

bool world_nemesis::stall(new_fault& x) {
  auto& one = pick(x);
  const auto& other = other_than(one, x.random);
  disturb(one, other, x.length);
  in_.network->strike(sim::stall{one.name(), other.name(), x.length});
  return true;
}

bool world_nemesis::delay(new_fault& x) {
  auto& one = pick(x);
  if (const auto& value = x.what->value) {
    for_links_of(one, [&](const machine& from, const machine& to) {
      disturb(from, to, x.length + *value);
      in_.network->strike(sim::delay{from.name(), to.name(), *value, x.length});
    });
    return true;
  }
  const auto extra = x.random.between(duration{2ms}, duration{700ms});
  const auto& other = other_than(one, x.random);
  disturb(one, other, x.length + extra);
  in_.network->strike(sim::delay{one.name(), other.name(), extra, x.length});
  return true;
}

bool world_nemesis::wrong_mtu(new_fault& x) {
  for_links_of(pick(x), [&](const machine& from, const machine& to) {
    disturb(from, to, x.length);
    in_.network->strike(
      sim::narrow{from.name(), to.name(), apps::wrong_mtu_bytes, x.length});
  });
  return true;
}

bool world_nemesis::reset(new_fault& x) {
  auto& one = pick(x);
  const auto& other = other_than(one, x.random);
  disturb(one, other, duration::zero());
  in_.network->strike(sim::reset{one.name(), other.name()});
  return true;
}

/// For a while, connections between the caller and the provider of some calls break just
/// before the reply is sent, while it is in transit, or just after it has arrived.
bool world_nemesis::lost_reply(new_fault& x) {
  replies_lost_until_ = in_.engine->now() + x.length;
  reply_random_ = x.random.fork();
  return true;
}

void world_nemesis::replying(std::size_t from, std::size_t to) {
  constexpr auto chance = 0.3;
  constexpr auto transit_max = duration{20ms};
  if (
    healed_ || from == to || in_.engine->now() > replies_lost_until_
    || !reply_random_.chance(chance))
    return;
  in_.engine->after(reply_random_.between(duration{}, transit_max), [this, from, to] {
    calm_.disturb_link(from, to, in_.engine->now());
    in_.network->strike(
      sim::reset{(*in_.machines)[from]->name(), (*in_.machines)[to]->name()});
  });
}

// -- what an operator does: moves of replicas and slots, and restores

bool world_nemesis::write_entry(
  const std::string& key, std::string value, random_source& random) {
  constexpr auto deadline = duration{2s};
  const auto& through = *(*in_.machines)[random.below(in_.machines->size())];
  if (!through.up() || !through.ready())
    return false;
  ask<router::data_reply>(
    in_.engine->system(), through.find<router::data_client_actor>(), 2 * deadline,
    router::write_catalog(
      router::declared_entry::of_other_part(),
      storage::catalog_put{key, std::move(value), storage::is_anything{}}, deadline),
    [](const router::data_reply&) {}, [](const error&) {});
  return true;
}

/// Drains a node, and lets the one that was drained before get replicas again.
bool world_nemesis::members(new_fault& x) {
  const auto& one = pick(x);
  if (!one.up() || !one.ready() || in_.node_count <= in_.replica_count)
    return false;
  auto orders = storage::node_orders{};
  orders.of(one.find<cluster::stored_identity>().id).drained = true;
  return write_entry(storage::node_orders_key, encode(orders), x.random);
}

/// Wants some slots at another shard, and all others where they were at first.
bool world_nemesis::move_slots(new_fault& x) {
  if (in_.shard_count < 2)
    return false;
  const auto any_slot = [&] {
    return slot{static_cast<std::uint16_t>(x.random.below(storage::slot_count))};
  };
  const auto a = any_slot();
  const auto b = any_slot();
  const auto to
    = shard_id{static_cast<std::uint32_t>(x.random.between(1, in_.shard_count))};
  const auto wanted = with_owner(
    storage::initial_slots(static_cast<std::uint32_t>(in_.shard_count)),
    {std::min(a, b), std::max(a, b)}, to);
  return write_entry(storage::wanted_slots_key, encode(wanted), x.random);
}

// NOLINTNEXTLINE(readability-make-member-function-const): all faults have one signature.
bool world_nemesis::set_back(new_fault& x) {
  if (!in_.backups->idle())
    return false;
  in_.backups->set_back(std::min(x.length, duration{4s}));
  return true;
}

} // namespace troupe::lab
