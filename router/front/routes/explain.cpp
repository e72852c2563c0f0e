#include "router/front/routes/explain.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/routes/path.hpp"
#include "router/front/routes/route_walk.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

namespace fs = std::filesystem;

std::string printable_path(std::string_view path) {
  auto result = std::string{};
  append_encoded(path, result);
  return result;
}

bool is_of_type(const std::string& file, fs::file_type type) {
  auto failure = std::error_code{};
  return fs::status(file, failure).type() == type;
}

std::string shown_file(const std::string& file) {
  return printable_path(fs::path{file}.lexically_normal().string());
}

std::string name_of_route(const route& x) {
  using match = route::match;
  if (x.how == match::rest)
    return "no route of the site has this path";
  if (x.how == match::regex && x.location.starts_with(pcre_mark))
    return fmt::format(
      "pcre = '{}' at {}", x.location.substr(pcre_mark.size()), x.origin);
  const auto* key = x.how == match::prefix  ? "prefix"
                    : x.how == match::exact ? "exact"
                    : x.how == match::regex ? "regex"
                                            : "name";
  return fmt::format("{} = '{}' at {}", key, x.location, x.origin);
}

std::string_view reason_of_route(const route& x) {
  if (x.first)
    return ": it is tried first";
  if (x.how == route::match::regex)
    return ": the first expression that matches";
  if (x.how != route::match::prefix)
    return "";
  return x.before_regex ? ": the longest prefix, before expressions"
                        : ": the longest prefix, and no expression matches";
}

class explainer {
public:
  explainer(const front::rules& rules, const route_finder& finder, request_info info)
      : rules_{rules}, walk_{rules, finder, std::move(info)} {
    walk_.note_left_out(left_out_);
    walk_.note_readings(readings_);
  }

  std::vector<explained_step> run(bool is_for_viewer) {
    is_for_viewer_ = is_for_viewer;
    auto refusal = walk_.begin();
    if (walk_.info().has_valid_host())
      tell_site();
    while (tell_route(refusal)) {
      const auto next = tell_answer();
      if (!next)
        break;
      refusal = *next;
    }
    return std::move(steps_);
  }

private:
  void say(std::string step, std::string text) {
    if (const auto at = text.find(step == "field" ? ':' : '?');
        is_for_viewer_ && at != std::string::npos && step != "route" && step != "left_out"
        && step != "reading")
      text.replace(at + 1, std::string::npos, step == "field" ? " ***" : "***");
    steps_.push_back({std::move(step), std::move(text)});
  }

  void tell_site() {
    if (walk_.site() == route_finder::none)
      return say("site", "none has this host and port, and none is the default");
    const auto& site = rules_.sites[walk_.site()];
    const auto rest = std::ranges::find(rules_.routes, walk_.site(), &front::route::site);
    say(
      "site",
      fmt::format(
        "{}{} at {}", fmt::join(site.hosts, " "),
        site.is_default ? (site.hosts.empty() ? "the default" : ", the default") : "",
        rest->origin));
  }

  void tell_status(const route_refusal& x) {
    const auto& pages
      = walk_.route() != nullptr ? walk_.route()->error_pages : rules_.error_pages;
    say(
      "answer",
      x.location.empty() ? fmt::format(
        "{}{}", x.status, pages.contains(x.status) ? ", with its error page" : "")
                         : fmt::format("{} to {}", x.status, x.location));
  }

  /// Returns whether the request passes the checks of its route.
  bool tell_route(route_refusal refusal) {
    if (walk_.has_given_up()) {
      say("answer", "500: the expressions of PCRE2 need too many steps for this request");
      return false;
    }
    const auto has_readings = !readings_.empty();
    for (const auto& x : std::exchange(readings_, {}))
      say(
        "reading", fmt::format(
                     "{}: {}", printable_path(x.path),
                     x.found.route != route_finder::none
                       ? name_of_route(rules_.routes[x.found.route])
                       : "no route"));
    if (refusal.status == 400) {
      say(
        "answer",
        has_readings
          ? "400: the route for the path lacks a guard of another reading; let one route, such as a prefix, take all of them"
          : "400: the host or the path is not valid, or servers would read it in different ways");
      return false;
    }
    say("path", printable_path(walk_.info().bare));
    for (const auto x : std::exchange(left_out_, {}))
      say("left_out", name_of_route(rules_.routes[x]) + ": a condition does not hold");
    const auto* route = walk_.route();
    if (route != nullptr)
      say("route", name_of_route(*route).append(reason_of_route(*route)));
    if (!refusal)
      refusal = walk_.screen();
    if (refusal) {
      tell_status(refusal);
      return false;
    }
    if (route->limits.any())
      say("check", "429 if the client is above the limits");
    for (const auto& name : route->named_limits)
      if (const auto& limit = rules_.limits.at(name); !limit.is_short_form)
        say(
          "limit", fmt::format("{}: {} if the request is above it", name, limit.status));
    for (const auto& name : walk_.carried_limits())
      if (!has_element(route->named_limits, name))
        say("limit", name + ": applies too, for another reading of the path");
    if (walk_.body_bytes_max() < route->body_bytes_max())
      say(
        "check", "413 for a body above " + to_text(byte_size{walk_.body_bytes_max()})
                   + ", the limit of another reading of the path");
    if (!route->room.empty())
      say("room", route->room + ": 503 until it is the visitor's turn");
    if (walk_.needs_password())
      say("check", "401 without a password of " + route->passwords);
    return true;
  }

