#include "router/front/routes/route_walk.hpp"

#include "router/front/routes/path.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

constexpr unsigned steps_max = 10;

/// The parameters of the last part of a path, with their semicolon.
std::string_view last_parameters(std::string_view path) {
  const auto begin = path.find(';', path.rfind('/'));
  return begin == std::string_view::npos ? std::string_view{} : path.substr(begin);
}

std::string encoded_target(const new_target& x) {
  auto result = std::string{x.path.starts_with('/') ? "" : "/"};
  append_encoded(x.path, result);
  return x.query ? result.append("?").append(*x.query) : result;
}

} // namespace

// -- from route to route

route_refusal route_walk::begin() {
  if (!facts_.has_valid_host())
    return {400};
  search_.site = finder_.site_of(facts_);
  route_
    = finder_.rest_of(search_.site); // Its fields and error pages apply to a wrong path.
  auto other = std::string{};
  if (!facts_.take_target(facts_.head->target, other))
    return {400};
  const auto found = finder_.find(rules_, search_, facts_);
  if (!other.empty() && route_for(other) != found.route)
    return {400};
  return enter(found);
}

/// The route that the request would have with another path.
std::size_t route_walk::route_for(std::string_view bare) const {
  auto other = facts_;
  other.bare = bare;
  return finder_.find(rules_, {search_.site, search_.is_first}, other).route;
}

route_refusal route_walk::go_to(const route_template& where, bool keeps_query) {
  if (where.source().starts_with('@'))
    return go_to_target(where.source());
  const auto target = where.expand_target(facts_, keeps_query);
  return goes_up(target.path) ? route_refusal{404} : go_to_target(encoded_target(target));
}

route_refusal route_walk::go_to_target(std::string_view target) {
  if (++step_count_ > steps_max)
    return {500};
  // A route that leads to itself may multiply the target. Encoding alone may triple it.
  if (target.size() > std::max(std::size_t{32} << 10, 3 * facts_.head->target.size()))
    return {414};
  search_.is_first = false;
  if (target.starts_with('@')) {
    const auto found = finder_.find_named(rules_, search_, target.substr(1), facts_);
    return found != route_finder::none ? enter({found}) : route_refusal{404};
  }
  auto other = std::string{}; // The server gets the normal form, which has one reading.
  if (!target.starts_with('/') || !facts_.take_target(target, other))
    return {404};
  facts_.is_rewritten = true;
  return enter(finder_.find(rules_, search_, facts_));
}

std::optional<route_refusal> route_walk::go_to_index(std::string_view path) {
  auto space = std::string{};
  const auto search = std::exchange(search_, {search_.site, false});
  const auto next = route_for(without_parameters(path, space));
  search_ = search;
  // Outside of sites, the folder's route sends the file unless that would avoid a check.
  if (next == route_ || next == route_finder::none
      || (!route()->site && rules_.routes[next].addresses.empty() && rules_.routes[next].passwords.empty()))
    return std::nullopt;
  return go_to_target(encoded_target({std::string{path}, facts_.query}));
}

route_refusal route_walk::enter(route_finder::finding found) {
  if (found.route == route_finder::none)
    return {404};
  route_ = found.route;
  finder_.capture(rules_, route_, facts_);
  if (route()->internal && search_.is_first)
    return {404};
  if (route()->https_only && !facts_.is_encrypted)
    return {308, "https://" + facts_.host() + std::string{facts_.head->target}};
  if (found.lacks_slash && facts_.head->body_bytes > route()->body_bytes_max())
    return {413};
  return found.lacks_slash ? with_slash(facts_.bare) : route_refusal{};
}

// -- checks

/// With the prefix /a, the paths /ab/c and /a/b/c can lead to the same file or target.
bool route_walk::hides_another_route() const {
  const auto& rule = *route();
  if (
    rule.how != front_route::match::prefix || rule.location.ends_with('/')
    || (rule.directory.empty() && !rule.new_prefix.ends_with('/')))
    return false;
  auto after = std::string_view{facts_.bare}.substr(rule.location.size());
  if (after.empty() || after.starts_with('/'))
    return false;
  if (after == "." || after.starts_with("./"))
    after.remove_prefix(std::min<std::size_t>(2, after.size()));
  return route_for(rule.location + "/" + std::string{after}) != route_;
}

