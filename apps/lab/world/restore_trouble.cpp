#include "apps/lab/world/restore_trouble.hpp"

#include <chrono>

namespace troupe::lab {

namespace {

constexpr auto trouble_delay_max = duration{std::chrono::milliseconds{60}};

/// Long enough for a failover.
constexpr auto trouble_length_max = duration{std::chrono::seconds{3}};

} // namespace

void restore_trouble::strike() {
  if (std::exchange(is_lasting_, true))
    return;
  in_.engine->after(random_.between(duration{}, trouble_delay_max), [this] {
    if (*in_.is_stopping)
      return;
    auto& victim = any_master();
    const auto mend = victim.up() ? hit(victim) : [] {};
    in_.engine->after(
      random_.between(trouble_length_max / 6, trouble_length_max), [this, mend] {
        is_lasting_ = false;
        if (!*in_.is_stopping)
          mend();
      });
  });
}

void restore_trouble::restart_all() const {
  for (const auto& x : *in_.machines)
    if (x->up()) {
      x->crash(crash_kind::power);
      x->boot();
    }
}

void restore_trouble::flush_all() const {
  for (const auto& x : *in_.machines)
    if (x->up())
      x->flush_stores();
}

machine& restore_trouble::any_master() {
  const auto shard = random_.below(in_.groups->shards().size());
  const auto* watch = in_.groups->master_of(shard_id{static_cast<std::uint32_t>(shard)});
  for (const auto& x : *in_.machines)
    if (watch != nullptr && x->watch() == watch)
      return *x;
  return in_.any_machine(random_);
}

std::function<void()> restore_trouble::hit(machine& victim) {
  if (random_.chance(0.5)) {
    // It still gets requests, so its log gets records that the next master lacks.
    for (const auto& x : *in_.machines)
      if (x.get() != &victim)
        in_.network->strike(sim::cut{victim.name(), x->name()});
    return [this] { in_.network->strike(sim::heal_all{}); };
  }
  if (random_.chance(0.25)) {
    victim.pause();
    return [&victim] { victim.resume(); };
  }
  victim.crash(random_.chance(0.5) ? crash_kind::power : crash_kind::process);
  return [&victim] {
    if (!victim.up())
      victim.boot();
  };
}

} // namespace troupe::lab
