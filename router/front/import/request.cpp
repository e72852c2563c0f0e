#include "router/front/import/request.hpp"

#include "actors/base/letter_case.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::nginx {

namespace {

constexpr auto variable_depth_max = std::size_t{100};
constexpr auto lookups_max = std::size_t{10'000};
constexpr auto bytes_of_step = std::size_t{8}; // For import_context::spend.
constexpr auto value_bytes_max = std::size_t{48} << 10;

constexpr auto plain_variables
  = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"host", "host"},
    {"server_port", "port"},
    {"request_method", "method"},
    {"request_uri", "target"},
    {"remote_addr", "client"},
    {"proxy_protocol_addr", "client"},
    {"proxy_add_x_forwarded_for", "forwarded_for"},
    {"request_id", "trace"},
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

bool sets_variable(const directive& x, const std::string& name) {
  if (x.is_valid && x.name == "set")
    return router::lower_case(x.arguments[0]) == "$" + name;
  return std::ranges::any_of(
    x.children, [&](const auto& y) { return sets_variable(*y, name); });
}

bool names_group(const directive& x, const std::string& name) {
  return std::ranges::any_of(x.arguments, [&](const std::string& y) {
    return router::lower_case(y).find("<" + name + ">") != std::string::npos;
  });
}

bool uses_first_group(const directive& block) {
  return std::ranges::any_of(block.children, [](const auto& x) {
    return std::ranges::any_of(
      x->arguments, [](const auto& y) { return y.find("$1") != std::string::npos; });
  });
}

bool is_set_in_locations(const directive& server, const std::string& name) {
  return std::ranges::any_of(
    server.own("location"), [&](const auto* x) { return sets_variable(*x, name); });
}

/// Whether `x` is or has a `rewrite` after which the request goes on with another path.
bool changes_path(const directive& x) {
  if (x.is_valid && x.name == "rewrite")
    return !is_url(x.arguments[1])
           && (x.arguments.size() == 2 || is_among(x.arguments[2], "last break"));
  return std::ranges::any_of(x.children, [](const auto& y) { return changes_path(*y); });
}

/// Whether `x` is or has a `rewrite` after which nginx chooses a location again.
bool changes_location(const directive& x) {
  if (x.name == "rewrite")
    return changes_path(x) && x.arguments.back() != "break";
  return std::ranges::any_of(
    x.children, [](const auto& y) { return changes_location(*y); });
}

/// Whether a `rewrite` can take the value that a location has set to another one. The steps of
/// the server do not run again then.
bool is_carried_by_rewrite(const directive& server, const std::string& name) {
  const auto all = server.own("location");
  const auto named_one_leaves = std::ranges::any_of(all, [](const auto* x) {
    return x->arguments[0].starts_with('@') && changes_location(*x);
  });
  return std::ranges::any_of(all, [&](const auto* x) {
    return sets_variable(*x, name) && (named_one_leaves || changes_location(*x));
  });
}

/// Whether another location than `here` sets the variable, and may pass the request on.
bool is_passed_on(
  const directive& block, const directive& here, const std::string& name) {
  return std::ranges::any_of(block.own("location"), [&](const auto* x) {
    return (x != &here && sets_variable(*x, name)
            && (!x->own("try_files").empty() || !x->inherited("error_page").empty()))
           || is_passed_on(*x, here, name);
  });
}

/// Whether `break`, or `rewrite` with a flag, can end the steps of the server before `step`.
bool may_be_skipped(const directive& server, const directive& step) {
  auto steps = std::vector<const directive*>{};
  for (const auto& x : server.children) {
    steps.push_back(x.get());
    if (x->name == "if")
      for (const auto& y : x->children)
        steps.push_back(y.get());
  }
  return std::any_of(steps.begin(), std::ranges::find(steps, &step), [](const auto* x) {
    return x->name == "break"
           || (x->name == "rewrite" && x->arguments.size() == 3 && changes_path(*x));
  });
}

/// Entries of a map that lead to the same value.
struct map_row {
  std::string regex;
  bool any_case;
  std::string value;
};

/// In the order in which nginx tries them: texts, the longest `*.a`, the longest `a.*`, and
/// expressions.
std::vector<map_row> rows_of_map(const directive& map) {
  const auto has_hosts = !map.own("hostnames").empty();
  auto texts = std::map<std::string, std::vector<std::string>>{};
  auto wildcards = std::map<std::pair<bool, std::size_t>, std::vector<map_row>>{};
  auto expressions = std::vector<map_row>{};
  for (const auto& x : map.children) {
    if (!x->is_valid || x->arguments.size() != 1 || x->name == "default")
      continue;
    const auto key = x->name.substr(x->name.starts_with('\\') ? 1 : 0);
    const auto& value = x->arguments[0];
    const auto rank = std::pair{key.ends_with('*'), std::string::npos - key.size()};
    if (const auto any_case = key.starts_with("~*"); x->name.starts_with('~'))
      expressions.push_back({key.substr(any_case ? 2 : 1), any_case, value});
    else if (has_hosts && key.starts_with("*."))
      wildcards[rank].push_back({literally(key.substr(1)) + "$", true, value});
    else if (has_hosts && key.starts_with('.'))
      wildcards[{false, rank.second - 1}].push_back(
        {"(?:^|\\.)" + literally(key.substr(1)) + "$", true, value});
    else if (has_hosts && key.ends_with(".*"))
      wildcards[rank].push_back(
        {"^" + literally(key.substr(0, key.size() - 1)), true, value});
    else
      texts[value].push_back(key);
  }
  auto result = std::vector<map_row>{};
  for (const auto& [value, keys] : texts)
    result.push_back({"^" + any_literally(keys) + "$", true, value});
  for (const auto& x : wildcards)
    result.insert(result.end(), x.second.begin(), x.second.end());
  result.insert(result.end(), expressions.begin(), expressions.end());
  return result;
}

/// What an entry of `valid_referers` accepts. Source: ngx_http_referer_module.c.
std::string referer_expression(const std::string& word) {
  if (word == "none")
    return "^$";
  if (word.starts_with("~^"))
    return "^https?://(?:" + word.substr(2) + ")";
  if (word.starts_with('~'))
    return "^https?://.*(?:" + word.substr(1) + ")";
  const auto slash = std::min(word.find('/'), word.size());
  auto host = replaced(literally(word.substr(0, slash)), "\\*", "[^/:]+");
  if (word.starts_with('.'))
    host.replace(0, 2, "(?:[^/:]+\\.)?");
  const auto path = word.substr(slash);
  return "^https?://" + host
         + (path.empty() ? "(?:[/:]|$)" : "(?::[^/]*)?" + literally(path));
}

} // namespace

