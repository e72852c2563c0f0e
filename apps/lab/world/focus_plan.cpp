#include "apps/lab/world/focus_plan.hpp"

#include "actors/base/containers.hpp"
#include "apps/lab/world/world_nemesis.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <iterator>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto first_storm_at = duration{4s}; // Most clusters serve by then.

/// A run has at most one of these.
bool is_long_outage(fault_kind x) {
  return x == fault_kind::outage || x == fault_kind::majority_outage
         || x == fault_kind::shard_outage;
}

/// These hit one node at one moment, so it matters what that node is doing.
bool suits_marks(fault_kind x) {
  using enum fault_kind;
  return has_element(
    std::array{
      kill, restart, power_loss, pause, isolate, one_way, reset, stall, stall_disk,
      write_crash, end_actor, move_slots},
    x);
}

/// No process ends, so no restart can complete work that a bug has stranded.
bool is_gentle(fault_kind x) {
  using enum fault_kind;
  return has_element(
    std::array{
      delay, flap, reset, stall, single_link, lost_reply, slow_disk, move_slots, buggify},
    x);
}

fault_kinds favourites_of(std::string_view feature) {
  using enum fault_kind;
  if (feature == features::moves)
    return {move_slots, move_slots, move_slots, members};
  if (feature == features::backups)
    return {set_back, move_slots};
  if (feature == features::replay)
    return {isolate, halves, pause};
  if (feature == features::storage)
    return {power_loss, isolate};
  if (feature == features::data || feature == features::calls)
    return {reset, lost_reply};
  return {move_slots, reset, isolate, kill}; // For entities and what they send.
}

class storm_planner {
public:
  storm_planner(const sim_request& request, random_source& random)
      : request_{request}, random_{random} {
    // Few kinds, so that they recur and meet each other.
    for (const auto x : request.fault_kinds)
      if (!is_long_outage(x) && x != fault_kind::buggify && random.chance(0.2))
        kinds_.push_back(x);
    for (const auto& feature : request.focus)
      for (const auto x : favourites_of(feature))
        for (auto count = random.below(4); count > 0 && allows(x); --count)
          kinds_.push_back(x);
    if (random.chance(0.25) && std::ranges::any_of(request.fault_kinds, is_gentle))
      std::erase_if(kinds_, [](fault_kind x) { return !is_gentle(x); });
    else if (
      random.chance(0.2) || std::ranges::all_of(request.fault_kinds, is_long_outage))
      std::ranges::copy_if(
        request.fault_kinds, std::back_inserter(outages_), is_long_outage);
    if (kinds_.empty())
      std::ranges::copy_if(
        request.fault_kinds, std::back_inserter(kinds_),
        [](fault_kind x) { return !is_long_outage(x) && x != fault_kind::buggify; });
  }

  fault_plan plan() {
    auto at = random_.between(duration{}, first_storm_at);
    if (has_element(request_.focus, features::backups) && allows(fault_kind::set_back))
      add(first_storm_at, fault_kind::set_back);
    if (has_element(request_.focus, features::replay) && allows(fault_kind::isolate))
      add_losses(random_.fork());
    while (at < request_.length) {
      const auto length = random_.between(duration{1s}, duration{5s});
      add_storm(at, length);
      at += length + random_.between(duration{1s}, duration{5s});
    }
    std::erase_if(result_, [this](const auto& x) { return x.at >= request_.length; });
    std::ranges::stable_sort(result_, {}, &planned_fault::at);
    for (std::size_t i = 0; i < result_.size(); ++i)
      result_[i].number = i + 1;
    return std::move(result_);
  }

private:
  [[nodiscard]] bool allows(fault_kind x) const {
    return has_element(request_.fault_kinds, x);
  }

  planned_fault& add(duration at, fault_kind kind) {
    result_.push_back({.at = at, .kind = kind, .seed = random_()});
    return result_.back();
  }

