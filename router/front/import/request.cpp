#include "router/front/import/request.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/steps.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::router::front::nginx {

namespace {

constexpr auto variable_depth_max = std::size_t{100};
constexpr auto lookups_max = std::size_t{10'000};

constexpr auto plain_variables
  = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"host", "host"},
    {"server_port", "port"},
    {"request_method", "method"},
    {"request_uri", "target"},
    {"remote_addr", "client"},
    {"binary_remote_addr", "client"},
    {"upstream_cache_status", "cache_status"},
    {"proxy_protocol_addr", "client"},
    {"proxy_add_x_forwarded_for", "forwarded_for"},
    {"request_id", "request_id"},
    {"remote_user", "user"},
    {"content_type", "field.content-type"},
    {"content_length", "field.content-length"},
  });

bool only_informs(std::string_view name) {
  return name.starts_with("upstream_") || name.starts_with("time_")
         || is_among(
           name, "msec request_time remote_port server_addr hostname server_protocol pid "
                 "ssl_protocol ssl_cipher connection connection_requests nginx_version "
                 "request_length date_gmt date_local http2 proxy_port");
}

} // namespace

symbolic_request::symbolic_request(
  import_context& shared, server_info& site, const location_info& place, choices& ways)
    : context{shared}, server{site}, location{place}, choices_{ways} {
  using kind = location_info::kind;
  now_.path = location.how == kind::exact ? location.text : placeholder("path");
  now_.groups.is_lost
    = std::ranges::any_of(server.hosts, [](const auto& x) { return x.starts_with('~'); });
  if (location.how == kind::server)
    return;
  now_.is_past = true;
  for (const auto& x : server.block->children) {
    if (x->is_valid && is_among(x->name, "set if"))
      assign(*x);
    if (x->name == "rewrite" || (x->name == "if" && !x->own("rewrite").empty()))
      now_.groups = {.is_lost = true};
  }
  now_.is_past = false;
  // Without an expression of its own, a location has the groups of any earlier one.
  now_.groups = {location.regex, placeholder("path"), location.regex == nullptr};
  if (location.regex != nullptr)
    name_groups(*location.regex);
}

std::string symbolic_request::evaluate(const directive& by, std::string_view text) {
  return context.expand(by, text, [&](const std::string& name) {
    const auto number = number_of(name);
    return number ? group(by, *number) : variable(by, name);
  });
}

std::string symbolic_request::subject(const directive& by, std::string_view text) {
  // What decides about a field does more than inform.
  const auto was_in_field = std::exchange(is_in_field_, false);
  auto result = evaluate(by, text);
  is_in_field_ = was_in_field;
  const auto host = placeholder("host");
  if (
    !server.takes_no_host || server.first_name.empty()
    || result.find(host) == result.npos)
    return result;
  return replace_all(
    result, host,
    context.maps.add(
      by, "host", {.of = host, .otherwise = host, .exact = {{"", server.first_name}}}));
}

std::string symbolic_request::chosen(const directive& by, std::string pattern) {
  for (;;) {
    const auto start = constant_start(pattern);
    const auto first = first_placeholder(pattern);
    auto values = context.maps.values_of(first);
    // A URL with variables cannot be compared, so a second map gives its number.
    const auto numbers = values.empty() && start.empty()
                           ? context.maps.number_urls(by, first, values)
                           : "";
    const auto scheme_end = start.find("://");
    if (values.empty() || (scheme_end != start.npos && start.rfind('/') > scheme_end + 2))
      return pattern;
    const auto value = std::find_if(values.begin(), values.end() - 1, [&](const auto& x) {
      return numbers.empty() ? equals(by, first, {x})
                             : equals(by, numbers, {std::to_string(&x - values.data())});
    });
    pattern.replace(start.size(), first.size(), *value);
  }
}

std::string symbolic_request::without_groups(const directive& by, std::string pattern) {
  for (std::size_t i = 1; i <= 9; ++i)
    if (const auto own = placeholder(std::to_string(i));
        pattern.find(own) != pattern.npos)
      pattern = replace_all(
        pattern, own,
        context.maps.add(
          by, "part", {.of = placeholder("path"), .patterns = {{groups_from_, own}}}));
  return pattern;
}

std::string symbolic_request::limit_key(const directive& by, std::string_view text) {
  const auto path = now_.path;
  if (!now_.is_rewritten)
    now_.path = placeholder("path");
  auto result = without_groups(by, evaluate(by, text));
  now_.path = path;
  return result;
}

