#include "router/front/routes/server_names.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::router::front {

namespace {

// The pause between two look-ups while something is wrong.
constexpr auto early_lookup_interval = duration{std::chrono::seconds{2}};

} // namespace

void server_names::groups_are(const std::map<std::string, group_config>& groups) {
  auto next = std::map<std::string, entry>{};
  for (const auto& [_, group] : groups)
    for (const auto& server : group.servers) {
      const auto& host = server.address.host;
      if (!server.socket_path().empty())
        continue;
      const auto [found, is_first] = next.try_emplace(host);
      auto& x = found->second;
      if (auto* known = find_or_null(all_, host); is_first && known != nullptr)
        x = *known;
      if (is_first || group.lookup_interval < x.interval)
        x.interval = group.lookup_interval;
    }
  all_ = std::move(next);
}

std::vector<std::string> server_names::take_due(time_point now) {
  auto result = std::vector<std::string>{};
  const auto pending = static_cast<std::size_t>(
    std::ranges::count_if(all_, [](const auto& x) { return x.second.is_pending; }));
  for (auto& [host, x] : all_) {
    if (pending + result.size() >= lookups_max)
      break;
    const auto is_urgent = x.has_failed || !x.known.failure.empty();
    const auto pause
      = is_urgent ? std::min(x.interval, early_lookup_interval) : x.interval;
    if (x.known.is_fixed || x.is_pending || now < x.answered_at + pause)
      continue;
    x.is_pending = true;
    x.has_failed = false;
    result.push_back(host);
  }
  return result;
}

bool server_names::answered(const std::string& host, name_answer x, time_point now) {
  auto* found = find_or_null(all_, host);
  if (found == nullptr)
    return false;
  auto& own = *found;
  own.is_pending = false;
  own.answered_at = now;
  if (x.is_temporary)
    x.addresses = own.known.addresses;
  // Name servers rotate their answers.
  std::ranges::sort(x.addresses);
  x.addresses.erase(
    std::unique(x.addresses.begin(), x.addresses.end()), x.addresses.end());
  const auto has_changed = x.addresses != own.known.addresses;
  own.known = std::move(x);
  return has_changed;
}

void server_names::failed(const std::string& host) {
  if (auto* found = find_or_null(all_, host))
    found->has_failed = true;
}

group_config server_names::resolved(group_config group) const {
  const auto written = std::exchange(group.servers, {});
  for (auto server : written) {
    auto* found = find_or_null(all_, server.address.host);
    if (found == nullptr || found->known.addresses.empty()) {
      server.is_unusable = server.socket_path().empty();
      group.servers.push_back(std::move(server));
      continue;
    }
    const auto& addresses = found->known.addresses;
    server.shares_name = addresses.size() > 1;
    for (const auto& x : addresses)
      group.servers.emplace_back(server).ip = x;
  }
  return group;
}

std::map<std::string, std::string> server_names::failures() const {
  auto result = std::map<std::string, std::string>{};
  for (const auto& [host, x] : all_)
    if (!x.known.failure.empty())
      result.emplace(host, x.known.failure);
  return result;
}

} // namespace troupe::router::front