route_refusal route_walk::screen() const {
  const auto& rule = *route();
  if (hides_another_route())
    return {404};
  // A service tells the limit in the form of its other errors.
  if (facts_.head->body_bytes > rule.body_bytes_max() && rule.service.empty())
    return {413};
  const auto has_second_way = rule.allow_suffices && !rule.passwords.empty();
  if (
    !has_second_way
    && rule.addresses.judge(facts_.client) == address_rules::verdict::denied)
    return {403};
  return {};
}

bool route_walk::needs_password() const {
  const auto& rule = *route();
  return !rule.passwords.empty()
         && (!rule.allow_suffices || rule.addresses.judge(facts_.client) != address_rules::verdict::allowed);
}

// -- files

std::string_view route_walk::rest() const {
  const auto& rule = *route();
  if (rule.how != front_route::match::prefix)
    return facts_.bare;
  // The path does not begin with the prefix if that part has parameters. Services have none.
  const auto keeps_parameters
    = facts_.path.starts_with(rule.location) && rule.service.empty();
  return std::string_view{keeps_parameters ? facts_.path : facts_.bare}.substr(
    rule.location.size());
}

/// Returns an empty text if the file would be outside of the folder.
std::string route_walk::file_of(std::string_view path) const {
  const auto& rule = *route();
  const auto has_prefix = rule.how == front_route::match::prefix;
  if (rule.root.empty() && has_prefix && path.starts_with(rule.location))
    path.remove_prefix(rule.location.size());
  if (goes_up(path) || path.find('\0') != std::string_view::npos)
    return {};
  return (rule.root.empty() ? rule.directory : rule.root) + "/" + std::string{path};
}

std::vector<file_candidate> route_walk::candidates() const {
  const auto& rule = *route();
  auto result = std::vector<file_candidate>{};
  const auto add = [&](std::string path, file_candidate::kind is) {
    // Routes are found without parameters, but the name of a file can have a semicolon.
    if (
      path.find(';') != std::string::npos && rule.how != front_route::match::name
      && route_for(path) != route_)
      return;
    if (auto file = file_of(path); !file.empty())
      result.push_back({std::move(file), std::move(path), is});
  };
  if (rule.tries.empty()) {
    const auto has_prefix = rule.how == front_route::match::prefix;
    add(
      (has_prefix ? rule.location : "") + std::string{rest()}, file_candidate::kind::any);
  }
  for (const auto& x : rule.tries) {
    auto path = x.expand_target(facts_).path;
    if (!x.source().ends_with('/')) {
      add(std::move(path), file_candidate::kind::file);
      continue;
    }
    // The path of the request decides whether the client needs a redirect to the folder.
    if (path == facts_.path + "/")
      path.pop_back();
    add(std::move(path), file_candidate::kind::folder);
  }
  return result;
}

std::string route_walk::with_query(std::string path) const {
  return facts_.query ? std::move(path.append("?").append(*facts_.query))
                      : std::move(path);
}

route_refusal route_walk::with_slash(std::string_view path) const {
  auto location = std::string{};
  append_encoded(path, location);
  return {301, with_query(location + "/")};
}

// -- servers

std::optional<std::string> route_walk::target_for_server() const {
  const auto& rule = *route();
  if (!rule.new_path.empty()) {
    auto target = rule.new_path.expand_target(facts_);
    if (goes_up(target.path))
      return std::nullopt;
    if (target.path.find(';') == std::string::npos)
      target.path += last_parameters(facts_.path);
    return encoded_target(target);
  }
  if (rule.new_prefix.empty() && !facts_.is_rewritten)
    return std::string{facts_.head->target};
  const auto path = rule.new_prefix.empty() ? std::string_view{facts_.path} : rest();
  if (goes_up(path))
    return std::nullopt;
  auto result = rule.new_prefix;
  append_encoded(path, result);
  return with_query(std::move(result));
}

std::vector<field_rule> route_walk::fields_for_server() const {
  auto result = std::vector<field_rule>{};
  result.reserve(route()->request_fields.size());
  for (const auto& x : route()->request_fields)
    result.push_back({x.name, x.value.expand(facts_, template_place::field)});
  return result;
}

} // namespace troupe::router
