#include "apps/lab/world/sight_probe.hpp"

#include "apps/lab/plan/sim_options.hpp"
#include "apps/lab/world/ask.hpp"
#include "cluster/membership/messages.hpp"
#include "registry/registry_actor.hpp"
#include "router/actors/types/type_check.hpp"

#include <algorithm>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto look_every = duration{1s};
constexpr auto look_within = duration{10s};

// What other nodes rely on.
constexpr auto shared_kinds = {
  registry::entry_kind::provider, registry::entry_kind::consumer,
  registry::entry_kind::shard_role};

bool works(const machine& x) { return x.up() && !x.paused(); }

bool is_all_calm(const sight_probe::environment& in) {
  for (std::size_t i = 0; i < in.machines->size(); ++i)
    for (std::size_t k = 0; k < in.machines->size(); ++k)
      if (
        !works(in.at(i)) || in.at(i).damaged()
        || in.calm->calm_since(i, k) > in.engine->now())
        return false;
  return true;
}

// A service with stored types waits for the catalog, which a fault of any node can keep out of reach.
bool owes_all_services(const machine& x, const sight_probe::environment& in) {
  return works(x) && x.ready()
         && (x.find<std::shared_ptr<router::type_checks>>()->unchecked().empty() || is_all_calm(in));
}

} // namespace

void sight_probe::look_around() {
  if (stopped_)
    return;
  for (std::size_t i = 0; i < in_.machines->size(); ++i)
    if (works(in_.at(i)))
      look_from(i);
  in_.engine->after(look_every, [this] { look_around(); });
}

void sight_probe::look_from(std::size_t observer) {
  const auto current = [this, observer, life = in_.at(observer).life_count()] {
    return !stopped_ && in_.at(observer).life_count() == life && works(in_.at(observer));
  };
  const auto silent = [](const error&) {}; // Its node has ended, or is busy.
  if (const auto membership = in_.at(observer).find<cluster::membership_actor>())
    ask<std::vector<cluster::member>>(
      in_.engine->system(), membership, look_within, cluster::atom::members_v,
      [this, observer, current](const std::vector<cluster::member>& seen) {
        if (current())
          compare_members(observer, seen);
      },
      silent);
  const auto registry = in_.at(observer).find<registry::registry_actor>();
  for (const auto kind : shared_kinds)
    if (registry)
      ask<std::vector<registry::view_entry>>(
        in_.engine->system(), registry, look_within, registry::lookup{kind, {}},
        [this, observer, current, kind](const std::vector<registry::view_entry>& seen) {
          if (!current())
            return;
          compare_gone(observer, kind, seen);
          if (kind == registry::entry_kind::provider)
            compare_providers(observer, seen);
        },
        silent);
}

void sight_probe::compare_members(
  std::size_t observer, const std::vector<cluster::member>& seen) {
  for (std::size_t i = 0; i < in_.machines->size(); ++i) {
    const auto wrong = works(in_.at(i)) && std::ranges::any_of(seen, [&](const auto& x) {
                         return x.state == cluster::member_state::dead
                                && x.node.id == in_.at(i).identity()->id;
                       });
    judge(
      "membership: " + in_.at(observer).name() + " sees " + in_.at(i).name()
        + ", which runs and can be reached, as dead",
      observer, i, wrong);
  }
}

void sight_probe::compare_providers(
  std::size_t observer, const std::vector<registry::view_entry>& seen) {
  for (std::size_t i = 0; i < in_.machines->size(); ++i) {
    const auto due = owes_all_services(in_.at(i), in_) && in_.at(observer).ready();
    const auto count = !due ? 0 : std::ranges::count_if(seen, [&](const auto& x) {
      return x.owner == registry::owner_id{in_.at(i).identity()->id};
    });
    const auto wrong = due && static_cast<std::size_t>(count) != *in_.service_count;
    judge(
      "registry: " + in_.at(observer).name() + " does not see the services of "
        + in_.at(i).name() + ", which can be reached,",
      observer, i, wrong);
  }
}

/// Entries of a node that is down may only be seen as unconfirmed.
void sight_probe::compare_gone(
  std::size_t observer, registry::entry_kind kind,
  const std::vector<registry::view_entry>& seen) {
  for (std::size_t i = 0; i < in_.machines->size(); ++i) {
    const auto wrong = !in_.at(i).up() && in_.at(i).identity()
                       && std::ranges::any_of(seen, [&](const auto& x) {
                            return x.owner == registry::owner_id{in_.at(i).identity()->id}
                                   && !x.unconfirmed;
                          });
    judge(
      "registry: " + in_.at(observer).name() + " sees entries of the kind "
        + registry::to_string(kind) + " of " + in_.at(i).name() + ", which is down,",
      observer, i, wrong);
  }
}

void sight_probe::judge(
  const std::string& failure, std::size_t observer, std::size_t subject, bool wrong) {
  const auto now = in_.engine->now();
  const auto calm = std::max(
    {in_.at(observer).undisturbed_since(), in_.at(subject).undisturbed_since(),
     in_.calm->calm_since(observer, subject)});
  judged_count_ += calm + timeout < now ? 1 : 0;
  if (!wrong) {
    errors_.erase(failure);
    return;
  }
  auto& known = errors_[failure];
  const auto lives
    = std::pair{in_.at(observer).life_count(), in_.at(subject).life_count()};
  if (std::pair{known.observer_life, known.subject_life} != lives)
    known = {lives.first, lives.second, now};
  const auto lasted = now - std::max(known.since, calm);
  if (lasted > timeout)
    in_.violated(failure + " for " + print_seconds(lasted) + " s");
}

} // namespace troupe::lab