bool is_url(std::string_view text) {
  return text.starts_with("http://") || text.starts_with("https://")
         || text.starts_with("$scheme");
}

std::vector<std::string> condition_words(const directive& x) {
  auto result = x.arguments;
  if (!result.front().starts_with('(') || !result.back().ends_with(')'))
    return {};
  result.back().pop_back();
  if (result.size() > 1 && result.back().empty())
    result.pop_back();
  result.front().erase(0, 1);
  if (result.front().empty())
    result.erase(result.begin());
  return result;
}

symbolic_request::symbolic_request(
  import_context& shared, server_facts& site, const location_facts& place, choices& ways)
    : context{shared}, server{site}, location{place}, choices_{ways} {
  using kind = location_facts::kind;
  now_.path = location.how == kind::exact ? location.text : placeholder("path");
  now_.groups.is_lost
    = std::ranges::any_of(server.hosts, [](const auto& x) { return x.starts_with('~'); });
  if (location.how == kind::server)
    return;
  now_.is_past = true;
  for (const auto& x : server.block->children) {
    if (x->is_valid && is_among(x->name, "set if"))
      assign(*x);
    if (is_among(x->name, "rewrite if") && changes_path(*x))
      now_.groups = {.is_lost = true};
  }
  now_.is_past = false;
  // Without an expression of its own, a location has the groups of any earlier one.
  now_.groups = {.of_path = location.regex, .is_lost = location.regex == nullptr};
  if (location.regex != nullptr)
    name_groups(*location.regex);
}

