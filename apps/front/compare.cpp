#include "actors/base/text.hpp"
#include "apps/front/curl_proxy.hpp"
#include "apps/front/orders.hpp"
#include "router/front/import/values.hpp"

#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>
#include <limits>

#include <fmt/format.h>

namespace troupe::apps::front {

namespace {

constexpr auto line_bytes_max = std::size_t{128} << 10;

expected<proxy_address> proxy_address_of(const std::string& flag, std::string text) {
  const auto scheme = std::string{text.starts_with("https://") ? "https" : "http"};
  const auto has_scheme = text.starts_with(scheme + "://");
  text.erase(0, has_scheme ? scheme.size() + 3 : 0);
  text.resize(text.size() - (text.ends_with('/') ? 1 : 0));
  if (text.find(':', text.rfind(']') + 1) == std::string::npos)
    text += scheme == "https" ? ":443" : ":80";
  const auto where = actors::parse_address(text);
  if (!where || !router::front::nginx::consists_of(where->host, "-._:"))
    return fail(ec::invalid_argument, flag + " needs HOST:PORT or https://HOST:PORT");
  return proxy_address{scheme, *where};
}

/// Returns false at the end. A line that is too long becomes empty.
bool next_line(std::istream& log, std::vector<char>& buffer, std::string_view& line) {
  log.getline(buffer.data(), static_cast<std::streamsize>(buffer.size()));
  line = buffer.data();
  if (log.bad() || log.gcount() == 0)
    return false;
  if (log.fail() && !log.eof()) {
    line = {};
    log.clear();
    log.ignore(std::numeric_limits<std::streamsize>::max(), '\n');
  }
  return true;
}

expected<int> replay_log(
  std::istream& log, curl_proxy& theirs, curl_proxy& ours, const comparison_rules& rules,
  const compare_options& order) {
  auto sent = std::set<std::pair<std::string, std::string>>{};
  auto buffer = std::vector<char>(line_bytes_max);
  auto number = std::size_t{0};
  auto different = std::size_t{0};
  auto unread = std::size_t{0};
  for (auto line = std::string_view{};
       sent.size() < order.requests_max && next_line(log, buffer, line);) {
    ++number;
    const auto request = request_in_line(line);
    unread += request ? 0 : 1;
    if (
      !request || !router::front::nginx::is_among(request->method, "GET HEAD")
      || !sent.emplace(request->method, request->target).second)
      continue;
    const auto first = theirs.send(*request);
    const auto second = first ? ours.send(*request) : first;
    if (!second)
      return second.error();
    const auto all = differences_of(*request, *first, *second, rules);
    if (all.empty())
      continue;
    ++different;
    std::cout << fmt::format(
      "{}:{}: {} {}\n  {}\n", order.log, number, request->method,
      router::front::nginx::printable(request->target), fmt::join(all, "\n  "));
  }
  if (sent.empty())
    return fail(
      ec::invalid_argument,
      order.log + " has no GET or HEAD request in the format combined");
  std::cout << fmt::format(
    "{} of {} requests differ. Of {} lines, {} are repeats or have other methods, and {} have "
    "no request.{}\n",
    different, sent.size(), number, number - sent.size() - unread, unread,
    log.peek() != EOF ? " --limit has left out the rest." : "");
  return different > 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}

} // namespace

expected<int> compare_proxies(const compare_options& x) {
  const auto first = proxy_address_of("--nginx", x.nginx);
  const auto second = proxy_address_of("--troupe", x.troupe);
  if (!first || !second)
    return first ? second.error() : first.error();
  if (first->scheme != second->scheme)
    return fail(ec::invalid_argument, "use https:// for both addresses, or for none");
  const auto whole = to_string(first->where);
  const auto host = x.host.empty() ? whole.substr(0, whole.rfind(':')) : x.host;
  if (!router::front::nginx::consists_of(host, "-._:[]"))
    return fail(ec::invalid_argument, "--host needs a name such as shop.example");
  if (x.log.empty() || x.requests_max == 0)
    return fail(
      ec::invalid_argument, "name an access log with --log, and a --limit above 0");
  auto log = std::ifstream{x.log, std::ios::binary};
  if (!log)
    return fail(
      ec::invalid_argument,
      fmt::format("cannot read {}: {}", x.log, std::strerror(errno)));
  auto rules = comparison_rules{first->scheme + "://" + host, {}, x.compares_bodies};
  for (const auto& name : x.ignored_fields)
    rules.ignored_fields.insert(lower_case(name));
  auto theirs = curl_proxy{*first, host, x};
  auto ours = curl_proxy{*second, host, x};
  return replay_log(log, theirs, ours, rules, x);
}

} // namespace troupe::apps::front
