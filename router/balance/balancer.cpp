#include "router/balance/balancer.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/balance/algorithms.hpp"
#include "router/balance/app_balancer.hpp"
#include "router/balance/target_group.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace troupe::router {

namespace {

/// Which targets `pick_target` considers, until it finds one.
struct pick_round {
  bool tried = false;
  bool ejected = false;
  bool with_backups = true;
};

// A backup that was tried comes after ejected targets: a provider is one while its node
// leaves, and then refuses each further attempt, too.
constexpr auto pick_rounds = std::array{
  pick_round{}, pick_round{.tried = true, .with_backups = false},
  pick_round{.ejected = true, .with_backups = false}, pick_round{.tried = true},
  pick_round{.tried = true, .ejected = true}};

using namespace std::chrono_literals;

struct named_balancer {
  std::string_view name;
  balancer pick;
  std::string_view alias; // Its name in routes.
};

constexpr auto balancers = std::array{
  named_balancer{"consistent_hash", pick_consistent_hash, "hash"},
  named_balancer{"least_active", pick_least_active, "least_connections"},
  named_balancer{"p2c", pick_p2c, "two_choices"},
  named_balancer{"random", pick_random, "random"},
  named_balancer{"round_robin", pick_round_robin, "round_robin"},
  named_balancer{"shortest_response", pick_shortest_response, "fair"},
  named_balancer{
    "weighted_least_conn", pick_weighted_least_conn, "weighted_least_connections"}};

// A search for targets that are due for a trial looks at all of them, so it must be rare.
constexpr auto trial_search_interval = 10ms;

std::vector<target> chosen(const std::vector<target>& all, bool backup) {
  auto result = std::vector<target>{};
  std::copy_if(all.begin(), all.end(), std::back_inserter(result), [&](const target& x) {
    return x.backup == backup;
  });
  return result;
}

const target* begin_trial(const target_set& from, const pick_request& x) {
  if (from.empty() || !from[0].load->group().any_ejected())
    return nullptr;
  for (auto i = std::size_t{0}; i < from.size(); ++i)
    if (!x.was_tried(from[i]) && from[i].load->begin_trial(x.now))
      return &from[i];
  return nullptr;
}

const target* pick_from(balancer how, const target_set& from, pick_request& x) {
  if (from.empty())
    return nullptr;
  for (const auto ramping : {true, false}) {
    x.ramping = ramping;
    if (const auto index = how(from, x))
      return &from[*index];
  }
  return nullptr;
}

} // namespace

bool pick_request::was_tried(const target& x) const { return has_element(tried, x.load); }

bool pick_request::allows(const target& x) const {
  return (allow_ejected || x.load->ejected() == ejection_reason::none)
         && (allow_tried || tried.empty() || !was_tried(x));
}

bool pick_request::draws(const target& x) const {
  if (!allows(x))
    return false;
  const auto share = ramping ? x.load->ramped(now) : 1;
  return share >= 1 || random.chance(share);
}

expected<balancer> find_balancer(std::string_view name) {
  for (const auto& x : balancers)
    if (x.name == name)
      return x.pick;
  if (const auto found = find_app_balancer(name))
    return *found;
  // Last, because an app may have given one of these names to a balancer of its own.
  const auto* aliased = std::ranges::find(balancers, name, &named_balancer::alias);
  if (aliased != balancers.end())
    return aliased->pick;
  return fail(
    ec::invalid_config,
    "there is no balancer '" + std::string{name} + "'; use one of "
      + troupe::join(balancers, ", ", [](const auto& x) { return x.name; }));
}

std::string_view name_in_routes(std::string_view name) {
  const auto* found = std::ranges::find(balancers, name, &named_balancer::name);
  return found == balancers.end() ? name : found->alias;
}

target_list::target_list(const std::vector<target>& all, const balance_config& config)
    : ordinary{chosen(all, false), config}, backups{chosen(all, true), config} {}

std::optional<picked_target> pick_target(
  balancer how, const target_list& from, pick_request& x, const target_list& otherwise) {
  const auto trials = !x.pinned && x.now >= x.memory.next_trial;
  if (trials)
    x.memory.next_trial = x.now + trial_search_interval;
  const auto sets
    = std::array{&from.ordinary, &from.backups, &otherwise.ordinary, &otherwise.backups};
  const auto count = &from == &otherwise ? sets.size() / 2 : sets.size();
  for (const auto& [tried, ejected, with_backups] : pick_rounds) {
    x.allow_tried = tried;
    x.allow_ejected = ejected || x.pinned;
    for (auto i = std::size_t{0}; i < count; i += with_backups ? 1 : 2) {
      if (trials && !tried && !ejected)
        if (const auto* due = begin_trial(*sets[i], x))
          return picked_target{due, true};
      if (const auto* found = pick_from(how, *sets[i], x))
        return picked_target{found, false};
    }
  }
  return std::nullopt;
}

std::optional<picked_target>
pick_target(balancer how, const target_list& from, const pick_request& x) {
  auto mine = x;
  return pick_target(how, from, mine, from);
}

} // namespace troupe::router