std::optional<std::string>
symbolic_request::field_value(const directive& by, std::string_view text) {
  is_in_field_ = true;
  missing_.clear();
  auto result = evaluate(by, text);
  is_in_field_ = false;
  if (!missing_.empty()) {
    context.verdicts.differ(
      by, "the field is left out, because there is no $" + missing_);
    return std::nullopt;
  }
  if (result.find_first_of("\r\n") != std::string::npos)
    context.verdicts.differ(by, "line breaks in the value become blanks");
  std::ranges::replace_if(
    result, [](char x) { return x == '\r' || x == '\n' || x == '\t'; }, ' ');
  return std::string{trimmed(result)};
}

std::string symbolic_request::variable(const directive& by, const std::string& name) {
  if (depth_ >= variable_depth_max || ++lookups_ > lookups_max) {
    context.verdicts.refuse(
      by, "its variables refer to each other too often; simplify them");
    return {};
  }
  context.spend(by, 1);
  const auto key = lower_case(name);
  const auto saved = now_;
  ++depth_;
  const auto lookups = path_lookups_;
  auto result = assigned(by, key);
  if (server.own_variables.contains(key))
    check_other_blocks(by, key, result.has_value(), path_lookups_ > lookups);
  now_ = saved;
  if (const auto* map = result ? nullptr : context.maps.find(context, key))
    result = mapped(by, *map);
  now_ = saved;
  // Names of arguments and cookies keep their letter case.
  const auto kind_size = key.find('_') + 1;
  if (!result)
    result = built_in(
      by, is_among(key.substr(0, kind_size), "arg_ cookie_")
            ? key.substr(0, kind_size) + name.substr(kind_size)
            : key);
  --depth_;
  return result ? *result : unknown(by, key);
}

/// A variable of nginx keeps its value from location to location, which routes cannot do.
void symbolic_request::check_other_blocks(
  const directive& by, const std::string& name, bool is_set, bool reads_path) {
  const auto& all = *server.block;
  const auto is_early = location.how == location_info::kind::server;
  if (!server.checked_reads.emplace(location.block, name, is_set, reads_path).second)
    return;
  const auto has_group = [&](const directive* x) {
    return names_group(*x, name) && (x->name != "if" || x->parent != &all)
           && may_precede(*x, *location.block);
  };
  const auto is_carried = !is_set && (is_early ? may_start_again(all) && is_passed_on(all, all, name) : is_passed_on(all, *location.block, name) || is_carried_by_rewrite(all, name) || (follows_other_location() && is_set_in_locations(all, name)));
  const auto sets = [&](const directive* x) { return sets_variable(*x, name); };
  if (
    is_carried
    || (!is_early && std::ranges::any_of(everywhere(all, "location rewrite if"), has_group)))
    context.verdicts.refuse(
      by, "$" + name + " may come from another location; set it here"
            + (is_carried ? "" : ", under a name that no group has"));
  else if (
    !is_set && reads_path && !is_early && std::ranges::any_of(all.own("if"), sets)
    && may_start_again(all))
    context.verdicts.refuse(
      by,
      "$" + name
        + " may still have the value for an earlier path; let its `if` test $request_uri");
}

void symbolic_request::check_server_step(
  const directive& by, const directive& step, const std::string& name) {
  if (server.reliable_steps.contains({&step, name}))
    return;
  if (may_be_skipped(*server.block, step))
    context.verdicts.refuse(
      by, "`break` or `rewrite` may skip the line that sets $" + name + " at "
            + step.place() + "; move that line before them");
  else if (is_carried_by_rewrite(*server.block, name))
    context.verdicts.refuse(
      by, "$" + name + " may come from another location; set it here");
  else
    server.reliable_steps.emplace(&step, name);
}

std::string symbolic_request::group(const directive& by, std::size_t number) {
  if (const auto* step = now_.groups.of_if) {
    auto saved = std::exchange(now_, step->before);
    static_cast<void>(holds(*this, *step->source)); // It sets the groups.
    saved.groups = now_.groups;
    now_ = std::move(saved);
  }
  const auto& groups = now_.groups;
  if (groups.is_lost || number > 9)
    context.verdicts.refuse(
      by, "routes have only nine groups of the expressions in their own block");
  if (
    groups.test == nullptr
    || number > std::min<std::size_t>(groups.test->compiled.group_count(), 9))
    return {};
  if (auto all = std::vector<std::string>{}; is_constant(groups.subject))
    return groups.test->compiled.capture(groups.subject, all) ? all.at(number) : "";
  auto own = placeholder(std::to_string(number));
  const auto& regex = groups.test->text;
  // A route has the groups of one expression for the path. Maps provide all others.
  if (
    groups.subject != placeholder("path")
    || (!groups_from_.empty() && groups_from_ != regex))
    return context.maps.add(
      by, "part", {.of = without_groups(by, groups.subject), .patterns = {{regex, own}}});
  groups_from_ = regex;
  return own;
}

