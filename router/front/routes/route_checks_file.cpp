#include "actors/base/text.hpp"
#include "registry/entries.hpp"
#include "router/front/routes/forwarding.hpp"
#include "router/front/routes/path.hpp"
#include "router/front/routes/table_file.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

using match = route::match;

bool has_part(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

/// Returns a variable of nginx that `text` has, or an empty text.
std::string nginx_variable_in(const std::string& text) {
  static const auto pattern = *text_pattern::compile(
    R"(\$\{?(host|scheme|uri|args|is_args|query_string|(http|remote|request|server|proxy|upstream|cookie|arg)_\w+)\b\}?)");
  auto groups = std::vector<std::string>{};
  return pattern.capture(text, groups) ? groups.front() : std::string{};
}

bool has_digit_after(std::string_view text, char mark) {
  return std::ranges::adjacent_find(
           text, [mark](char a, char b) { return a == mark && b >= '1' && b <= '9'; })
         != text.end();
}

class route_checker {
public:
  route_checker(
    const front::route& route, const toml_entry& table, const doubt_list& doubts)
      : route_{route}, table_{table}, doubts_{doubts} {}

  void check_all() const {
    check_match();
    check_answer();
    check_service();
    check_rewriting();
    check_options();
    table_.check(
      "realm",
      !table_.has("realm") || table_.has("passwords") || !route_.passwords.empty(),
      "protects nothing without passwords");
    check_template("redirect", route_.redirect);
    check_template("go_to", route_.go_to);
    check_template("new_path", route_.new_path);
    for (const auto& x : route_.tries)
      check_template("try", x);
    for (const auto& x : route_.conditions)
      check_names(x.must_match ? "when" : "unless", x.subject);
    if (route_.text)
      check_names("text", *route_.text);
  }

  void check_options() const {
    doubt(
      route_.limits.burst_max == 0 || route_.limits.rate_max > 0, "burst_max",
      "burst_max has no effect without rate_max");
    check_fields("request_fields", route_.request_fields);
    check_fields("response_fields", route_.response_fields);
    check_fields("add_response_fields", route_.add_response_fields);
    check_fields("add_success_fields", route_.add_success_fields);
    check_replacements("rewrite_redirects", route_.rewrite_redirects.pairs);
    check_replacements("cookie_path", route_.cookie_path.pairs);
    check_replacements("cookie_domain", route_.cookie_domain);
    table_.check(
      "charset", route_.charset.empty() || is_token(route_.charset),
      "must be a name such as utf-8");
    table_.check("realm", is_text(route_.realm), "must be one line");
    for (const auto& x : route_.gzip_types)
      table_.check(
        "gzip_types", (x == "*" || has_part(x, "/")) && !has_part(x, " "),
        R"(must be a list of types, such as ["text/html", "text/*"])");
  }

private:
  void doubt(bool good, std::string_view key, const std::string& sentence) const {
    doubts_.expect(good, table_, key, sentence);
  }

  void need(bool good, std::string_view sentence) const {
    if (!good)
      table_.reject(sentence);
  }

  void check_match() const {
    const auto ways = std::ranges::count_if(
      std::initializer_list<std::string_view>{"prefix", "exact", "regex", "pcre", "name"},
      [this](std::string_view x) { return table_.has(x); });
    need(ways == 1, "a route needs one of prefix, exact, regex, pcre and name");
    need(
      !route_.before_regex || route_.how == match::prefix, "before_regex needs a prefix");
    need(
      !route_.first || route_.how != match::name, "a route with a name cannot be first");
    need(!route_.again || route_.first, "again needs first = true");
    for (const auto& x : route_.methods)
      table_.check("methods", is_token(x), R"(must be a list such as ["GET", "POST"])");
    if (route_.is_short_form && !route_.host.empty()) {
      const auto problem = host_problem(route_.host, false);
      doubt(problem.empty(), "host", problem);
    }
    if (route_.how == match::prefix || route_.how == match::exact)
      check_path(route_.how == match::prefix ? "prefix" : "exact", route_.location);
  }

  void check_path(std::string_view key, const std::string& path) const {
    need(path.starts_with('/'), "a location begins with a slash");
    doubt(
      !path.ends_with('*') && !has_part(path, "/*"), key,
      "* is no wildcard here; a prefix includes all paths below it, and regex can do more");
    doubt(
      percent_decoded(path) == path, key,
      "paths are compared in decoded form; write the characters themselves, without %");
    doubt(
      path.find_first_of("?#") == std::string::npos, key,
      "a path has no query; use the condition when = {\"{query}\" = '...'}");
    doubt(
      trimmed(path) == path && !has_part(path, "//") && !has_part(path, "/./")
        && !has_part(path, "/../"),
      key, "no path is like this: remove blanks at its end, //, /./ and /../");
  }

  void check_answer() const {
    const auto count = route_.answer_count();
    need(
      count == 1 || (count == 0 && route_.has_files()),
      "a route needs one of group, service, redirect, status, text and go_to, or files in "
      "root or directory");
    need(
      route_.root.empty() || route_.directory.empty(),
      "root and directory exclude each other");
    need(route_.tries.empty() || route_.has_files(), "try needs root or directory");
    need(!table_.has("content_type") || route_.text, "content_type needs a text");
    table_.check("content_type", is_text(route_.content_type), "must be one line");
    need(
      !route_.decode_redirect || !route_.redirect.empty(),
      "decode_redirect needs a redirect");
    const auto status = route_.redirect_status;
    doubt(
      status < 304 || status > 306, "redirect_status",
      "browsers follow only 301, 302, 303, 307 and 308");
    doubt(
      !table_.has("redirect_status") || !route_.redirect.empty(), "redirect_status",
      "redirect_status has no effect without redirect");
    doubt(
      is_text(route_.redirect.source()) && !has_part(route_.redirect.source(), " "),
      "redirect", "a URL has no blanks or line breaks; write a blank as %20");
    const auto& where = route_.go_to.source();
    table_.check(
      "go_to", where.empty() || has_part("/@{", where.substr(0, 1)),
      "must be a path, or @ and the name of a route");
  }

  void check_service() const {
    need(
      !route_.whole_request || (!route_.service.empty() && !route_.method.empty()),
      "whole_request needs a service and its method");
    if (route_.service.empty())
      return need(
        route_.method.empty() && route_.attached_fields.empty(),
        "method and attached_fields need a service; methods is the condition");
    if (const auto name = registry::parse_service_name(route_.service); !name)
      table_.reject(sentence_of(name.error()));
    need(
      route_.whole_request || !route_.cache || !route_.cache->is_for_service,
      "only GET uses the cache, so a service needs whole_request = true for it");
    const auto is_folder = route_.how == match::prefix && route_.location.ends_with('/');
    need(
      !route_.method.empty() || is_folder,
      "a service needs a method, or a prefix that ends with a slash");
    need(
      (!table_.has("request_fields") || route_.request_fields.empty())
        && route_.new_prefix.empty() && route_.new_path.empty(),
      "request_fields, new_prefix and new_path need a group, not a service");
    for (const auto& name : route_.attached_fields)
      need(
        !tells_origin(name),
        "any client could send " + name + "; services can read client_address instead");
  }

  void check_rewriting() const {
    const auto& prefix = route_.new_prefix;
    need(
      prefix.empty() || route_.how == match::prefix,
      "new_prefix needs a prefix to replace");
    need(
      prefix.empty() || route_.new_path.empty(),
      "new_prefix and new_path exclude each other");
    doubt(
      !table_.has("new_prefix") || prefix.starts_with('/'), "new_prefix",
      "new_prefix begins with a slash; \"/\" removes the prefix");
    doubt(
      nginx_variable_in(prefix).empty() && !has_part(prefix, "%7B"), "new_prefix",
      "new_prefix is no template; use new_path");
    for (const auto* key : {"new_prefix", "new_path"})
      doubt(
        !table_.has(key) || !route_.group.empty(), key,
        fmt::format("{} has no effect without a group", key));
    const auto& path = route_.new_path.source();
    need(!route_.raw_path || !path.empty(), "raw_path needs new_path");
    doubt(
      !table_.has("new_path") || (!path.empty() && has_part("/\\{", path.substr(0, 1))),
      "new_path", "new_path begins with a slash");
    doubt(
      !has_digit_after(route_.redirect.source(), '\\'), "redirect",
      "write {1} for what the first parentheses match");
  }

  [[nodiscard]] std::size_t group_count() const {
    if (route_.when_path)
      return route_.when_path->group_count();
    if (route_.how != match::regex)
      return 0;
    return table_.need(table_.has("pcre") ? "pcre" : "regex")
      .accept(text_pattern::compile(route_.location))
      .group_count();
  }

  void check_names(std::string_view key, const route_template& x) const {
    doubt(
      x.unknown_name().empty(), key,
      fmt::format(
        "{{{0}}} is no name of a template, such as {{host}}; write {{{{{0}}} for the text itself",
        x.unknown_name()));
    // A route with a name has the groups of the route before it.
    if (x.highest_group() == 0 || route_.how == match::name || !table_.has(key))
      return;
    const auto sentence = fmt::format(
      "{} refers to the parentheses number {}, which regex or when_path must have", key,
      x.highest_group());
    const auto has_group = x.highest_group() <= group_count();
    need(
      has_group
        || x.source().find(fmt::format("\\{}", x.highest_group())) == std::string::npos
        || key != "new_path",
      sentence);
    doubt(has_group, key, sentence);
  }

  void check_variables(std::string_view key, const route_template& x) const {
    check_names(key, x);
    const auto variable = nginx_variable_in(x.source());
    doubt(
      variable.empty(), key,
      variable
        + " is a variable of nginx; templates have {host}, {client}, {scheme}, "
          "{target}, {field.NAME} and others");
  }

  void check_template(std::string_view key, const route_template& x) const {
    check_variables(key, x);
    doubt(
      !has_digit_after(x.source(), '$'), key,
      "write {1} for what the first parentheses match");
  }

  void
  check_replacements(std::string_view key, const std::vector<field_template>& all) const {
    for (const auto& x : all) {
      table_.check(key, is_text(x.value.source()), "has a control character");
      check_variables(key, x.value);
    }
  }

  void check_fields(std::string_view key, const std::vector<field_template>& all) const {
    for (const auto& [name, value] : all) {
      doubt(
        is_token(name), key,
        "'" + name + "' is not the name of a field; it has no blanks and no colon");
      doubt(
        is_text(value.source()), key,
        "the value of " + name + " has a control character");
      const auto lower = lower_case(name);
      const auto is_framing = lower == "content-length" || lower == "transfer-encoding";
      doubt(
        !is_framing && (value.empty() || (lower != "connection" && lower != "upgrade")),
        key, "the load balancer sets " + name + " itself; remove it");
      check_variables(key, value);
    }
  }

  const front::route& route_;
  const toml_entry& table_;
  const doubt_list& doubts_;
};

} // namespace

void check_route(
  const front::route& route, const toml_entry& x, const doubt_list& doubts) {
  route_checker{route, x, doubts}.check_all();
}

void check_inherited(
  const front::route& route, const toml_entry& x, const doubt_list& doubts) {
  auto any_route = route;
  any_route.how = match::name; // Its groups are not known yet.
  route_checker{any_route, x, doubts}.check_options();
}

std::string host_problem(const std::string& host, bool in_site) {
  const auto problem = [&](std::string_view remedy) {
    return fmt::format("no request has the host '{}': {}", host, remedy);
  };
  if (host.empty() || host == "_" || host == "*")
    return problem(
      in_site ? "write default = true" : "leave it out, or use a default site");
  if (host.starts_with('~'))
    return in_site ? "" : problem("only the hosts of a site can be expressions");
  if (has_part(host, "/"))
    return problem("write only the name, without http:// and without a path");
  if (host.find_first_of(" \t,;") != std::string::npos)
    return problem("write one name without blanks; a site has a list of hosts");
  if (std::ranges::any_of(
        host, [](char x) { return static_cast<unsigned char>(x) > 127; }))
    return problem("write its ASCII form, which begins with xn--");
  if (has_part(host, ":") && !(host.starts_with('[') && host.ends_with(']')))
    return problem("leave out the port; an IPv6 address needs brackets");
  if (host.starts_with('.') || host.ends_with('.'))
    return problem("remove the dot; *.NAME stands for all names below NAME");
  auto name = std::string_view{host};
  if (name.starts_with("*."))
    name.remove_prefix(2);
  else if (in_site && name.ends_with(".*"))
    name.remove_suffix(2);
  if (has_part(name, "*") || has_part(name, "$") || !is_host(name))
    return problem("it must be a name such as shop.example or *.example");
  return {};
}

std::string origin_of_table(const toml_entry& x) {
  const auto origin = x.origin();
  return origin.substr(0, origin.rfind(':') + 1) + std::to_string(x.place().line);
}

} // namespace troupe::router::front