  /// Random faults seldom cut a master off for so long that it loses records.
  void add_losses(random_source random) {
    for (auto at = first_storm_at;
         (at += random.between(duration{}, duration{4s})) < request_.length; at += 3s) {
      auto loss = planned_fault{.at = at, .kind = fault_kind::isolate, .seed = random()};
      loss.target = random.chance(0.5) ? "master:1" : "master:2";
      loss.length = random.between(duration{1500ms}, duration{2500ms});
      result_.push_back(loss);
      if (allows(fault_kind::buggify)) // While that master returns.
        result_.push_back(
          {.at = at + *loss.length,
           .kind = fault_kind::buggify,
           .seed = random(),
           .length = 2s});
    }
  }

  void add_storm(duration begin, duration length) {
    if (allows(fault_kind::buggify))
      add(begin, fault_kind::buggify).length = length;
    const auto gap_max = random_.between(duration{500ms}, duration{3s});
    for (auto at = begin; !kinds_.empty() && at < begin + length;
         at += random_.between(duration{20ms}, gap_max)) {
      auto& x = add(at, kinds_[random_.below(kinds_.size())]);
      x.awaits_mark = suits_marks(x.kind) && random_.chance(0.6);
      // The others draw their length, and may outlast the calm.
      if (random_.chance(0.75))
        x.length = random_.between(duration{50ms}, duration{2500ms});
    }
    if (!outages_.empty() && (begin >= first_storm_at || kinds_.empty())) {
      const auto kind = outages_[random_.below(outages_.size())];
      add(begin + random_.between(duration{}, length), kind);
      outages_.clear();
    }
  }

  const sim_request& request_;
  random_source& random_;
  fault_kinds kinds_; // Favourites occur several times.
  fault_kinds outages_;
  fault_plan result_;
};

} // namespace

std::vector<std::string>
rotation_of_focus(bool has_workload, const std::vector<std::string>& further) {
  using namespace features;
  auto result = std::vector<std::string>{};
  auto next = further.begin();
  for (const auto x : {storage, moves, data, backups, calls, replay}) {
    if (has_workload)
      result.emplace_back(app);
    if (next != further.end())
      result.push_back(*next++);
    result.emplace_back(x);
  }
  result.insert(result.end(), next, further.end());
  result.emplace_back(no_focus_name);
  return result;
}

focus areas_of(const focus& x) {
  auto result = x;
  if (has_element(x, features::moves) || has_element(x, features::data))
    result.emplace_back(features::storage);
  if (has_element(x, features::app))
    result.insert(result.end(), {"entities", "messages", "timers", "jobs", "flows"});
  if (has_element(x, features::flows))
    result.emplace_back("messages");
  return result;
}

fault_kinds lasting_faults_among(const fault_kinds& allowed) {
  using enum fault_kind;
  auto result = fault_kinds{slow_disk, stall_disk, delay,     single_link,
                            wrong_mtu, starve,     power_loss};
  if (allowed != world_nemesis::kinds())
    std::erase_if(result, [&](fault_kind x) { return !has_element(allowed, x); });
  return result;
}

planned_fault
draw_lasting_fault(const fault_kinds& kinds, std::uint64_t seed, random_source& random) {
  auto result = planned_fault{
    .number = 1,
    .at = random.between(duration{20s}, duration{22s}),
    .kind = kinds[seed % kinds.size()],
    .seed = random(),
    .target = random.chance(0.3) ? "master:0" : "master:1",
    .length = 120s}; // The balancer only tries to return a shard after a minute.
  if (result.kind == fault_kind::slow_disk)
    result.value = random.between(duration{400ms}, duration{800ms});
  if (result.kind == fault_kind::delay)
    result.value = random.between(duration{250ms}, duration{400ms});
  if (result.kind == fault_kind::starve)
    result.value = 80ms;
  result.is_silent = result.kind == fault_kind::power_loss;
  return result;
}

fault_plan draw_focused_plan(const sim_request& request, random_source& random) {
  return storm_planner{request, random}.plan();
}

} // namespace troupe::lab
