#include "apps/lab/chaos/nemesis.hpp"

#include "actors/base/containers.hpp"
#include "apps/lab/chaos/node_client.hpp"

#include <algorithm>
#include <utility>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto length_min = duration{500ms};
constexpr auto fault_length_max = duration{3s};

/// Whether the fault is caused from outside of the process.
bool is_of_process(fault_kind x) {
  return kills(x) || x == fault_kind::pause || x == fault_kind::starve
         || x == fault_kind::rollback;
}

bool loses_data(fault_kind x) {
  return x == fault_kind::lost_end || x == fault_kind::rollback;
}

duration length_of(const planned_fault& fault, random_source& random) {
  const auto drawn = random.between(length_min, fault_length_max);
  return fault.kind == fault_kind::restart ? duration::zero()
                                           : fault.length.value_or(drawn);
}

} // namespace

const fault_kinds& chaos_faults() {
  static const auto result = [] {
    auto kinds = fault_kinds{
      fault_kind::kill, fault_kind::kill_all, fault_kind::restart, fault_kind::pause,
      fault_kind::starve};
    for (const auto x : injected_faults())
      kinds.push_back(x);
    kinds.push_back(fault_kind::lost_end);
    kinds.push_back(fault_kind::rollback);
    return kinds;
  }();
  return result;
}

nemesis::nemesis(
  chaos_world& world, const run_clock& clock, fault_plan plan, listener tell)
    : world_{world}, clock_{clock}, plan_{std::move(plan)}, tell_{std::move(tell)} {}

std::optional<duration> nemesis::next() const {
  auto result = std::optional<duration>{};
  if (next_fault_ < plan_.size())
    result = plan_[next_fault_].at;
  for (const auto& x : active_)
    result = std::min(result.value_or(duration::max()), x.end);
  return result;
}

error nemesis::act() {
  for (;;) {
    const auto now = clock_.now();
    const auto over = std::ranges::min_element(active_, {}, &active_fault::end);
    if (over != active_.end() && over->end <= now) {
      const auto held = std::move(*over);
      active_.erase(over);
      if (auto failure = end(held))
        return failure;
    } else if (next_fault_ < plan_.size() && plan_[next_fault_].at <= now) {
      if (auto failure = begin(plan_[next_fault_++]))
        return failure;
    } else {
      return {};
    }
  }
}

error nemesis::heal() {
  next_fault_ = plan_.size();
  auto ordered = false;
  for (const auto& held : std::exchange(active_, {})) {
    ordered = ordered || !held.requests.empty();
    if (auto failure = end(held))
      return failure;
  }
  for (std::size_t i = 0; i < world_.nodes().size(); ++i) {
    // A node that cannot be told ends its faults in their time.
    if (ordered && world_.runs(i))
      if (const auto failure = world_.heal(i))
        tell_(world_.nodes()[i].name + " was not healed: " + sentence_of(failure));
    if (auto failure = world_.start(i))
      return failure;
  }
  return {};
}

std::vector<std::string> nemesis::deaths() {
  auto result = std::vector<std::string>{};
  for (std::size_t i = 0; i < world_.nodes().size(); ++i)
    if (const auto how = is_taken(i) ? std::nullopt : world_.ended_by_itself(i))
      result.push_back(world_.nodes()[i].name + " " + *how);
  return result;
}

error nemesis::begin(const planned_fault& fault) {
  auto random = random_source{fault.seed};
  const auto length = length_of(fault, random);
  auto held = active_fault{strikes_.size(), fault.kind};
  auto targets = prepare(fault, random, held);
  const auto begun = clock_.now(); // To find a master takes time.
  held.end = begun + length;
  // Links are cut first, so that no other node sees the sockets of a `power_loss` close.
  auto count = 0;
  for (const auto& x : held.requests)
    count += request(held, x) ? 1 : 0;
  if (is_of_process(fault.kind)) {
    for (const auto node : held.taken)
      if (auto failure = take(fault, node, random))
        return failure;
  } else if (count == 0) {
    targets.clear();
  }
  strikes_.push_back({fault, begun, std::nullopt, {}});
  for (const auto node : targets)
    strikes_.back().nodes.push_back(world_.nodes()[node].name);
  tell_(to_string(strikes_.back()));
  if (!targets.empty())
    active_.push_back(std::move(held));
  return {};
}