std::string symbolic_request::evaluate(const directive& by, std::string_view text) {
  // Together, these two need no condition.
  const auto joined = replaced(
    replaced(std::string{text}, "$is_args$query_string", "$is_args$args"),
    "$is_args$args", "$is_args_and_args");
  text = joined;
  auto result = std::string{};
  for (auto at = text.find('$'); at != text.npos; at = text.find('$')) {
    result += text.substr(0, at);
    text.remove_prefix(at + 1);
    const auto has_braces = text.starts_with('{');
    text.remove_prefix(has_braces ? 1 : 0);
    const auto is_group = !text.empty() && text[0] >= '1' && text[0] <= '9';
    auto size = std::size_t{0};
    while (size < text.size() && consists_of(text.substr(size, 1), "_"))
      if (++size == 1 && is_group && !has_braces)
        break;
    if (size == 0 || (has_braces && !text.substr(size).starts_with('}'))) {
      context.book.refuse(by, "the name of a variable must follow $");
      return result;
    }
    const auto value = is_group && size == 1
                         ? group(by, static_cast<std::size_t>(text[0] - '0'))
                         : variable(by, std::string{text.substr(0, size)});
    if (result.ends_with('{') && !value.empty() && constant_start(value).empty())
      context.book.refuse(by, "a template cannot have { before a variable; add a blank");
    result += value;
    text.remove_prefix(size + (has_braces ? 1 : 0));
    if (result.size() > value_bytes_max) {
      context.book.refuse(by, "its value is too long for a routes file");
      return {};
    }
  }
  context.spend(by, (result.size() + text.size()) / bytes_of_step);
  return result.append(text);
}

std::optional<std::string>
symbolic_request::field_value(const directive& by, std::string_view text) {
  is_in_field_ = true;
  missing_.clear();
  auto result = evaluate(by, text);
  is_in_field_ = false;
  if (!missing_.empty()) {
    context.book.differ(by, "the field is left out, because there is no $" + missing_);
    return std::nullopt;
  }
  if (result.find_first_of("\r\n") != std::string::npos)
    context.book.differ(by, "line breaks in the value become blanks");
  std::ranges::replace_if(
    result, [](char x) { return x == '\r' || x == '\n' || x == '\t'; }, ' ');
  result.erase(result.find_last_not_of(' ') + 1);
  return result.erase(0, result.find_first_not_of(' '));
}

