#include "router/front/routes/route_guards.hpp"

#include <algorithm>
#include <string>

namespace troupe::router::front {

namespace {

using reach = route_guards::reach;

/// If none of its files fits.
reach reach_of(const route& x) {
  if (!x.group.empty() || !x.service.empty())
    return reach::servers;
  if (x.has_files() && (x.answer_count() == 0 || x.status == 404))
    return reach::files;
  return x.status != 0 && x.status < 300 ? reach::text : reach::refusal;
}

/// The checks whose result is not known yet. Equal texts stand for the same check.
std::set<std::string>
open_checks_of(const route& x, const request_head& head, bool needs_password) {
  auto result = std::set<std::string>{};
  if (needs_password)
    result.insert("passwords " + x.passwords);
  for (const auto& name : x.named_limits)
    result.insert("limit " + name);
  if (!x.room.empty())
    result.insert("room " + x.room);
  if (
    x.body_max.bytes > 0
    && (head.body == body_kind::chunked || head.body_bytes > x.body_max.bytes))
    result.insert("body " + std::to_string(x.body_max.bytes));
  return result;
}

} // namespace

bool passes_errors_on(const route& x) {
  return std::ranges::any_of(x.error_pages, [](const auto& page) {
    return page.second.go_to.source().find_first_of("@{") != std::string::npos;
  });
}

bool route_guards::add(
  const front::route& route, const request_head& head, bool is_refused,
  bool needs_password) {
  least_ = is_refused ? reach::refusal : reach_of(route);
  if (!is_refused) {
    auto checks = open_checks_of(route, head, needs_password);
    // Only the first route with limits counts a request, and a file ends its way.
    if (sure_checks_.empty() && most_ == reach::refusal)
      sure_checks_ = checks;
    possible_checks_.merge(checks);
    most_ = std::max({most_, least_, route.has_files() ? reach::files : least_});
  }
  if (passes_errors_on(route))
    most_ = reach::servers;
  return !is_refused && !route.go_to.empty();
}

void route_guards::tolerate(reach x) {
  if (least_ == x)
    least_ = reach::servers;
}

void route_guards::waive_limit(const std::string& name) {
  sure_checks_.erase("limit " + name);
  possible_checks_.erase("limit " + name);
}

bool route_guards::cover(const route_guards& other) const {
  // Of two refusals, an error page may pass only one on.
  if (*this == other && (least_ >= reach::files || most_ < reach::servers))
    return true;
  return most_ == reach::refusal
         || (most_ <= other.least_ && std::ranges::includes(sure_checks_, other.possible_checks_));
}

} // namespace troupe::router::front
