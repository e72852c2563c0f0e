#include "router/front/routes/route_walk.hpp"

#include "actors/base/containers.hpp"
#include "router/front/routes/path.hpp"
#include "router/front/routes/route.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <tuple>

namespace troupe::router::front {

/// Whether an error page can take the path of the request to another route.
[[nodiscard]] bool passes_errors_on(const route& x);

/// What stands between a request and its answer, for one reading of its path.
///
/// The front cannot know how a server reads a path. So a route may answer only if its guards
/// cover those of all other readings.
class route_guards {
public:
  /// How far a request gets.
  enum class reach : std::uint8_t { refusal, text, files, servers };

  /// Adds the next route on the way. `is_refused`: its checks refuse this request.
  /// Returns whether the request may follow its `go_to`.
  [[nodiscard]] bool add(const front::route& route, bool is_refused, bool needs_password);

  /// From now on, it is no guard that the way ends with `x`.
  void tolerate(reach x);

  /// From now on, this limit is no guard, because the request meets it at any route.
  void waive_limit(const std::string& name);

  [[nodiscard]] bool cover(const route_guards& other) const;

  friend bool operator==(const route_guards&, const route_guards&) = default;

private:
  // Files and error pages decide later where the request goes. So each fact has two bounds.
  reach least_ = reach::refusal;
  reach most_ = reach::refusal;
  std::set<std::string> sure_checks_;
  std::set<std::string> possible_checks_;
};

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

bool passes_path_on(const error_page& x) {
  return x.go_to.source().find_first_of("@{") != std::string::npos;
}

/// The checks whose result is not known yet. Equal texts stand for the same check.
std::set<std::string> open_checks_of(const route& x, bool needs_password) {
  auto result = std::set<std::string>{};
  if (needs_password)
    result.insert("passwords " + x.passwords);
  for (const auto& name : x.named_limits)
    result.insert("limit " + name);
  if (!x.room.empty())
    result.insert("room " + x.room);
  return result;
}

} // namespace

bool passes_errors_on(const route& x) {
  return std::ranges::any_of(
    x.error_pages, [](const auto& page) { return passes_path_on(page.second); });
}