std::optional<std::string>
symbolic_request::assigned(const directive& by, const std::string& name) {
  for (const auto* x = now_.last; x != nullptr; x = x->before.last) {
    const auto is_if = x->source != nullptr && x->source->name == "if";
    if (
      is_if ? !sets_variable(*x->source, name) && !names_group(*x->source, name)
            : x->name != name)
      continue;
    now_ = x->before;
    if (x->source == nullptr)
      return group(by, x->group);
    if (
      follows_other_location() && x->source->parent == server.block
      && is_set_in_locations(*server.block, name))
      return unknown(by, name);
    if (now_.is_past)
      check_server_step(by, *x->source, name);
    local_lookups_ += now_.is_past || location.block == server.block ? 0 : 1;
    if (!is_if) {
      context.verdicts.keep(*x->source);
      return evaluate(*x->source, x->source->arguments[1]);
    }
    if (const auto sets = x->source->own("set");
        sets.size() == 1 && sets_variable(*sets[0], name)
        && reads_variable(*sets[0], name) && is_extended_often(*x->source->parent, name))
      return extended(*sets[0], name);
    if (holds(*this, *x->source)) {
      for (const auto& y : x->source->children)
        if (y->is_valid && y->name == "set")
          assign(*y);
        else if (y->name == "rewrite")
          now_.groups = {.is_lost = true};
      return assigned(by, name);
    }
  }
  return std::nullopt;
}

/// The value after the `if` around `set`, as a map.
std::string symbolic_request::extended(const directive& set, const std::string& name) {
  context.verdicts.keep(set);
  const auto test = condition_of(*this, *set.parent);
  auto other = without_groups(set, variable(set, name));
  auto matched = without_groups(
    set, context.expand(set, set.arguments[1], [&](const std::string& x) {
      if (number_of(x) || names_group(*set.parent, lower_case(x)))
        context.verdicts.refuse(
          set, "so many `if` cannot add groups to a variable; use `map`");
      return lower_case(x) == name ? other : variable(set, x);
    }));
  if (!test.holds)
    std::swap(matched, other);
  const auto* regex = context.compile(*set.parent, test.regex);
  if (context.verdicts.is_closed(set))
    return {};
  return context.maps.add(
    set, name,
    {without_groups(set, test.subject),
     other,
     {{"", regex->compiled.matches("") ? matched : other}},
     {{test.regex, matched}}});
}

std::optional<std::string>
symbolic_request::built_in(const directive& by, const std::string& name) {
  const auto follows_rewrite
    = name.starts_with("arg_")
      || is_among(name, "uri document_uri args query_string is_args is_args_and_args");
  path_lookups_ += follows_rewrite ? 1 : 0;
  if (now_.is_past && follows_rewrite && changes_path(*server.block))
    context.verdicts.refuse(
      by,
      "a location needs its result, but a `rewrite` may have changed the path or query "
      "by then; use $request_uri, or move it into the location");

  if (
    name.ends_with("remote_addr")
    || is_among(name, "proxy_protocol_addr proxy_add_x_forwarded_for"))
    server.need_address(context.verdicts, by);
  if (
    name == "proxy_protocol_addr"
    && !has_substring(context.address_settings, "\"proxy_protocol\""))
    context.verdicts.refuse(
      by, "add set_real_ip_from and `real_ip_header proxy_protocol`");
  if (name == "ssl_early_data") // The load balancer accepts none.
    return "";
  for (const auto& [theirs, ours] : plain_variables)
    if (name == theirs)
      return placeholder(ours);
  if (name == "scheme" && server.has_http == server.has_https)
    return placeholder("scheme");
  if (name == "scheme")
    return server.has_https ? "https" : "http";
  if (name == "https")
    return may_have_tls(by) ? "on" : "";
  if (is_among(name, "uri document_uri"))
    return now_.path;
  if (is_among(name, "args query_string"))
    return query(by);
  if (name == "is_args")
    return equals(by, query(by), {""}) ? "" : "?";
  if (name == "is_args_and_args" && now_.own_query.empty())
    return now_.keeps_query ? std::string{marked_query} : "";
  if (name == "is_args_and_args")
    return "?" + query(by);
  if (name == "invalid_referer")
    return has_valid_referer(*this, by) ? "" : "1";
  if (name == "server_name")
    return server.first_name;
  if (name == "proxy_host")
    return proxy_host_;
  if (name.starts_with("http_"))
    return placeholder("field." + replace_all(name.substr(5), "_", "-"));
  if (name.starts_with("cookie_"))
    return placeholder("cookie." + name.substr(7));
  if (name.starts_with("arg_") && now_.own_query.empty())
    return now_.keeps_query ? placeholder("argument." + name.substr(4)) : "";
  return std::nullopt;
}

