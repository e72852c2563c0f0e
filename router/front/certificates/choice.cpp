#include "router/front/certificates/choice.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <tuple>

namespace troupe::router::front {

namespace {

/// Clients cannot accept a certificate for a regular expression, or for "www.*".
bool can_be_certified(const std::string& host) {
  return !host.starts_with('~') && !host.ends_with('*');
}

bool is_named_by(const known_certificate& x, const front::site& site) {
  return x.summary && x.source == certificate_source::site && x.named_by == site.tls;
}

std::string wildcard_for(const std::string& host) {
  return "*" + host.substr(std::min(host.find('.'), host.size()));
}

std::optional<std::size_t> fallback_among(
  const std::vector<known_certificate>& all, const std::vector<front::site>& sites,
  const std::map<std::string, std::size_t>& by_host) {
  for (auto i = std::size_t{0}; i < all.size(); ++i)
    if (all[i].summary && all[i].source == certificate_source::setting)
      return i;
  for (const auto& site : sites) {
    if (!site.is_default)
      continue;
    for (auto i = std::size_t{0}; i < all.size(); ++i)
      if (is_named_by(all[i], site))
        return i;
    if (!site.ports.https && site.ports.numbers.empty())
      continue;
    for (const auto& host : site.hosts)
      for (const auto& name : {host, wildcard_for(host)})
        if (auto* found = find_or_null(by_host, name))
          return *found;
  }
  return std::nullopt;
}

} // namespace

std::string_view to_string(certificate_source x) {
  switch (x) {
    case certificate_source::added:
      return "added";
    case certificate_source::setting:
      return "setting";
    case certificate_source::site:
      return "site";
    case certificate_source::automatic:
      return "auto";
  }
  return "invalid";
}

certificate_choice choose_certificates(
  const std::vector<known_certificate>& all, const std::vector<front::site>& sites,
  std::int64_t now) {
  // The lowest wins.
  using rank = std::tuple<bool, bool, certificate_source, std::uint64_t, std::size_t>;
  auto best = std::map<std::string, rank>{};
  const auto propose = [&](const std::string& host, std::size_t i, bool is_asked_for) {
    const auto& x = all[i];
    const auto mine
      = rank{!x.summary->is_valid_at(now), !is_asked_for, x.source, ~x.version, i};
    auto& known = best.try_emplace(host, mine).first->second;
    known = std::min(known, mine);
  };
  const auto automatic = automatic_hosts(sites);
  for (auto i = std::size_t{0}; i < all.size(); ++i) {
    if (!all[i].summary)
      continue;
    for (const auto& host : all[i].summary->hosts)
      propose(
        host, i,
        all[i].source == certificate_source::automatic && automatic.contains(host));
    for (const auto& site : sites)
      if (is_named_by(all[i], site))
        for (const auto& host : site.hosts)
          if (can_be_certified(host))
            propose(host, i, true);
  }
  auto result = certificate_choice{};
  for (const auto& [host, own] : best) {
    auto* wild = find_or_null(best, wildcard_for(host));
    const auto yields = std::get<0>(own) && wild != nullptr && !std::get<0>(*wild);
    result.by_host.emplace(host, std::get<4>(yields ? *wild : own));
  }
  result.fallback = fallback_among(all, sites, result.by_host);
  return result;
}

std::set<std::string> automatic_hosts(const std::vector<site>& sites) {
  auto result = std::set<std::string>{};
  for (const auto& x : sites)
    if (x.tls.is_automatic)
      result.insert(x.hosts.begin(), x.hosts.end());
  return result;
}

} // namespace troupe::router::front
