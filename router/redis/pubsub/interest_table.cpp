#include "router/redis/pubsub/interest_table.hpp"

#include "router/redis/values/pattern.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::router {

namespace {

/// For all patterns together; some 50 ms. The thread also sends heartbeats.
constexpr auto pattern_steps_max = std::size_t{20'000'000};

std::int64_t clients_of(const interest_table::holders& x) {
  auto result = std::int64_t{0};
  for (const auto& each : x)
    result += each.interest.count;
  return result;
}

} // namespace

void interest_table::set(const node_id& node, const pubsub_topic& of, topic_interest to) {
  const auto entry = entries_.try_emplace(of).first;
  auto& by = entry->second;
  std::erase_if(by, [&](const holder& x) { return x.node == node; });
  if (to.count > 0)
    by.push_back({node, to});
  if (by.empty())
    entries_.erase(entry);
}

void interest_table::drop(const node_id& node) {
  for (auto i = entries_.begin(); i != entries_.end();) {
    std::erase_if(i->second, [&](const holder& x) { return x.node == node; });
    i = i->second.empty() ? entries_.erase(i) : std::next(i);
  }
}

const interest_table::holders* interest_table::find(const pubsub_topic& x) const {
  const auto found = entries_.find(x);
  return found == entries_.end() ? nullptr : &found->second;
}

topic_interest interest_table::of(const node_id& node, const pubsub_topic& x) const {
  if (const auto* by = find(x))
    for (const auto& each : *by)
      if (each.node == node)
        return each.interest;
  return {};
}

std::int64_t interest_table::client_count(const pubsub_topic& x) const {
  const auto* by = find(x);
  return by == nullptr ? 0 : clients_of(*by);
}

std::vector<interest_table::match> interest_table::matches(const pubsub_topic& x) const {
  auto result = std::vector<match>{};
  const auto is_in = [&](auto i, topic_kind kind) {
    return i != entries_.end() && i->first.kind == kind && i->first.scope == x.scope;
  };
  for (auto i = entries_.lower_bound(x); is_in(i, x.kind) && i->first.name == x.name; ++i)
    result.push_back({&i->first, &i->second});
  if (x.kind != topic_kind::channel)
    return result;
  auto steps_left = pattern_steps_max;
  for (auto i = entries_.lower_bound({topic_kind::pattern, x.scope});
       is_in(i, topic_kind::pattern); ++i) {
    const auto does_match
      = steps_left > 0 && matches_pattern(i->first.name, x.name, steps_left);
    if (does_match || steps_left == 0)
      result.push_back({&i->first, &i->second, does_match});
  }
  return result;
}

std::vector<interest_table::total>
interest_table::list(topic_kind kind, std::optional<std::uint32_t> scope) const {
  auto result = std::vector<total>{};
  for (auto i = entries_.lower_bound({kind, scope.value_or(0)});
       i != entries_.end() && i->first.kind == kind; ++i) {
    if (scope && i->first.scope != *scope)
      break;
    result.push_back({i->first, clients_of(i->second), i->second.size()});
  }
  return result;
}

} // namespace troupe::router