bool route_guards::add(const front::route& route, bool is_refused, bool needs_password) {
  least_ = is_refused ? reach::refusal : reach_of(route);
  if (!is_refused) {
    auto checks = open_checks_of(route, needs_password);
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

namespace {

constexpr unsigned steps_max = 10;

/// The parameters with their semicolon, if only the last part of the path has some. A session
/// stands there.
std::string_view last_parameters(std::string_view path) {
  const auto rest = path.substr(std::min(path.find(';'), path.size()));
  return rest.find_first_of("/\\") == std::string_view::npos ? rest : std::string_view{};
}

bool has_only_session(std::string_view path) {
  return !last_parameters(path).empty() && !path.contains('\\');
}

bool may_have_readings(std::string_view path) {
  return path.find(';') != std::string_view::npos
         || path.find('\\') != std::string_view::npos;
}

bool changes_path(const route& x) {
  return !x.new_prefix.empty() || !x.new_path.empty() || !x.go_to.empty()
         || passes_errors_on(x);
}

bool looks_for_folders(const route& x) {
  return x.has_files()
         && (x.tries.empty() || std::ranges::any_of(x.tries, [](const route_template& y) {
               return y.source().ends_with('/');
             }));
}

/// Whether a server may get the request's path if this route has no file for it.
bool may_forward_path(const route& x) {
  const auto has_page_for = [&x](unsigned status) {
    const auto* page = find_or_null(x.error_pages, status);
    return page != nullptr && passes_path_on(*page);
  };
  return reach_of(x) == reach::servers || x.go_to.source().starts_with('@')
         || has_page_for(404) || has_page_for(405);
}

bool names_semicolon(const route& x) {
  return x.location.find(';') != std::string::npos
         || (x.when_path && x.when_path->expression().find(';') != std::string::npos);
}

std::string encoded_target(const new_target& x) {
  auto result = std::string{x.path.starts_with('/') ? "" : "/"};
  append_encoded(x.path, result);
  return x.query ? result.append("?").append(*x.query) : result;
}

} // namespace

// -- from route to route

route_refusal route_walk::begin() {
  if (!info_.has_valid_host())
    return {400};
  sent_body_bytes_ = info_.head->body_bytes;
  search_.site = finder_.site_of(info_, search_.budget);
  route_
    = finder_.rest_of(search_.site); // Its fields and error pages apply to a wrong path.
  info_.reads_underscores = route() != nullptr && route()->like_nginx
                            && route()->field_names != field_name_rule::plain;
  return info_.take_target(info_.head->target) ? find_and_enter({}) : route_refusal{400};
}

/// Finds a route by its name with the `@`, or by the path if `name` is empty.
route_finder::finding
route_walk::find(const request_info& x, std::string_view name) const {
  if (name.empty())
    return finder_.find(rules_, search_, x);
  return {finder_.find_named(rules_, search_, name.substr(1), x)};
}

/// The route that the request would have with another path.
route_finder::finding
route_walk::find_for(std::string_view path, std::string_view name) const {
  auto other = info_;
  other.path = other.bare = path;
  auto* left_out = std::exchange(search_.left_out, nullptr);
  const auto result = find(other, name);
  search_.left_out = left_out;
  return result;
}

route_refusal route_walk::find_and_enter(std::string_view name) {
  if (may_have_readings(info_.path) && !has_one_reading_ && !choose_reading(name))
    return {has_given_up() ? 500U : 400U};
  return enter(find(info_, name));
}

route_refusal route_walk::go_to(const route_template& where) {
  return go_by(where, route());
}

route_refusal route_walk::go_to_page(const route_template& where, unsigned status) {
  // nginx discards a body that it has refused, but not one that a server has refused.
  if (status == 413 && route() != nullptr && sent_body_bytes_ > body_bytes_max())
    sent_body_bytes_ = 0;
  return go_by(where, nullptr);
}

route_refusal route_walk::go_to_target(std::string_view target) {
  return move_to(target, nullptr);
}

/// `from` is the route whose `go_to` leads there, or null.
route_refusal route_walk::go_by(const route_template& where, const front::route* from) {
  if (where.source().starts_with('@'))
    return move_to(where.source(), from);
  const auto target = where.expand_target(
    info_, from != nullptr, from == nullptr || from->normalize_go_to);
  return goes_up(target.path) ? route_refusal{404}
                              : move_to(encoded_target(target), from);
}

route_refusal route_walk::move_to(std::string_view target, const front::route* from) {
  if (++step_count_ > steps_max)
    return {500};
  // A route that leads to itself may multiply the target. Encoding alone may triple it.
  if (target.size() > std::max(std::size_t{32} << 10, 3 * info_.head->target.size()))
    return {414};
  search_.is_first = false;
  search_.is_again = from == nullptr || !from->skip_first;
  if (target.starts_with('@'))
    return find_and_enter(target);
  if (!target.starts_with('/') || !info_.take_target(target))
    return {404};
  if (from != nullptr && !from->normalize_go_to)
    info_.path = info_.bare = percent_decoded(target.substr(0, target.find('?')));
  info_.is_rewritten = true;
  return find_and_enter({});
}

void route_walk::begin_internal_redirect() {
  search_.is_first = false;
  search_.is_again = true;
}

std::optional<route_refusal> route_walk::go_to_index(std::string_view path) {
  begin_internal_redirect();
  const auto next = find_for(path).route;
  // In the short form, the folder's route sends the file unless that would avoid a check.
  const auto stays = next == route_ || next == route_finder::none
      || (route()->is_short_form && rules_.routes[next].addresses.empty() && rules_.routes[next].passwords.empty());
  // nginx applies `try` to the path of the index file, too.
  const auto tries_again = route()->like_nginx && !route()->tries.empty();
  if (stays && !tries_again && !may_have_readings(path) && !has_given_up())
    return std::nullopt;
  return go_to_target(encoded_target({std::string{path}, info_.query}));
}

route_refusal route_walk::enter(route_finder::finding found) {
  if (found.route == route_finder::none || has_given_up())
    return {has_given_up() ? 500U : 404U};
  route_ = found.route;
  finder_.capture(rules_, route_, info_, search_.budget);
  if (!route()->mapped_templates.empty()) {
    // It is too late to refuse when a field needs its value. The copy keeps the trial's values.
    const auto trial = info_;
    for (const auto& x : route()->mapped_templates)
      std::ignore = x.expand(trial, template_place::plain, search_.budget);
  }
  if (has_given_up())
    return {500};
  if (route()->internal && search_.is_first)
    return {404};
  if (route()->https_only && !info_.is_encrypted)
    return {308, "https://" + info_.host() + std::string{info_.head->target}};
  if (found.lacks_slash && info_.head->body_bytes > route()->body_bytes_max())
    return {413};
  return found.lacks_slash ? with_slash(info_.bare) : route_refusal{};
}

// -- paths that servers read in different ways

/// The preferred one comes first. Empty if the path must be refused.
std::vector<route_walk::reading> route_walk::readings(std::string_view name) const {
  const auto written = find_for(info_.path, name);
  const auto* rule
    = written.route != route_finder::none ? &rules_.routes[written.route] : nullptr;
  const auto sent = info_.is_rewritten ? encoded_target({info_.path, {}})
                                       : std::string{info_.head->path()};
  auto result = std::vector<reading>{};
  for (const auto& x :
       readings_of(sent, info_.path, rule != nullptr && changes_path(*rule)))
    result.push_back({x, x == info_.path ? written : find_for(x, name)});
  if (result.empty())
    return result;
  auto space = std::string{};
  if (rule != nullptr && (rule->like_nginx || names_semicolon(*rule)))
    std::iter_swap(result.begin(), std::ranges::find(result, info_.path, &reading::path));
  else if (
    normal_path(sent, space).is_ambiguous
    && find_for(without_parameters(info_.path, space), name) != result.front().found)
    result.clear();
  for (std::size_t i = 0, count = result.size(); i < count; ++i) {
    const auto has_same_route = rule != nullptr && result[i].found == written;
    if (result[i].path == info_.path || (has_same_route && !may_forward_path(*rule)))
      continue;
    // For a path with a session id, only an index file with an exact route counts. Otherwise a
    // guard for `\.php$` would refuse /shop/;jsessionid=1 even if /shop/index.php does not exist.
    const auto needs_exact = has_same_route && has_only_session(info_.path);
    for (auto& x : index_files_of(result[i]))
      if (!needs_exact || rules_.routes[x.found.route].how == front::route::match::exact)
        result.push_back(std::move(x));
  }
  return result;
}

/// A server that reads the path as a folder may send an index file, which can have its own guards.
std::vector<route_walk::reading> route_walk::index_files_of(const reading& x) const {
  auto result = std::vector<reading>{};
  if (
    !x.path.ends_with('/') || x.found.route == route_finder::none
    || !looks_for_folders(rules_.routes[x.found.route]))
    return result;
  auto trial = *this;
  trial.begin_internal_redirect();
  for (const auto& name : rules_.routes[x.found.route].index)
    if (const auto found = trial.find_for(x.path + name);
        found.route != route_finder::none && found != x.found)
      result.push_back({x.path + name, found, true});
  search_.budget = trial.search_.budget;
  return result;
}

route_guards route_walk::guards_of(const reading& x, limits_of_readings& limits) const {
  auto trial = *this;
  trial.has_one_reading_ = true;
  trial.search_.left_out = nullptr;
  trial.info_.path = trial.info_.bare = x.path;
  if (x.is_index)
    trial.begin_internal_redirect();
  auto result = route_guards{};
  auto is_refused = false;
  if (x.found.route != route_finder::none)
    for (auto refusal = trial.enter({x.found.route}); !trial.has_given_up();
         refusal = trial.go_to(trial.route()->go_to)) {
      is_refused = refusal || trial.screen();
      for (const auto& name : trial.route()->named_limits) {
        limits.names.insert(name);
        limits.keys_differ
          = limits.keys_differ
            || trial.key_of(name, trial.info_.path) != key_of(name, info_.path);
      }
      // A route that only passes the request on does not limit a chunked body, so skip its limit.
      if (const auto bytes = trial.route()->body_max.bytes;
          bytes > 0 && !is_refused && reach_of(*trial.route()) == reach::servers)
        limits.body_bytes_max = std::min(limits.body_bytes_max, bytes);
      if (!result.add(*trial.route(), is_refused, trial.needs_password()))
        break;
    }
  if (!has_given_up())
    search_.budget = trial.search_.budget;
  if (!has_only_session(info_.path))
    return result;
  // A session must not keep /cart;jsessionid=1 from the route for exactly /cart.
  result.tolerate(route_guards::reach::files);
  if (x.path == info_.path && !is_refused && x.found.route == finder_.rest_of(site()))
    result.tolerate(route_guards::reach::refusal);
  return result;
}

/// Empty if the key of the limit cannot depend on the path.
std::string route_walk::key_of(const std::string& limit, const std::string& path) const {
  const auto& rule = rules_.limits.at(limit);
  if (!rule.composed_key)
    return rule.key && rule.key->which == request_key::part::url ? path : "";
  auto trial = info_;
  trial.path = path;
  return rule.composed_key->text.expand(trial, template_place::plain, search_.budget);
}

/// Keys of limits read the path as it is written, and an empty key may exempt a request.
bool route_walk::avoids_limit_of(const reading& x) const {
  if (x.found.route == route_finder::none)
    return false;
  return std::ranges::any_of(
    rules_.routes[x.found.route].named_limits, [&](const std::string& name) {
      return key_of(name, info_.path).empty() && !key_of(name, x.path).empty();
    });
}

/// Sets `bare` to a reading whose route has the guards of all others. Fails if there is none.
bool route_walk::choose_reading(std::string_view name) {
  const auto all = readings(name);
  if (all.empty() || std::ranges::any_of(all, [this](const reading& x) {
        return avoids_limit_of(x);
      }))
    return false;
  info_.bare = all.front().path;
  if (std::ranges::count(all, all.front().found, &reading::found) == std::ssize(all))
    return true;
  if (noted_readings_ != nullptr)
    noted_readings_->insert(noted_readings_->end(), all.begin(), all.end());
  auto guards = std::vector<route_guards>{};
  auto limits = limits_of_readings{};
  guards.reserve(all.size());
  for (const auto& x : all)
    guards.push_back(guards_of(x, limits));
  carried_body_bytes_max_ = std::min(carried_body_bytes_max_, limits.body_bytes_max);
  if (choose_covering(all, guards))
    return true;
  auto carried = carried_limits_;
  for (const auto& limit : limits.names) {
    for (auto& x : guards)
      x.waive_limit(limit);
    if (!has_element(carried, limit))
      carried.push_back(limit);
  }
  if (
    limits.keys_differ || carried.size() > carried_limits_max
    || !choose_covering(all, guards))
    return false;
  carried_limits_ = std::move(carried);
  return true;
}

bool route_walk::choose_covering(
  const std::vector<reading>& all, const std::vector<route_guards>& guards) {
  info_.bare = all.front().path;
  const auto covers_all = [&](std::size_t own) {
    for (std::size_t i = 0; i < all.size(); ++i)
      if (all[i].found != all[own].found && !guards[own].cover(guards[i]))
        return false;
    return true;
  };
  if (covers_all(0))
    return true;
  info_.bare = info_.path;
  // A guard must not move a request to other servers.
  const auto servers_of = [&](std::size_t i) {
    const auto route = all[i].found.route;
    return route != route_finder::none
             ? rules_.routes[route].group + rules_.routes[route].service
             : "";
  };
  return all[1].path == info_.path && covers_all(1)
         && (servers_of(1).empty() || servers_of(1) == servers_of(0));
}

// -- checks

/// With the prefix /a, the paths /ab/c and /a/b/c can lead to the same file or target.
bool route_walk::hides_another_route() const {
  const auto& rule = *route();
  if (
    rule.how != front::route::match::prefix || rule.location.ends_with('/')
    || (rule.directory.empty() && !rule.new_prefix.ends_with('/')))
    return false;
  const auto hides = [&](std::string_view path) {
    auto after = path.starts_with(rule.location) ? path.substr(rule.location.size()) : "";
    if (after.empty() || after.starts_with('/'))
      return false;
    if (after == "." || after.starts_with("./"))
      after.remove_prefix(std::min<std::size_t>(2, after.size()));
    return find_for(rule.location + "/" + std::string{after}).route != route_;
  };
  if (!may_have_readings(info_.path))
    return hides(info_.path);
  return hides(info_.bare)
         || std::ranges::any_of(readings_of({}, info_.path, true), hides);
}

route_refusal route_walk::screen() const {
  const auto& rule = *route();
  if (hides_another_route() || has_given_up())
    return {has_given_up() ? 500U : 404U};
  // A service tells the limit in the form of its other errors.
  const auto body_bytes
    = std::max(info_.head->body_bytes, rule.like_nginx ? sent_body_bytes_ : 0);
  if (body_bytes > body_bytes_max() && rule.service.empty())
    return {413};
  const auto has_second_way = rule.allow_suffices && !rule.passwords.empty();
  if (
    !has_second_way
    && rule.addresses.judge(info_.client) == address_rules::verdict::denied)
    return {403};
  return {};
}

std::uint64_t route_walk::body_bytes_max() const {
  return std::min(route()->body_bytes_max(), carried_body_bytes_max_);
}

bool route_walk::needs_password() const {
  const auto& rule = *route();
  return !rule.passwords.empty()
         && (!rule.allow_suffices || rule.addresses.judge(info_.client) != address_rules::verdict::allowed);
}

route_refusal route_walk::redirect() const {
  const auto url = route()->redirect.expand(info_, template_place::url);
  if (url.empty() && !route()->like_nginx && !route()->redirect.map_names().empty())
    return {404}; // The map has no entry for the request.
  return {
    route()->redirect_status, route()->decode_redirect ? decoded_redirect(url) : url};
}

// -- files

bool route_walk::refuses_folders() const {
  const auto method = info_.head->method;
  return route()->like_nginx && method != "GET" && method != "HEAD" && method != "POST";
}

std::string_view route_walk::rest() const {
  const auto& rule = *route();
  if (rule.how != front::route::match::prefix)
    return info_.bare;
  // The path does not begin with the prefix if that part has parameters. Services have none.
  const auto keeps_parameters
    = info_.path.starts_with(rule.location) && rule.service.empty();
  return std::string_view{keeps_parameters ? info_.path : info_.bare}.substr(
    rule.location.size());
}

/// Returns an empty text if the file would be outside of the folder.
std::string route_walk::file_of(std::string_view path) const {
  const auto& rule = *route();
  const auto has_prefix = rule.how == front::route::match::prefix;
  if (rule.root.empty() && has_prefix && path.starts_with(rule.location))
    path.remove_prefix(rule.location.size());
  if (goes_up(path) || path.find('\0') != std::string_view::npos)
    return {};
  if (path.empty() && rule.like_nginx && !rule.location.ends_with('/'))
    path = "."; // Without a last slash, the client gets a redirect to the folder.
  return (rule.root.empty() ? rule.directory : rule.root) + "/" + std::string{path};
}

std::vector<file_candidate> route_walk::candidates() const {
  const auto& rule = *route();
  auto result = std::vector<file_candidate>{};
  const auto add = [&](std::string path, file_candidate::kind is) {
    // The route was found without parameters, but the name of a file can have a semicolon.
    if (
      info_.bare != info_.path && path.find(';') != std::string::npos
      && rule.how != front::route::match::name && find_for(path).route != route_)
      return;
    if (auto file = file_of(path); !file.empty())
      result.push_back({std::move(file), std::move(path), is});
  };
  if (rule.tries.empty()) {
    const auto has_prefix = rule.how == front::route::match::prefix;
    add(
      (has_prefix ? rule.location : "") + std::string{rest()}, file_candidate::kind::any);
  }
  for (const auto& x : rule.tries) {
    auto path = x.expand_target(info_).path;
    if (!x.source().ends_with('/')) {
      add(std::move(path), file_candidate::kind::file);
      continue;
    }
    // The path of the request decides whether the client needs a redirect to the folder.
    if (path == info_.path + "/")
      path.pop_back();
    add(std::move(path), file_candidate::kind::folder);
  }
  return result;
}

std::string route_walk::with_query(std::string path) const {
  return info_.query ? std::move(path.append("?").append(*info_.query)) : std::move(path);
}

route_refusal route_walk::with_slash(std::string_view path) const {
  auto location = std::string{};
  append_encoded(path, location);
  return {301, info_.query == "" ? location + "/" : with_query(location + "/")};
}

// -- servers

std::optional<std::string> route_walk::target_for_server() const {
  const auto& rule = *route();
  if (rule.raw_path) {
    const auto target = rule.new_path.expand(info_, template_place::url);
    const auto path = target.substr(0, target.find('?'));
    auto space = std::string{};
    const auto form = path.starts_with('/') ? normal_path(path, space) : path_form{};
    if (form.text.empty() || form.went_up)
      return std::nullopt;
    return is_target(target) ? target : as_target(target);
  }
  if (!rule.new_path.empty()) {
    auto target = rule.new_path.expand_target(info_);
    if (goes_up(target.path))
      return std::nullopt;
    if (info_.bare != info_.path && target.path.find(';') == std::string::npos)
      target.path += last_parameters(info_.path);
    return encoded_target(target);
  }
  if (rule.new_prefix.empty() && !info_.is_rewritten)
    return std::string{info_.head->target};
  const auto path = rule.new_prefix.empty() ? std::string_view{info_.path} : rest();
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
    result.push_back({x.name, x.value.expand(info_, template_place::field)});
  return result;
}

} // namespace troupe::router::front