/// Whether nginx may have looked the map up for an earlier path, while the routes have not.
bool symbolic_request::may_be_kept(const directive& by, const map_source& map) const {
  const auto& readers = map.early_readers;
  const auto& all = *server.block;
  if (readers.empty())
    return false;
  // After an internal redirect, nginx may run `by` again, and then reuses the value from this run.
  // The routes cannot, because they have separate maps for the original and the rewritten path.
  if (now_.is_rewritten)
    return readers.size() > readers.count(&by) || may_start_again(*location.block);
  if (now_.is_past)
    return !everywhere(all, "try_files error_page").empty()
           || !context.http.own("error_page").empty();
  return is_read_before(map, true) && (changes_path(all) || may_start_again(all));
}

bool symbolic_request::is_read_before(const map_source& map, bool only_deferred) const {
  return std::ranges::any_of(
    everywhere(*server.block, "set if rewrite try_files"), [&](const directive* x) {
      return map.early_readers.contains(x) && (!only_deferred || is_deferred(*x))
             && may_precede(*x, *location.block);
    });
}

std::string symbolic_request::mapped(const directive& by, const map_source& map) {
  const auto& block = *map.block;
  if (auto* found = find_or_null(kept_maps_, &block))
    return *found;
  if (!now_
         .is_rewritten) // All locations share one table, so the request keeps its value.
    now_.path = placeholder("path");
  const auto lookups = path_lookups_;
  const auto local_lookups = local_lookups_;
  auto inputs = std::map<std::string, std::string>{
    {"", without_groups(block, subject(block, block.arguments[0]))}};
  for (const auto& name : map.variables)
    inputs[name] = without_groups(block, variable(block, name));
  if (context.verdicts.is_closed(block)) {
    context.verdicts.refuse(by, "it needs the map at " + block.place());
    return {};
  }
  if (
    (path_lookups_ > lookups && may_be_kept(by, map))
    || (local_lookups_ > local_lookups && is_read_before(map, false)))
    context.verdicts.refuse(
      by,
      "nginx may still have the value for an earlier path; add `volatile` to the map at "
        + block.place());
  auto result = context.maps.use(context, map, inputs);
  if (!map.early_readers.empty())
    kept_maps_[&block] = result;
  return result;
}

std::string symbolic_request::unknown(const directive& by, const std::string& name) {
  const auto is_set_here
    = !follows_other_location() && sets_variable(*location.block, name)
      && (location.how == location_info::kind::server
          || (!is_carried_by_rewrite(*server.block, name)
              && !is_passed_on(*server.block, *location.block, name)));
  const auto is_part_of_host
    = std::ranges::any_of(server.block->own("server_name"), [&](const auto* x) {
        return names_group(*x, name);
      });
  if (is_in_field_ && only_informs(name))
    missing_ = name;
  else if (is_part_of_host)
    context.verdicts.refuse(
      by,
      "routes have no parts of a host, such as $" + name + "; write a server for each");
  else if (!is_set_here && is_set_in_locations(*server.block, name))
    context.verdicts.refuse(
      by, "$" + name + " may come from another location; set it here");
  else if (sets_variable(*server.block, name))
    return {}; // It is not set on this way.
  else
    context.verdicts.refuse(
      by,
      "routes have no $" + name + "; use another variable, or a condition of a route");
  for (const auto* kind : {"geo", "split_clients"})
    for (const auto* x : context.http.own(kind))
      if (x->arguments.back() == "$" + name)
        context.verdicts.refuse_block(
          *x, "use `allow` and `deny`, or weights of servers");
  return {};
}

