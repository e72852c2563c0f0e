#include "monitor/alerts/own_alerts.hpp"

#include "actors/base/bytes.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>

#include <fmt/format.h>

namespace troupe::monitor {

namespace {

// A master needs a tick to begin its check and this node one to read the result. The rest is
// for a master that is busy or new.
constexpr auto intervals_for_master = 3;
constexpr auto timeout_with_master = duration{std::chrono::seconds{5}};

/// The same on all nodes that report the condition in this epoch.
std::uint64_t id_of_failure(const finding& x, std::uint64_t epoch) {
  const auto text = fmt::format("{} {} {}", epoch, severity_of(x.condition), x.subject);
  return 2 * own_alerts::first_id + crc32c(as_bytes(text));
}

const alert* find_same(const std::vector<alert>& all, const finding& x) {
  const auto found
    = std::ranges::find_if(all, [&](const alert& each) { return is_same(each.what, x); });
  return found == all.end() ? nullptr : &*found;
}

} // namespace

own_alerts::output own_alerts::look(const input& in, time_point now, wall_point wall) {
  auto out = output{};
  look_at_catalog(in, now, wall, out);
  for (auto& [which, x] : reports_)
    x.well_since = x.well_since.value_or(now);
  for (const auto& x : in.troubles) {
    const auto [found, is_new]
      = reports_.try_emplace({x.condition, x.subject}, watch{x, now, wall});
    found->second.what = x;
    if (found->second.raised)
      found->second.raised->what.text = x.text;
    found->second.well_since.reset();
    out.has_new_report = out.has_new_report || is_new;
  }
  for (auto i = reports_.begin(); i != reports_.end();)
    i = look_at(i->second, in, now, wall, out) ? std::next(i) : reports_.erase(i);
  return out;
}

void own_alerts::look_at_catalog(
  const input& in, time_point now, wall_point wall, output& out) {
  auto& x = outage_;
  if (in.has_master) {
    x.well_since = x.well_since.value_or(now);
    // A master that has lasted longer than a failover is no accident.
    if (
      x.raised
      && now - *x.well_since >= std::min(config_.end_after, config_.master_after)) {
      out.notices.push_back({*x.raised, true, wall});
      x.raised.reset();
    }
    return;
  }
  if (std::exchange(x.well_since, std::nullopt)) {
    x.since = now;
    x.since_wall = wall;
  }
  if (x.raised || in.epoch == 0 || now - x.since < config_.master_after)
    return;
  x.raised = alert{
    first_id + in.epoch,
    {alert_condition::shard_without_master, "shard 0",
     fmt::format(
       "the catalog (shard 0) has no master, as far as {0} can see: most of its replicas are "
       "down, out of reach, damaged or lost. Other shards may have none either, and other "
       "alerts are not known. 'status' on {0} says why, and what to do.",
       node_)},
    x.since_wall};
  out.notices.push_back({*x.raised, false, wall});
}

bool own_alerts::look_at(
  watch& x, const input& in, time_point now, wall_point wall, output& out) {
  const auto* stored = find_same(in.stored, x.what);
  if (stored != nullptr && x.raised && x.raised->id == stored->id)
    x.raised.reset();
  const auto was_stored = std::exchange(x.is_stored, stored != nullptr);
  if (was_stored && !x.is_stored) { // A master has ended it, and may raise it again.
    x.since = now;
    out.has_new_report = true;
  }
  const auto timeout
    = timeout_with_master + intervals_for_master * duration{config_.interval};
  const auto lacks_master = !in.has_master && tells_of_outage();
  if (!x.raised && !x.is_stored && (lacks_master || now - x.since >= timeout)) {
    x.raised = alert{id_of_failure(x.what, in.epoch), x.what, x.since_wall};
    out.notices.push_back({*x.raised, false, wall});
  }
  if (!x.well_since)
    return true;
  if (!x.raised)
    return !x.is_stored && !was_stored;
  if (now - *x.well_since < config_.end_after)
    return true;
  out.notices.push_back({*x.raised, true, wall});
  return false;
}

std::vector<finding> own_alerts::troubles() const {
  auto result = std::vector<finding>{};
  for (const auto& [which, x] : reports_) {
    if (x.well_since && x.raised)
      continue;
    result.push_back(x.what);
    result.back().raised_as = x.raised ? x.raised->id : 0;
  }
  return result;
}

std::vector<alert> own_alerts::with(std::vector<alert> stored, bool is_recent) const {
  auto result = std::move(stored);
  if (!is_recent) {
    std::erase_if(result, [this](const alert& x) {
      return !reports_.contains({x.what.condition, x.what.subject});
    });
    for (auto& x : result)
      x.what.text = reports_.at({x.what.condition, x.what.subject}).what.text;
  }
  if (outage_.raised)
    result.push_back(*outage_.raised);
  for (const auto& [which, x] : reports_)
    if (x.raised && find_same(result, x.what) == nullptr)
      result.push_back(*x.raised);
  std::ranges::stable_sort(result, [](const alert& a, const alert& b) {
    return is_critical(a.what.condition) && !is_critical(b.what.condition);
  });
  return result;
}

std::optional<alert>
own_alerts::acknowledge(std::uint64_t id, const std::string& author) {
  auto* found = &outage_;
  for (auto& [which, x] : reports_)
    if (x.raised && x.raised->id == id)
      found = &x;
  if (!found->raised || found->raised->id != id)
    return std::nullopt;
  found->raised->acknowledged_by = author;
  return found->raised;
}

} // namespace troupe::monitor
