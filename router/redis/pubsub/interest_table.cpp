#include "router/redis/pubsub/interest_table.hpp"

#include "actors/base/containers.hpp"
#include "router/redis/pubsub/waiting_lines.hpp"
#include "router/redis/values/database.hpp"
#include "router/redis/values/pattern.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::router::redis {

namespace {

/// So that one slow pattern does not use up the steps of the others.
std::size_t steps_for(std::string_view pattern, std::string_view channel) {
  return 100'000 + 32 * (pattern.size() + channel.size());
}

/// If the plain beginning of a pattern rules the channel out, returns the next greater text that
/// begins otherwise. Else returns "".
std::string next_beginning(std::string_view pattern, std::string_view channel) {
  const auto plain = pattern.substr(0, pattern.find_first_of("*?[\\"));
  const auto differs
    = std::mismatch(plain.begin(), plain.end(), channel.begin(), channel.end());
  if (differs.first == plain.end() || *differs.first == '\xff')
    return {};
  auto result = std::string{plain.begin(), differs.first + 1};
  result.back() = static_cast<char>(static_cast<unsigned char>(result.back()) + 1);
  return result;
}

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
  if (of == monitor_topic(of.scope))
    find_monitored_sets();
}

void interest_table::drop(const node_id& node) {
  for (auto i = entries_.begin(); i != entries_.end();) {
    std::erase_if(i->second, [&](const holder& x) { return x.node == node; });
    i = i->second.empty() ? entries_.erase(i) : std::next(i);
  }
  find_monitored_sets();
}

void interest_table::find_monitored_sets() {
  monitored_sets_ = 0;
  for (auto set = std::uint32_t{0}; set < database_sets_max; ++set)
    if (entries_.contains(monitor_topic(set)))
      monitored_sets_ |= std::uint64_t{1} << (set % 64);
}

const interest_table::holders* interest_table::find(const pubsub_topic& x) const {
  return find_or_null(entries_, x);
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

std::vector<interest_table::match>
interest_table::matches(const pubsub_topic& x, std::size_t& steps_left) const {
  auto result = std::vector<match>{};
  const auto is_in = [&](auto i, topic_kind kind) {
    return i != entries_.end() && i->first.kind == kind && i->first.scope == x.scope;
  };
  for (auto i = entries_.lower_bound(x); is_in(i, x.kind) && i->first.name == x.name
                                         && !i->first.line.starts_with(mark_of_turns);
       ++i)
    result.push_back({&i->first, &i->second});
  if (x.kind != topic_kind::channel)
    return result;
  auto i = entries_.lower_bound({topic_kind::pattern, x.scope});
  while (is_in(i, topic_kind::pattern)) {
    const auto& pattern = i->first.name;
    if (auto next = next_beginning(pattern, x.name); !next.empty()) {
      i = entries_.lower_bound({topic_kind::pattern, x.scope, std::move(next)});
      continue;
    }
    const auto granted = std::min(steps_left, steps_for(pattern, x.name));
    auto unused = granted;
    const auto does_match = unused > 0 && matches_pattern(pattern, x.name, unused);
    steps_left -= granted - unused;
    if (does_match || unused == 0)
      result.push_back({&i->first, &i->second, does_match});
    ++i;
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
    if (i->first != monitor_topic(i->first.scope))
      result.push_back({i->first, clients_of(i->second), i->second.size()});
  }
  return result;
}

} // namespace troupe::router::redis
