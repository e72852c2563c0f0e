#include "apps/lab/cores/replication_nemesis.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>

namespace troupe::lab {

using namespace storage;
using namespace std::chrono_literals;

using host_crash = replication_host::crash_kind;

using effect = disturbance::effect;

/// A supported fault.
struct replication_nemesis::known_kind {
  fault_kind kind;
  void (replication_nemesis::*strike)(const new_fault&);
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
replication_nemesis::new_fault::length(duration low, duration high) const {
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
replication_host& replication_nemesis::victim(const new_fault& x) const {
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

void replication_nemesis::crash_one(const new_fault& x, host_crash how) {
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

void replication_nemesis::die_inside_a_write(const new_fault& x, host_crash how) {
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

void replication_nemesis::blackout(const new_fault& x) {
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

void replication_nemesis::restart_loop(const new_fault& x) {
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

void replication_nemesis::pause(const new_fault& x) {
  auto& host = victim(x);
  if (!host.up())
    return;
  struck(x);
  host.pause(*x.length(20ms, 3s));
}

// -- disks, clocks, load

void replication_nemesis::slow_disk(const new_fault& x) {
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

void replication_nemesis::stall_disk(const new_fault& x) {
  struck(x);
  auto& host = victim(x);
  const auto until = in_.events->now() + *x.length(10ms, 3s);
  host.slow_disk(x.random.between(duration{1s}, duration{6s}), until);
}

void replication_nemesis::bit_flip(const new_fault& x) {
  auto& host = victim(x);
  if (!host.up())
    return;
  host.crash(host_crash::process);
  if (host.flip_a_bit(x.random))
    struck(x);
  restart_later(host, 100ms);
}

void replication_nemesis::lost_files(const new_fault& x) {
  auto& host = victim(x);
  if (!host.up())
    return;
  struck(x);
  host.crash(host_crash::process);
  host.lose_files();
  restart_later(host, 100ms);
}

void replication_nemesis::wipe(const new_fault& x) {
  auto& host = victim(x);
  if (!host.up())
    return;
  struck(x);
  host.crash(host_crash::process);
  host.wipe();
}

// Leases are safe while two rates differ by less than a tenth. Nothing else depends on
// rates.
void replication_nemesis::clock_rate(const new_fault& x) {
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
void replication_nemesis::clock_jump(const new_fault& x) {
  if (in_.leases) {
    crash_one(x, host_crash::power); // The clock begins at another time after a boot.
    return;
  }
  struck(x);
  victim(x).jump_clock(x.random.between(duration{10ms}, duration{3s}));
}

void replication_nemesis::short_log(const new_fault& x) {
  struck(x);
  for (const auto& host : *in_.hosts)
    host->shorten_log();
}

void replication_nemesis::members(const new_fault& x) {
  struck(x);
  in_.change_members(x.random);
}

void replication_nemesis::move_slots(const new_fault& x) {
  struck(x);
  in_.move_slots(x.random);
}

void replication_nemesis::slow_apply(const new_fault& x) {
  struck(x);
  auto& host = victim(x);
  const auto until = in_.events->now() + *x.length(200ms, 3s);
  host.slow_apply(x.random.between(duration{20ms}, duration{800ms}), until);
}

// -- messages

void replication_nemesis::disturb(const new_fault& x, disturbance what) {
  const auto length = x.length(200ms, 5s);
  what.kind = x.what.kind;
  what.links
    = length && x.random.chance(0.5) ? some_links(x.random, true) : link_set::all();
  const auto number = in_.network->begin(what);
  if (length)
    later(*length, [this, number] { in_.network->end(number); });
}

void replication_nemesis::lose(const new_fault& x) {
  const auto ratio = x.random.chance(0.5) ? 0.02 : x.random.chance(0.7) ? 0.2 : 0.6;
  disturb(x, {.what = effect::lose, .ratio = ratio});
}

void replication_nemesis::duplicate(const new_fault& x) {
  disturb(x, {.what = effect::duplicate, .ratio = 0.1});
}

void replication_nemesis::delay(const new_fault& x) {
  disturb(x, {.what = effect::hold, .ratio = 1, .delay_max = 30ms});
}

void replication_nemesis::reorder(const new_fault& x) {
  disturb(x, {.what = effect::hold, .ratio = 0.05, .delay_max = 1'500ms});
}

void replication_nemesis::late_votes(const new_fault& x) {
  disturb(
    x,
    {.what = effect::hold, .ratio = 0.5, .delay_max = 1'500ms, .elections_only = true});
}

// Replicas must accept or refuse records correctly even if they come without a
// handshake. Here masters send random parts of their logs, also masters that are
// deposed and do not know it.
void replication_nemesis::ship_unasked(const new_fault& x) {
  const auto length = x.length(1s, 5s).value_or(24h);
  const auto end = in_.events->now() + length;
  auto again = std::make_shared<std::function<void()>>();
  // Only the planned action owns the function. So it is deleted after the last one.
  *again = [this, end, random = x.random, weak = std::weak_ptr{again}]() mutable {
    ship_some(random);
    if (in_.events->now() < end)
      later(random.between(duration{50ms}, duration{900ms}), [next = weak.lock()] {
        (*next)();
      });
  };
  (*again)();
}

void replication_nemesis::ship_some(random_source& random) {
  for (const auto& host : *in_.hosts) {
    if (!host->up() || !host->state().master)
      continue;
    const auto& s = host->state();
    const auto first = random.between(s.log.base().seq.value(), s.log.end().seq.value());
    const auto& to = *(*in_.hosts)[random.below(in_.hosts->size())];
    if (&to == host.get())
      continue;
    auto part = ship{0, s.log.position_of(lsn{first}), {}, s.commit};
    for (auto next = lsn{first + 1}; part.records.size() < 3; next = next.next()) {
      const auto* found = s.log.find(next);
      if (found == nullptr)
        break;
      part.records.push_back(*found);
    }
    in_.struck(fault_kind::unasked_ships);
    in_.network->send(message{
      s.self.who.cluster, s.self.who.shard, s.id(), s.self.incarnation, to.id(),
      incarnation{0}, s.log.config_lsn(), s.at, std::move(part)});
  }
}

// -- links

void replication_nemesis::cut(const link_set& links, duration length) {
  const auto number = in_.network->begin({.what = effect::cut, .links = links});
  later(length, [this, number] { in_.network->end(number); });
}

link_set replication_nemesis::around(const replication_host& host, bool one_way) const {
  auto result = link_set{};
  for (const auto& other : *in_.hosts) {
    result.add(host.id(), other->id());
    if (!one_way)
      result.add(other->id(), host.id());
  }
  return result;
}

link_set replication_nemesis::some_links(random_source& random, bool one_way) const {
  auto result = link_set{};
  const auto& hosts = *in_.hosts;
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    for (std::size_t k = i + 1; k < hosts.size(); ++k) {
      const auto there = random.chance(0.5);
      const auto back = one_way ? random.chance(0.3) : there;
      if (there)
        result.add(hosts[i]->id(), hosts[k]->id());
      if (back)
        result.add(hosts[k]->id(), hosts[i]->id());
    }
  }
  return result;
}

void replication_nemesis::cut_some(const new_fault& x, bool one_way) {
  if ((x.what.target || x.random.chance(0.5)) && cut_off_a_master(x, one_way))
    return;
  const auto links = some_links(x.random, one_way);
  if (links.empty())
    return;
  struck(x);
  cut(links, *x.length(100ms, 4s));
}

// A master that is cut off appends records that no other replica has. So its log
// differs from that of the next master.
bool replication_nemesis::cut_off_a_master(const new_fault& x, bool one_way) {
  auto* master = some_master();
  if (master == nullptr)
    return false;
  auto& host = x.what.target ? victim(x) : *master;
  struck(x);
  // The master may return while a sync runs that began before its log was cut.
  const auto stalled = x.random.chance(0.25);
  if (stalled)
    host.slow_disk(
      x.random.between(duration{500ms}, duration{2s}), in_.events->now() + 600ms);
  const auto length = stalled ? x.length(700ms, 1'500ms) : x.length(100ms, 4s);
  cut(around(host, one_way), *length);
  // Links report that they broke. So the next master is elected before this one knows.
  if (x.random.chance(0.5))
    suspect_master(x.random, host, 100ms);
  return true;
}

void replication_nemesis::single_link(const new_fault& x) {
  const auto& hosts = *in_.hosts;
  const auto& one = victim(x);
  const auto& other = *hosts[x.random.below(hosts.size())];
  if (&one == &other)
    return;
  struck(x);
  auto links = link_set{};
  links.add(one.id(), other.id());
  links.add(other.id(), one.id());
  cut(links, *x.length(100ms, 4s));
}

void replication_nemesis::flap(const new_fault& x) {
  struck(x);
  auto links = link_set{};
  if (x.random.chance(0.5)) {
    const auto one_way = x.random.chance(0.3);
    links = around(victim(x), one_way);
  } else {
    links = some_links(x.random, true);
  }
  const auto length = *x.length(500ms, 5s);
  for (auto when = duration::zero(); when < length;) {
    const auto cut_for = x.random.between(duration{20ms}, duration{400ms});
    later(when, [this, links, cut_for] { cut(links, cut_for); });
    when += cut_for + x.random.between(duration{20ms}, duration{400ms});
  }
}

// Cuts the links of all hosts one by one, and heals them in another order.
void replication_nemesis::swizzle(const new_fault& x) {
  struck(x);
  const auto span = *x.length(500ms, 3s);
  for (const auto& host : *in_.hosts) {
    const auto begin = x.random.between(duration::zero(), span);
    const auto end = span + x.random.between(duration::zero(), span);
    later(begin, [this, links = around(*host, false), cut_for = end - begin] {
      cut(links, cut_for);
    });
  }
}

// -- masters

void replication_nemesis::suspect_master(
  random_source& random, const replication_host& except, duration within) {
  for (const auto& other : *in_.hosts) {
    if (other.get() == &except)
      continue;
    later(random.between(duration::zero(), within), [&host = *other] {
      host.handle({"suspect"}, [](replica& core, time_point now) {
        return core.master_suspected(now);
      });
    });
  }
}

// Sometimes the old master does not hear of the result, or the successor hears too
// late, and lacks records that were promised in between.
void replication_nemesis::transfer(const new_fault& x) {
  auto* master = some_master();
  if (master == nullptr)
    return;
  struck(x);
  auto& successor = *(*in_.hosts)[x.random.below(in_.hosts->size())];
  master->handle({"transfer"}, [to = successor.id()](replica& core, time_point now) {
    return core.transfer_to(to, now);
  });
  if (&successor != master && x.random.chance(0.25)) {
    successor.pause(x.random.between(duration{800ms}, duration{2s}));
    return;
  }
  if (x.random.chance(0.33))
    return;
  auto links = link_set{};
  for (const auto& other : *in_.hosts)
    links.add(other->id(), master->id());
  const auto length = x.random.between(duration{100ms}, duration{2s});
  later(x.random.between(duration{0}, duration{5ms}), [this, links, length] {
    cut(links, length);
  });
}

void replication_nemesis::hint(const new_fault& x) {
  auto& host = victim(x);
  if (!host.up())
    return;
  struck(x);
  host.handle({"suspect"}, [](replica& core, time_point now) {
    return core.master_suspected(now);
  });
}

// Makes a series of masters that each have records of their own. A new master must not
// count the acknowledgements of records from older epochs. Each coup reconnects the
// master before.
void replication_nemesis::coup(const new_fault& x) {
  coup_random_ = x.random;
  const auto length = x.length(3s, 10s);
  coups_until_ = length ? in_.events->now() + *length : time_point::max();
  newest_mastership_ = epoch{0};
}

void replication_nemesis::after_event() {
  if (!coup_random_ || in_.events->now() >= coups_until_)
    return;
  for (const auto& host : *in_.hosts) {
    if (!host->up() || !host->state().master || host->state().at <= newest_mastership_)
      continue;
    newest_mastership_ = host->state().at;
    if (coup_random_->chance(0.8))
      depose(*host);
  }
}

void replication_nemesis::depose(replication_host& master) {
  in_.struck(fault_kind::coup);
  later(coup_random_->between(duration{0}, duration{20ms}), [this, &master] {
    auto& random = *coup_random_;
    auto links = link_set{};
    const auto whole = random.chance(0.5);
    for (const auto& other : *in_.hosts) {
      if (whole || random.chance(0.6))
        links.add(master.id(), other->id());
      if (whole || random.chance(0.6))
        links.add(other->id(), master.id());
    }
    in_.network->end_cuts();
    cut(links, random.between(duration{500ms}, duration{3s}));
    suspect_master(random, master, 100ms);
  });
}

// A slave that lost the master asks for votes, while the other slaves hear the master
// but have just started.
void replication_nemesis::usurp(const new_fault& x) {
  auto* master = some_master();
  if (master == nullptr)
    return;
  struck(x);
  const auto usurper = x.random.below(in_.hosts->size());
  for (std::size_t i = 0; i < in_.hosts->size(); ++i) {
    auto& host = *(*in_.hosts)[i];
    if (&host == master)
      continue;
    if (i == usurper) {
      auto links = link_set{};
      links.add(master->id(), host.id());
      links.add(host.id(), master->id());
      cut(links, 2s);
      continue;
    }
    for (auto when = duration::zero(); when < 1'200ms; when += 150ms) {
      const auto delay = x.random.between(duration{1ms}, duration{5ms});
      later(when + x.random.between(duration{0}, duration{100ms}), [this, &host, delay] {
        if (!host.up())
          return;
        host.crash(replication_host::crash_kind::process);
        restart_later(host, delay);
      });
    }
  }
  suspect_master(x.random, *master, 600ms);
}

// A slave that lost its master asks for votes, and hears from the master again before
// the votes arrive. Another slave still does not hear the master.
void replication_nemesis::hear_again(const new_fault& x) {
  auto* master = some_master();
  const auto& hosts = *in_.hosts;
  const auto first = x.random.below(hosts.size());
  if (master == nullptr || hosts[first].get() == master)
    return;
  struck(x);
  const auto asks_at = x.random.between(duration{500ms}, duration{1s});
  for (const auto& host : hosts)
    if (host.get() != master) {
      auto links = link_set{};
      links.add(master->id(), host->id());
      links.add(host->id(), master->id());
      cut(links, host == hosts[first] ? asks_at : 3s);
    }
  const auto number = in_.network->begin(
    {.kind = x.what.kind,
     .what = disturbance::effect::hold,
     .links = link_set::all(),
     .ratio = 0.7,
     .delay_max = 400ms,
     .elections_only = true});
  later(3s, [this, number] { in_.network->end(number); });
  hosts[first]->handle({"suspect"}, [](replica& core, time_point now) {
    return core.master_suspected(now);
  });
}

} // namespace troupe::lab