bool symbolic_request::fits(
  const std::string& subject, const expression& test,
  const std::vector<std::string>& values) {
  const auto is_path = subject == placeholder("path");
  if (is_constant(subject))
    return test.compiled.matches(subject);
  if (is_path && location.regex != nullptr && location.regex->text == test.text)
    return true;
  const auto start = subject == placeholder("target") ? "/"
                     : !is_path                       ? constant_start(subject)
                     : location.how == location_info::kind::prefix ? location.text
                                                                   : "/";
  return test.may_match(start)
         && (test.must_match(start) || choices_.decide(subject, test, values));
}

bool symbolic_request::matches(const std::string& subject, const expression& test) {
  const auto result = fits(subject, test);
  now_.groups = {result ? &test : nullptr, subject};
  if (result)
    name_groups(test);
  return result;
}

bool symbolic_request::equals(
  const directive& by, const std::string& subject, std::vector<std::string> values) {
  std::ranges::sort(values);
  const auto* test = context.compile(by, exactly(values));
  return test != nullptr && fits(subject, *test, values);
}

bool symbolic_request::has_held(const directive& x) {
  const auto saved = now_;
  now_ = std::ranges::find(assignments_, &x, &assignment::source)->before;
  const auto result = holds(*this, x);
  now_ = saved;
  return result;
}

void symbolic_request::assign(const directive& x) {
  for (const auto* set : x.name == "set" ? std::vector{&x} : x.own("set"))
    if (set->arguments[0] == "$limit_rate")
      context.verdicts.refuse(*set, "the speed cannot be limited; remove it");
    else if (set->arguments[0] == "$args" || !set->arguments[0].starts_with('$'))
      context.verdicts.refuse(
        *set, "only own variables can be set; `rewrite` can change the query");
  const auto name = x.name == "set" ? lower_case(x.arguments[0]) : "";
  now_.last = &assignments_.emplace_back(
    assignment{&x, name.substr(name.empty() ? 0 : 1), 0, now_});
  if (x.name == "set")
    return;
  if (const auto words = condition_words(x);
      words.size() == 3 && words[1].find('~') != std::string::npos)
    now_.groups = {.of_if = now_.last};
}

void symbolic_request::name_groups(const expression& x) {
  for (const auto& [name, number] : x.names)
    now_.last = &assignments_.emplace_back(assignment{nullptr, name, number, now_});
}

void symbolic_request::rewrite(
  const directive& by, std::string new_path, const std::string& new_query,
  bool keeps_query) {
  now_.is_rewritten = true;
  now_.path = std::move(new_path);
  if (!keeps_query || now_.own_query.empty())
    now_.own_query = new_query;
  else if (!new_query.empty())
    now_.own_query = new_query + "&" + now_.own_query;
  now_.keeps_query = now_.keeps_query && keeps_query;
  if (now_.path.size() + now_.own_query.size() > value_bytes_max) {
    context.verdicts.refuse(by, "its value is too long for a routes file");
    now_ = {};
  }
}

std::string symbolic_request::query(const directive& by) {
  auto sent = placeholder("query");
  if (!now_.keeps_query)
    return now_.own_query;
  if (now_.own_query.empty())
    return sent;
  return equals(by, sent, {""}) ? now_.own_query : now_.own_query + "&" + sent;
}

std::string symbolic_request::target(const directive& by) {
  const auto sent = placeholder("query");
  if (now_.own_query.empty())
    return now_.path + (now_.keeps_query ? "" : "?");
  if (now_.own_query.find(sent) == std::string::npos)
    return now_.path + "?" + now_.own_query + (now_.keeps_query ? "" : "?");
  const auto whole = query(by);
  return now_.path + (whole == sent ? std::string{marked_query} : "?" + whole);
}

std::string symbolic_request::path_after(const directive& by, const std::string& prefix) {
  if (now_.path.starts_with(prefix))
    return now_.path.substr(prefix.size());
  const auto saved = now_.groups;
  now_.groups
    = {context.compile(by, "(?s)^" + literally(prefix) + "(.*)"), placeholder("path")};
  auto result = group(by, 1);
  now_.groups = saved;
  return result;
}

bool symbolic_request::follows_other_location() const {
  return location.how == location_info::kind::named
         || !location.block->own("internal").empty();
}

bool symbolic_request::may_have_tls(const directive& by) {
  return server.has_https
         && (!server.has_http || !equals(by, placeholder("scheme"), {"http"}));
}

} // namespace troupe::router::front::nginx
