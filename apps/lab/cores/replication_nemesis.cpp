#include "apps/lab/cores/replication_nemesis.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>

namespace troupe::lab {

using namespace storage;
using namespace std::chrono_literals;

using host_crash = replication_host::crash_kind;

/// A supported fault.
struct replication_nemesis::known_kind {
  fault_kind kind;
  void (replication_nemesis::*strike)(const blow&);
  bool may_last = false;
  bool is_damage = false;
};

const std::vector<replication_nemesis::known_kind>& replication_nemesis::table() {
  using self = replication_nemesis;
  using enum fault_kind;
  static const auto result = std::vector<known_kind>{
    {loss, &self::lose, true},
    {duplicate, &self::duplicate, true},
    {delay, &self::delay, true},
    {reorder, &self::reorder, true},
    {late_votes, &self::late_votes, true},
    {unasked_ships, &self::ship_unasked, true},
    {partition, &self::partition},
    {one_way, &self::one_way},
    {single_link, &self::single_link},
    {flap, &self::flap},
    {swizzle, &self::swizzle},
    {kill, &self::kill},
    {power_loss, &self::power_loss},
    {write_crash, &self::write_crash},
    {torn_tail, &self::torn_tail},
    {blackout, &self::blackout},
    {restart_loop, &self::restart_loop},
    {pause, &self::pause},
    {slow_disk, &self::slow_disk, true},
    {stall_disk, &self::stall_disk},
    {bit_flip, &self::bit_flip, false, true},
    {lost_files, &self::lost_files, false, true},
    {wipe, &self::wipe, false, true},
    {clock_rate, &self::clock_rate, true},
    {clock_jump, &self::clock_jump},
    {slow_apply, &self::slow_apply},
    {transfer, &self::transfer},
    {hint, &self::hint},
    {coup, &self::coup, true},
    {usurp, &self::usurp},
    {hear_again, &self::hear_again},
    {members, &self::members},
    {short_log, &self::short_log, true},
    {move_slots, &self::move_slots},
  };
  return result;
}

fault_kinds replication_nemesis::kinds() {
  auto result = fault_kinds{};
  for (const auto& x : table())
    result.push_back(x.kind);
  return result;
}

bool replication_nemesis::may_last(fault_kind kind) {
  return std::ranges::any_of(
    table(), [=](const auto& x) { return x.kind == kind && x.may_last; });
}

bool replication_nemesis::is_damage(fault_kind kind) {
  return std::ranges::any_of(
    table(), [=](const auto& x) { return x.kind == kind && x.is_damage; });
}

std::optional<duration>
replication_nemesis::blow::length(duration low, duration high) const {
  if (what.length)
    return what.length;
  if (what.at == duration::zero() && may_last(what.kind))
    return std::nullopt;
  return random.between(low, high);
}

void replication_nemesis::begin(const fault_plan& plan) {
  for (const auto& fault : plan)
    later(fault.at, [this, fault] { strike(fault); });
}

void replication_nemesis::stop() {
  on_ = false;
  coup_random_.reset();
  in_.network->heal();
}

void replication_nemesis::later(duration delay, std::function<void()> what) {
  in_.events->after(delay, [this, what = std::move(what)] {
    if (on_)
      what();
  });
}

void replication_nemesis::strike(const planned_fault& fault) {
  const auto found = std::ranges::find(table(), fault.kind, &known_kind::kind);
  TROUPE_ASSERT(found != table().end());
  auto random = random_source{fault.seed};
  (this->*found->strike)({fault, random});
}

// The target is a node ("n2"), the current master ("master:1"), or else a random host.
replication_host& replication_nemesis::victim(const blow& x) const {
  const auto& hosts = *in_.hosts;
  const auto any = x.random.below(hosts.size());
  if (x.what.target && x.what.target->starts_with("master")) {
    if (auto* master = some_master())
      return *master;
  } else if (x.what.target) {
    for (const auto& host : hosts)
      if (host->name() == *x.what.target)
        return *host;
  }
  return *hosts[any];
}

replication_host* replication_nemesis::some_master() const {
  const auto found = std::ranges::find_if(
    *in_.hosts, [](const auto& x) { return x->up() && x->state().master; });
  return found == in_.hosts->end() ? nullptr : found->get();
}

void replication_nemesis::restart_later(replication_host& host, duration delay) {
  in_.events->after(delay, [&host] {
    if (!host.up() && !host.gone())
      host.start();
  });
}

// -- processes

void replication_nemesis::crash_one(const blow& x, host_crash how) {
  auto& host = victim(x);
  if (!host.up())
    return;
  struck(x);
  host.crash(how);
  const auto soon = x.random.chance(0.5);
  const auto delay = soon ? x.random.between(duration{5ms}, duration{50ms})
                          : x.random.between(duration{50ms}, duration{4s});
  restart_later(host, x.what.length.value_or(delay));
}

void replication_nemesis::die_inside_a_write(const blow& x, host_crash how) {
  auto& host = victim(x);
  if (!host.up())
    return;
  const auto changes = x.random.below(10);
  if (x.random.chance(0.5)) // The log removes records rarely, and then much can go wrong.
    host.fail_disk_after_removal(changes, how);
  else
    host.fail_disk_after(changes, how);
}

void replication_nemesis::died(replication_host& host, host_crash how) {
  in_.struck(how == host_crash::power ? fault_kind::torn_tail : fault_kind::write_crash);
  // No fault draws here: the time of the failure depends on other faults, and would
  // change what later ones draw.
  restart_later(host, duration{10ms} + host.id().value() * 97ms);
}

void replication_nemesis::blackout(const blow& x) {
  if (x.random.chance(0.6)) // The group needs much time to recover from it.
    return;
  struck(x);
  for (const auto& host : *in_.hosts) {
    if (!host->up())
      continue;
    host->crash(host_crash::power);
    restart_later(*host, x.random.between(duration{5ms}, duration{3s}));
  }
}

void replication_nemesis::restart_loop(const blow& x) {
  auto& host = victim(x);
  struck(x);
  auto when = duration::zero();
  for (auto left = x.random.between(3, 8); left > 0; --left) {
    const auto how = x.random.chance(0.5) ? host_crash::process : host_crash::power;
    later(when, [this, &host, how, delay = x.random.between(duration{1ms}, 50ms)] {
      if (!host.up())
        return;
      host.crash(how);
      restart_later(host, delay);
    });
    when += x.random.between(duration{20ms}, duration{500ms});
  }
}

void replication_nemesis::pause(const blow& x) {
  auto& host = victim(x);
  if (!host.up())
    return;
  struck(x);
  host.pause(*x.length(20ms, 3s));
}

// -- disks, clocks, load

void replication_nemesis::slow_disk(const blow& x) {
  struck(x);
  const auto length = x.length(100ms, 4s);
  if (!length) { // For the whole run, all disks have some slow syncs.
    for (const auto& host : *in_.hosts)
      host->have_hiccups();
    return;
  }
  victim(x).slow_disk(
    x.random.between(duration{5ms}, duration{1s}), in_.events->now() + *length);
}

void replication_nemesis::stall_disk(const blow& x) {
  struck(x);
  auto& host = victim(x);
  const auto until = in_.events->now() + *x.length(10ms, 3s);
  host.slow_disk(x.random.between(duration{1s}, duration{6s}), until);
}

void replication_nemesis::bit_flip(const blow& x) {
  auto& host = victim(x);
  if (!host.up())
    return;
  host.crash(host_crash::process);
  if (host.flip_a_bit(x.random))
    struck(x);
  restart_later(host, 100ms);
}

void replication_nemesis::lost_files(const blow& x) {
  auto& host = victim(x);
  if (!host.up())
    return;
  struck(x);
  host.crash(host_crash::process);
  host.lose_files();
  restart_later(host, 100ms);
}

void replication_nemesis::wipe(const blow& x) {
  auto& host = victim(x);
  if (!host.up())
    return;
  struck(x);
  host.crash(host_crash::process);
  host.wipe();
}

// Leases are safe while two rates differ by less than a tenth. Nothing else depends on
// rates.
void replication_nemesis::clock_rate(const blow& x) {
  struck(x);
  const auto draw = [&] {
    return in_.leases ? 0.955 + 0.09 * x.random.uniform()
                      : 0.7 + 0.7 * x.random.uniform();
  };
  if (!x.length(1s, 5s)) {
    for (const auto& host : *in_.hosts)
      host->set_clock_rate(draw());
    return;
  }
  victim(x).set_clock_rate(draw());
}

// Leases do not allow a jump, because it is an unlimited drift.
void replication_nemesis::clock_jump(const blow& x) {
  if (in_.leases) {
    crash_one(x, host_crash::power); // The clock begins at another time after a boot.
    return;
  }
  struck(x);
  victim(x).jump_clock(x.random.between(duration{10ms}, duration{3s}));
}

void replication_nemesis::short_log(const blow& x) {
  struck(x);
  for (const auto& host : *in_.hosts)
    host->shorten_log();
}

void replication_nemesis::members(const blow& x) {
  struck(x);
  in_.change_members(x.random);
}

void replication_nemesis::move_slots(const blow& x) {
  struck(x);
  in_.move_slots(x.random);
}

void replication_nemesis::slow_apply(const blow& x) {
  struck(x);
  auto& host = victim(x);
  const auto until = in_.events->now() + *x.length(200ms, 3s);
  host.slow_apply(x.random.between(duration{20ms}, duration{800ms}), until);
}

} // namespace troupe::lab