  /// Returns whether a file or a folder decides. Sets `next` if an index has another route.
  bool tell_files(std::optional<route_refusal>& next) {
    using kind = file_candidate::kind;
    const auto& route = *walk_.route();
    const auto needs_index = route.answer_count() > 0 && route.tries.empty();
    for (const auto& x : walk_.candidates()) {
      if (is_for_viewer_) {
        say("file", shown_file(x.file) + " is used if it exists; otherwise:");
        continue;
      }
      if (x.is != kind::folder && is_of_type(x.file, fs::file_type::regular)) {
        say("file", shown_file(x.file) + " is sent");
        return true;
      }
      if (x.is == kind::file || !is_of_type(x.file, fs::file_type::directory)) {
        say("missing", shown_file(x.file) + (x.is == kind::folder ? "/" : ""));
        continue;
      }
      if (walk_.refuses_folders()) {
        tell_status({405});
        return true;
      }
      const auto has_slash = x.path.ends_with('/') || x.file.ends_with('/');
      for (const auto& index : route.index)
        if (has_slash && is_of_type(x.file + "/" + index, fs::file_type::regular)) {
          next = x.path.ends_with('/') ? walk_.go_to_index(x.path + index) : std::nullopt;
          say("index", shown_file(x.file + "/" + index) + (next ? "" : " is sent"));
          return true;
        }
      if (needs_index)
        return false;
      tell_status(
        has_slash ? route_refusal{route.is_short_form ? 404U : 403U}
                  : walk_.with_slash(x.path));
      return true;
    }
    return false;
  }

  /// Returns nothing unless the request has gone on to another route.
  std::optional<route_refusal> tell_answer() {
    const auto& route = *walk_.route();
    if (auto next = std::optional<route_refusal>{}; route.has_files() && tell_files(next))
      return next;
    if (!route.go_to.empty()) {
      say("go_to", route.go_to.source());
      return walk_.go_to(route.go_to);
    }
    if (route.cache && (!route.group.empty() || route.cache->is_for_service))
      tell_cache(*route.cache);
    if (!route.group.empty())
      tell_server();
    else if (!route.service.empty())
      say(
        "service", fmt::format(
                     "{}, method {}", route.service,
                     route.method.empty() ? printable_path(walk_.rest()) : route.method));
    else if (!route.redirect.empty())
      tell_status(walk_.redirect());
    else if (route.text)
      say("answer", fmt::format("{}, with the text of the route", route.status));
    else
      tell_status({route.status != 0 ? route.status : 404});
    return std::nullopt;
  }

  void tell_cache(const cache_rule& x) {
    auto text = x.fresh_for.count() > 0 ? "for " + troupe::print_value(x.fresh_for)
                                        : std::string{"as long as the response says"};
    if (x.stale.count() > 0)
      text += ", stale " + troupe::print_value(x.stale);
    if (x.stale_if_error.count() > 0)
      text += ", stale_if_error " + troupe::print_value(x.stale_if_error);
    text += x.with_cookies ? "; GET and HEAD without Authorization"
                           : "; GET and HEAD without Authorization and cookies";
    say("cache", std::move(text));
    for (const auto& tag : x.tags)
      say("tag", tag.expand(walk_.info(), template_place::field));
  }

  void tell_server() {
    const auto target = walk_.target_for_server();
    if (!target)
      return tell_status({404});
    say("group", walk_.route()->group);
    say("server", fmt::format("{} {}", walk_.info().head->method, *target));
    for (const auto& x : walk_.fields_for_server())
      say("field", x.value.empty() ? x.name + " is removed" : x.name + ": " + x.value);
  }

  const front::rules& rules_;
  route_walk walk_;
  std::vector<std::size_t> left_out_;
  std::vector<route_walk::reading> readings_;
  std::vector<explained_step> steps_;
  bool is_for_viewer_ = false;
};

} // namespace

expected<std::vector<explained_step>>
explain_request(const front::rules& rules, const explained_request& x) {
  const auto wrong
    = [](const std::string& why) { return fail(ec::invalid_argument, why); };
  const auto mark = x.url.find("://");
  const auto scheme = lower_case(x.url.substr(0, mark));
  if (mark == std::string::npos || (scheme != "http" && scheme != "https"))
    return wrong("write a whole URL, such as http://shop.example/cart");
  const auto rest = x.url.substr(mark + 3, x.url.find('#') - mark - 3);
  const auto host = rest.substr(0, rest.find_first_of("/?"));
  const auto target = rest.substr(host.size());
  if (!is_text(x.field) || !is_token(x.method) || !is_host(host))
    return wrong("no client can send this host, method or field");
  if (const auto why = address_rules{}.add(x.client, true))
    return wrong(sentence_of(why));
  const auto text = fmt::format(
    "{} {}{} HTTP/1.1\r\nHost: {}\r\n{}{}\r\n", upper_case(x.method),
    target.starts_with('/') ? "" : "/", as_target(target), host, x.field,
    x.field.empty() ? "" : "\r\n");
  auto head = request_head{};
  if (const auto parsed = parse_request(text, {}, head);
      parsed.is != head_result::state::complete)
    return wrong("the request would get 400: " + std::string{parsed.reason});
  const auto is_encrypted = scheme == "https";
  auto entrance
    = front::entrance{static_cast<std::uint16_t>(is_encrypted ? 443 : 80), is_encrypted};
  if (const auto colon = host.rfind(':');
      colon != std::string::npos && !host.ends_with(']'))
    if (const auto why = troupe::read_value(host.substr(colon + 1), entrance.port))
      return wrong("the port: " + sentence_of(why));
  const auto finder = route_finder::make(rules);
  if (!finder)
    return finder.error();
  return explainer{
    rules,
    *finder,
    {.head = &head,
     .entrance = entrance,
     .is_encrypted = is_encrypted,
     .client = x.client,
     .trace = "TRACE"}}
    .run(x.is_for_viewer);
}

} // namespace troupe::router::front