std::string symbolic_request::variable(const directive& by, const std::string& name) {
  if (depth_ >= variable_depth_max || ++lookups_ > lookups_max) {
    context.book.refuse(by, "its variables refer to each other too often; simplify them");
    return {};
  }
  context.spend(by, 1);
  const auto key = router::lower_case(name);
  const auto saved = now_;
  ++depth_;
  auto result = assigned(by, key);
  now_ = saved;
  auto maps = result ? std::vector<const directive*>{} : context.http.own("map");
  std::ranges::reverse(maps); // The last one for a variable counts.
  for (const auto* map : maps)
    if (!result && router::lower_case(map->arguments[1]) == "$" + key) {
      result = mapped(*map);
      if (context.book.is_closed(*map))
        context.book.refuse(by, "it needs the map at " + map->place());
    }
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

void symbolic_request::check_server_step(
  const directive& by, const directive& step, const std::string& name) {
  if (server.reliable_steps.contains({&step, name}))
    return;
  if (may_be_skipped(*server.block, step))
    context.book.refuse(
      by, "`break` or `rewrite` may skip the line that sets $" + name + " at "
            + step.place() + "; move that line before them");
  else if (is_carried_by_rewrite(*server.block, name))
    context.book.refuse(by, "$" + name + " may come from another location; set it here");
  else
    server.reliable_steps.emplace(&step, name);
}

std::string symbolic_request::group(const directive& by, std::size_t number) {
  const auto& groups = now_.groups;
  if (groups.of_path == nullptr && !groups.is_lost)
    return number < groups.constants.size() ? groups.constants[number] : "";
  if (groups.of_path != nullptr && number > groups.of_path->group_count())
    return {};
  if (groups.is_lost || number > 9)
    context.book.refuse(
      by, "routes can only use nine groups of an expression for the request's own path");
  else if (!groups_from_.empty() && groups_from_ != groups.of_path->text())
    context.book.refuse(
      by, "a route can only use the groups of one expression; join them");
  else
    groups_from_ = groups.of_path->text();
  return placeholder(std::to_string(number));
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
    if (!is_if) {
      context.book.keep(*x->source);
      return evaluate(*x->source, x->source->arguments[1]);
    }
    if (holds(*x->source)) {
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

std::optional<std::string>
symbolic_request::built_in(const directive& by, const std::string& name) {
  const auto follows_rewrite
    = name.starts_with("arg_")
      || is_among(name, "uri document_uri args query_string is_args is_args_and_args");
  if (now_.is_past && follows_rewrite && changes_path(*server.block))
    context.book.refuse(
      by,
      "a location needs its result, but a `rewrite` may have changed the path or query "
      "by then; use $request_uri, or move it into the location");
  if (name == "request_id")
    context.book.differ(by, "it is the id of the trace, which a client can choose");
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
    return has_valid_referer(by) ? "" : "1";
  if (name == "server_name")
    return server.first_name;
  if (name == "proxy_host")
    return proxy_host_;
  if (name.starts_with("http_"))
    return placeholder("field." + replaced(name.substr(5), "_", "-"));
  if (name.starts_with("cookie_"))
    return placeholder("cookie." + name.substr(7));
  if (name.starts_with("arg_") && now_.own_query.empty())
    return now_.keeps_query ? placeholder("argument." + name.substr(4)) : "";
  return std::nullopt;
}

bool symbolic_request::has_valid_referer(const directive& by) {
  const auto all = location.block->inherited("valid_referers");
  auto any = std::string{};
  auto accepts_others = false;
  for (const auto* x : all) {
    context.book.keep(*x);
    for (const auto& word : x->arguments)
      if (word == "blocked")
        accepts_others = true;
      else
        for (const auto& y : word == "server_names" ? server.hosts : std::vector{word})
          any += (any.empty() ? "" : "|") + referer_expression(y);
  }
  const auto has = [&](const std::string& pcre) {
    const auto* test = context.compile(by, pcre, true);
    return test != nullptr && fits(placeholder("field.referer"), *test);
  };
  return all.empty() || (!any.empty() && has(any))
         || (accepts_others && !has("^$|^https?://."));
}

std::string symbolic_request::mapped(const directive& map) {
  context.book.keep(map);
  const auto subject = evaluate(map, map.arguments[0]);
  auto rows = context.maps.find(&map);
  if (rows == context.maps.end()) {
    rows = context.maps.try_emplace(&map).first;
    for (const auto& x : rows_of_map(map)) {
      context.steps_left += steps_of_directive;
      const auto key = expression::of_pcre(x.regex, x.any_case);
      if (key)
        rows->second.emplace_back(*key, x.value);
      else
        context.book.refuse_block(map, sentence_of(key.error()));
    }
  }
  const auto& all = rows->second;
  auto is_empty = false;
  const auto found = choices_.first_of(&map, subject, all.size(), [&](std::size_t i) {
    // nginx tries no expression on an empty value.
    is_empty
      = all[i].first.match("") && map.own("").empty() && equals(map, subject, {""});
    return is_empty || matches(map, subject, all[i].first);
  });
  if (found < all.size() && !is_empty)
    return evaluate(map, all[found].second);
  const auto otherwise = map.own("default");
  return otherwise.empty() || otherwise[0]->arguments.empty()
           ? ""
           : evaluate(map, otherwise[0]->arguments[0]);
}

std::string symbolic_request::unknown(const directive& by, const std::string& name) {
  const auto is_set_here
    = !follows_other_location() && sets_variable(*location.block, name)
      && (location.how == location_facts::kind::server
          || (!is_carried_by_rewrite(*server.block, name)
              && !is_passed_on(*server.block, *location.block, name)));
  const auto is_part_of_host
    = std::ranges::any_of(server.block->own("server_name"), [&](const auto* x) {
        return names_group(*x, name);
      });
  if (is_in_field_ && only_informs(name))
    missing_ = name;
  else if (is_part_of_host)
    context.book.refuse(
      by,
      "routes have no parts of a host, such as $" + name + "; write a server for each");
  else if (!is_set_here && is_set_in_locations(*server.block, name))
    context.book.refuse(by, "$" + name + " may come from another location; set it here");
  else if (sets_variable(*server.block, name))
    return {}; // It is not set on this way.
  else
    context.book.refuse(
      by,
      "routes have no $" + name + "; use another variable, or a condition of a route");
  for (const auto* kind : {"geo", "split_clients"})
    for (const auto* x : context.http.own(kind))
      if (x->arguments.back() == "$" + name)
        context.book.refuse_block(*x, "use `allow` and `deny`, or weights of servers");
  return {};
}

std::string symbolic_request::known_host(const directive& by, const expression& test) {
  for (const auto& x : server.hosts)
    if (test.match(x) && equals(by, placeholder("host"), {x}))
      return x;
  return {};
}

bool symbolic_request::fits(
  const std::string& subject, const expression& test,
  const std::vector<std::string>& values) {
  const auto is_path = subject == placeholder("path");
  has_tested_path_ = has_tested_path_ || is_path || subject == placeholder("target");
  if (is_constant(subject))
    return test.match(subject).has_value();
  if (is_path && location.regex != nullptr && location.regex->text() == test.text())
    return true;
  const auto start = !is_path ? constant_start(subject)
                     : location.how == location_facts::kind::prefix ? location.text
                                                                    : "/";
  return test.may_match(start)
         && (test.must_match(start) || choices_.decide(subject, test, values));
}

bool symbolic_request::matches(
  const directive& by, const std::string& subject, const expression& test) {
  // Routes lack the parts of a host, but those of the server's own names are constants.
  const auto needs_name
    = (subject == placeholder("host") || subject == placeholder("field.host"))
      && by.name == "if" && uses_first_group(by)
      && std::ranges::all_of(
        server.hosts, [](const auto& x) { return consists_of(x, "-._"); });
  if (needs_name)
    context.book.differ(by, "it applies only to the names in server_name");
  const auto known = needs_name ? known_host(by, test) : subject;
  const auto result = !(needs_name && known.empty()) && fits(known, test);
  if (!result)
    now_.groups = {};
  else if (is_constant(known))
    now_.groups = {.constants = test.match(known).value_or(std::vector<std::string>{})};
  else if (subject == placeholder("path"))
    now_.groups = {.of_path = &test};
  else
    now_.groups = {.is_lost = test.group_count() > 0};
  if (result)
    name_groups(test);
  return result;
}

bool symbolic_request::equals(
  const directive& by, const std::string& subject, std::vector<std::string> values) {
  std::ranges::sort(values);
  const auto* test = context.compile(by, "^" + any_literally(values) + "$");
  return test != nullptr && fits(subject, *test, values);
}

bool symbolic_request::holds(const directive& x) {
  context.book.keep(x);
  const auto words = condition_words(x);
  if (words.size() == 1 && words[0].starts_with('$'))
    return !equals(x, evaluate(x, words[0]), {"", "0"});
  if (words.size() == 3 && is_among(words[1], "= !=")) {
    auto left = evaluate(x, words[0]);
    auto right = evaluate(x, words[2]);
    if (!is_constant(right))
      std::swap(left, right);
    if (is_constant(right))
      return equals(x, left, {right}) == (words[1] == "=");
    context.book.refuse(x, "a condition can only compare with a constant");
  } else if (words.size() == 3 && is_among(words[1], "~ ~* !~ !~*")) {
    const auto* test = context.compile(x, words[2], words[1].ends_with('*'));
    return test != nullptr
           && matches(x, evaluate(x, words[0]), *test) == words[1].starts_with('~');
  } else
    context.book.refuse(
      x, words.size() == 2 ? "a condition cannot look at files; use try_files"
                           : "nginx does not accept this condition either");
  return false;
}

void symbolic_request::assign(const directive& x) {
  for (const auto* set : x.name == "set" ? std::vector{&x} : x.own("set"))
    if (set->arguments[0] == "$limit_rate")
      context.book.differ(*set, "the speed is not limited");
    else if (set->arguments[0] == "$args" || !set->arguments[0].starts_with('$'))
      context.book.refuse(
        *set, "only own variables can be set; `rewrite` can change the query");
  const auto name = x.name == "set" ? router::lower_case(x.arguments[0]) : "";
  now_.last = &assignments_.emplace_back(
    assignment{&x, name.substr(name.empty() ? 0 : 1), 0, now_});
  if (x.name == "set")
    return;
  if (const auto words = condition_words(x);
      words.size() == 3 && words[1].find('~') != std::string::npos)
    now_.groups = {.is_lost = true};
}

void symbolic_request::name_groups(const expression& x) {
  for (const auto& [name, number] : x.names())
    now_.last = &assignments_.emplace_back(assignment{nullptr, name, number, now_});
}

void symbolic_request::rewrite(
  const directive& by, std::string new_path, const std::string& new_query,
  bool keeps_query) {
  is_rewritten_ = true;
  now_.path = std::move(new_path);
  if (!keeps_query || now_.own_query.empty())
    now_.own_query = new_query;
  else if (!new_query.empty())
    now_.own_query = new_query + "&" + now_.own_query;
  now_.keeps_query = now_.keeps_query && keeps_query;
  if (now_.path.size() + now_.own_query.size() > value_bytes_max) {
    context.book.refuse(by, "its value is too long for a routes file");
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
  now_.groups = {.of_path = context.compile(by, "^" + literally(prefix) + "(.*)")};
  auto result = group(by, 1);
  now_.groups = saved;
  return result;
}

bool symbolic_request::follows_other_location() const {
  return location.how == location_facts::kind::named
         || !location.block->own("internal").empty();
}

bool symbolic_request::may_have_tls(const directive& by) {
  return server.has_https
         && (!server.has_http || !equals(by, placeholder("scheme"), {"http"}));
}

} // namespace troupe::nginx
