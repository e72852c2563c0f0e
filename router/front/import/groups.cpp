#include "router/front/import/groups.hpp"

#include "actors/base/text.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::router::front::nginx {

namespace {

std::string with_port(const std::string& address, std::string_view port) {
  const auto has_port = address.find(':', address.rfind(']') + 1) != std::string::npos;
  return has_port ? address : fmt::format("{}:{}", address, port);
}

/// Returns the parameter as a key and a value, or an empty text.
std::string
server_parameter(const directive& x, const std::string& word, verdict_table& verdicts) {
  const auto name = word.substr(0, word.find('='));
  const auto value = word.substr(std::min(name.size() + 1, word.size()));
  if (is_among(name, "weight max_fails max_conns") && number_of(value))
    return fmt::format(
      "{} = {}", name == "max_conns" ? "requests_max" : name, *number_of(value));
  if (is_among(name, "fail_timeout slow_start") && milliseconds_of(value))
    return fmt::format("{} = {}", name, toml_time(*milliseconds_of(value)));
  if (word == "backup")
    return "backup = true";
  if (is_among(word, "down drain"))
    return word == "down" ? "state = \"maint\"" : "state = \"drain\"";
  if (word != "resolve") // Names are always looked up again.
    verdicts.refuse(x, "a server has no counterpart for " + word + "; remove it");
  return {};
}

std::string servers_line(const directive& upstream, verdict_table& verdicts) {
  auto all = std::string{};
  for (const auto* x : upstream.own("server")) {
    verdicts.keep(*x);
    auto more = std::string{};
    for (std::size_t i = 1; i < x->arguments.size(); ++i)
      if (const auto text = server_parameter(*x, x->arguments[i], verdicts);
          !text.empty())
        more += ", " + text;
    if (has_substring(more, "requests_max"))
      verdicts.differ(*x, "if all servers have max_conns, requests wait for up to 10 s");
    const auto address = toml_text(with_port(x->arguments[0], "80"));
    all += all.empty() ? "" : ", ";
    all += more.empty() ? address : fmt::format("{{address = {}{}}}", address, more);
  }
  if (all.empty())
    verdicts.refuse_block(upstream, "it has no server; add one");
  return toml_line("servers", "[" + all + "]");
}

/// Empty if a group cannot hash this.
std::string hash_key_of(const std::string& key) {
  if (is_among(key, "$remote_addr $binary_remote_addr"))
    return "address";
  if (is_among(key, "$request_uri $uri $scheme$request_uri $host$request_uri"))
    return "url";
  if (key == "$host")
    return "host";
  if (!key.starts_with('$') || !consists_of(key.substr(1), "_"))
    return {};
  if (key.starts_with("$http_"))
    return "header " + replace_all(key.substr(6), "_", "-");
  if (key.starts_with("$cookie_"))
    return "cookie " + key.substr(8);
  return key.starts_with("$arg_") ? "argument " + key.substr(5) : "";
}

std::string strategy_lines(const directive& upstream, verdict_table& verdicts) {
  auto strategy = std::string{};
  for (const auto& x : upstream.children) {
    if (!x->is_valid || is_among(x->name, "server keepalive"))
      continue;
    verdicts.keep(*x);
    if (x->name == "least_conn")
      strategy = toml_line("strategy", "\"weighted_least_connections\"");
    else if (x->name == "random")
      strategy = toml_line("strategy", x->arguments.empty() ? "\"random\"" : "\"p2c\"");
    else if (const auto key
             = x->name == "hash" ? hash_key_of(x->arguments[0]) : "address";
             !key.empty()) {
      strategy = toml_line("strategy", "\"consistent_hash\"")
                 + toml_line("hash_key", toml_text(key));
      verdicts.differ(
        *x, "a key stays with one server, but not with the same as in nginx");
    } else
      verdicts.refuse(
        *x, "hash the address, URL, host, or one field, cookie or argument");
  }
  return strategy;
}

} // namespace

std::string group_list::add(const group_request& wanted, verdict_table& verdicts) {
  const auto [place, is_new]
    = places_.try_emplace({wanted.address, wanted.lines}, groups_.size());
  if (is_new)
    groups_.push_back(make(wanted, verdicts));
  auto& found = groups_[place->second];
  if (!wanted.keeps_connections && std::exchange(found.kept_connections_max, 0) > 0)
    verdicts.differ(
      *wanted.upstream->own("keepalive")[0],
      "no connection is kept, because nginx closes those of " + wanted.by->place()
        + R"(; add `proxy_http_version 1.1` and `proxy_set_header Connection ""` there)");
  return found.name;
}

group_list::group
group_list::make(const group_request& wanted, verdict_table& verdicts) const {
  auto stem = wanted.address.substr(wanted.address.rfind('/') + 1);
  std::ranges::replace_if(
    stem,
    [](const char& x) {
      return !consists_of({&x, 1}, "_-");
    },
    '-');
  auto name = stem.empty() ? "group" : stem;
  for (auto n = 2; std::ranges::count(groups_, name, &group::name) > 0; ++n)
    name = fmt::format("{}-{}", stem, n);
  if (wanted.upstream == nullptr) {
    const auto address = with_port(wanted.address, wanted.has_tls ? "443" : "80");
    return {
      name, wanted.by, toml_line("servers", toml_texts({address})) + wanted.lines, 0};
  }
  const auto& upstream = *wanted.upstream;
  verdicts.keep(upstream);
  auto lines = servers_line(upstream, verdicts);
  if (std::ranges::count(groups_, &upstream, &group::origin) > 0) {
    verdicts.differ(
      upstream, "its locations differ in deadlines or TLS, so it becomes several "
                "groups, and each counts load and failures for itself");
    if (has_substring(lines, "requests_max"))
      verdicts.refuse(
        *wanted.by,
        "max_conns would count twice; give all locations of this upstream the same timeouts and TLS");
  }
  if (upstream.own("server").size() > 1) {
    verdicts.differ(
      upstream,
      "after a failure, PUT, DELETE and requests above 64 KiB are not repeated");
    verdicts.differ(upstream, "if all servers are down, all are tried");
  }
  auto kept = std::uint64_t{0};
  for (const auto* x : upstream.own("keepalive")) {
    verdicts.keep(*x);
    kept = number_of(x->arguments[0]).value_or(0);
    if (kept == 0)
      verdicts.refuse(*x, "write a number above 0");
  }
  return {
    name, &upstream, lines + strategy_lines(upstream, verdicts) + wanted.lines, kept};
}

void group_list::write(routes_text& into) const {
  for (const auto& x : groups_)
    into.append(
      x.origin, fmt::format(
                  "\n[groups.{}] # {}\n{}kept_connections_max = {}\n", x.name,
                  x.origin->place(), x.lines, x.kept_connections_max));
}

} // namespace troupe::router::front::nginx