/// Finds out which nodes the fault takes and which get orders. Returns its targets.
std::vector<std::size_t> nemesis::prepare(
  const planned_fault& fault, random_source& random, active_fault& held) const {
  if (fault.kind == fault_kind::kill_all)
    return held.taken = free_nodes();
  const auto target = target_of(fault, random);
  if (!target)
    return {};
  if (is_of_process(fault.kind) || fault.kind == fault_kind::full_disk) // It may end.
    held.taken = {*target};
  if (!has_element(injected_faults(), fault.kind))
    return held.taken;
  auto names = std::vector<std::string>{};
  for (const auto& node : world_.nodes())
    names.push_back(node.name);
  auto made = make_requests(fault.kind, *target, names, random, fault.value);
  held.requests = std::move(made.requests);
  return std::move(made.targets);
}

error nemesis::end(const active_fault& held) {
  for (const auto node : held.taken)
    if (auto failure = release(held.kind, node))
      return failure;
  auto& what = strikes_[held.strike];
  what.ended = clock_.now();
  tell_("ended: " + to_string(what));
  return {};
}

error nemesis::take(const planned_fault& fault, std::size_t node, random_source& random) {
  const auto kind = fault.kind;
  if (loses_data(kind))
    damaged_ = node;
  if (kind == fault_kind::rollback)
    return world_.copy_data(node);
  if (kind == fault_kind::lost_end) {
    auto failure = world_.kill(node);
    return failure ? failure : world_.cut_log(node, random);
  }
  if (kills(kind))
    return world_.kill(node);
  if (kind == fault_kind::pause)
    return world_.pause(node);
  world_.starve(node, fault.value.value_or(apps::starve_stop_default));
  return {};
}

/// Other faults may still hold the node's links: a process that was started again does
/// not know of them, and one that was stopped could not be told.
error nemesis::release(fault_kind kind, std::size_t node) {
  if (kind == fault_kind::starve) {
    world_.feed(node);
    return {};
  }
  if (kind == fault_kind::full_disk) // It has ended, or will after its next write.
    if (auto failure = world_.kill(node))
      return failure;
  if (kind == fault_kind::rollback)
    if (auto failure = world_.roll_back(node))
      return failure;
  auto failure = kind == fault_kind::pause ? world_.resume(node) : world_.start(node);
  if (!failure)
    repeat_requests(node);
  return failure;
}

void nemesis::repeat_requests(std::size_t node) {
  for (const auto& held : active_)
    for (const auto& x : held.requests)
      if (x.node == node)
        request(held, x);
}

/// Returns whether the node has the fault now.
bool nemesis::request(const active_fault& held, const fault_request& x) {
  if (!world_.runs(x.node) || is_paused(x.node))
    return false;
  auto fault = x.what;
  fault.length = std::max<duration>(held.end - clock_.now(), 1ms);
  const auto failure = world_.inject(x.node, fault);
  if (failure)
    tell_(
      world_.nodes()[x.node].name + " does not have the fault "
      + std::string{to_string(held.kind)} + ": " + sentence_of(failure));
  return !failure;
}

std::optional<std::size_t>
nemesis::target_of(const planned_fault& fault, random_source& random) const {
  auto free = free_nodes();
  if (loses_data(fault.kind) && damaged_)
    std::erase_if(free, [this](std::size_t node) { return node != *damaged_; });
  if (free.empty())
    return std::nullopt;
  if (!fault.target)
    return free[random.below(free.size())];
  constexpr auto master = std::string_view{"master:"};
  auto name = *fault.target;
  if (name.starts_with(master)) {
    auto asked = std::vector<apps::local_node>{};
    for (const auto node : free)
      asked.push_back(world_.nodes()[node]);
    const auto number = std::stoull(name.substr(master.size()));
    name.clear();
    if (const auto shards = ask_shards(asked))
      for (const auto& x : *shards)
        if (x.number == number)
          name = x.master;
  }
  const auto found = std::ranges::find_if(
    free, [&](std::size_t node) { return world_.nodes()[node].name == name; });
  return found == free.end() ? std::nullopt : std::optional{*found};
}

bool nemesis::is_taken(std::size_t node) const {
  return std::ranges::any_of(
    active_, [node](const active_fault& x) { return has_element(x.taken, node); });
}

bool nemesis::is_paused(std::size_t node) const {
  return std::ranges::any_of(active_, [node](const active_fault& x) {
    return x.kind == fault_kind::pause && has_element(x.taken, node);
  });
}

std::vector<std::size_t> nemesis::free_nodes() const {
  auto result = std::vector<std::size_t>{};
  for (std::size_t i = 0; i < world_.nodes().size(); ++i)
    if (!is_taken(i) && world_.runs(i))
      result.push_back(i);
  return result;
}

} // namespace troupe::lab
