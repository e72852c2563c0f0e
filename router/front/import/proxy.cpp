#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/answers.hpp"
#include "router/front/import/steps.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::front::nginx {

namespace {

constexpr auto default_timeout_ms = std::uint64_t{60'000};

struct proxy_url {
  bool has_tls = false;
  std::string address; ///< "host:port", "unix:/path", or the name of an upstream.
  std::string host;    ///< $proxy_host
  std::string start;   ///< All before the path.
  std::string path;    ///< A pattern. May be empty.
  bool has_variables = false;
};

std::optional<proxy_url> url_of(symbolic_request& request, const directive& pass) {
  const auto text = request.chosen(pass, request.evaluate(pass, pass.arguments[0]));
  const auto scheme = lower_case(text.substr(0, text.find("://")));
  if (!is_among(scheme, "http https") || scheme.size() == text.size())
    return std::nullopt;
  const auto rest = text.substr(scheme.size() + 3);
  const auto is_unix = rest.starts_with("unix:");
  const auto start = constant_start(rest);
  const auto end = std::min(is_unix ? start.find(':', 5) : start.find('/'), start.size());
  auto result = proxy_url{
    .has_tls = scheme == "https",
    .address = start.substr(0, end),
    .host = is_unix ? "localhost" : start.substr(0, end),
    .start = text.substr(0, scheme.size() + 3 + end + (is_unix ? 1 : 0)),
    .path = rest.substr(std::min(end + (is_unix ? 1 : 0), rest.size())),
    .has_variables = pass.arguments[0].find('$') != std::string::npos};
  if (const auto usual = std::string_view{result.has_tls ? ":443" : ":80"};
      result.host.ends_with(usual))
    result.host.resize(result.host.size() - usual.size());
  const auto has_plain_path = result.path.empty() || result.path.starts_with('/')
                              || result.path.starts_with(placeholder("target"))
                              || result.path.starts_with(placeholder("path"));
  const auto has_plain_address
    = consists_of(result.address, is_unix ? "-._:/@+" : "-._:[]")
      && !result.address.ends_with(':');
  return has_plain_path && has_plain_address ? std::optional{result} : std::nullopt;
}

/// In `new_path`, a backslash would name a group.
std::string new_path_of(const std::string& pattern) {
  return toml_text(replace_all(template_of(pattern), "\\", "\\\\"));
}

void add_new_path(
  symbolic_request& request, const directive& pass, const proxy_url& url,
  route_draft& route) {
  auto& verdicts = request.context.verdicts;
  const auto how = request.location.how;
  if (
    url.has_variables && !url.path.empty()
    && std::exchange(request.raw_rewrite, nullptr) != nullptr) {
    route.add("new_path", new_path_of(url.path));
    return route.add("raw_path", "true");
  }
  if (
    url.path.find('%') < url.path.find('?')
    && (url.has_variables || how == location_info::kind::exact))
    verdicts.refuse(pass, "the path would be encoded twice; use `rewrite ... break`");
  if (!url.path.empty() && url.path != placeholder("target"))
    note_new_target(verdicts, pass);
  else if (!request.is_rewritten())
    verdicts.differ(pass, "servers get a path with .. in its normal form");
  if (url.has_variables && url.path == placeholder("target")) {
    if (request.follows_other_location())
      verdicts.differ(
        pass, "the server gets the path with which the request reached this location");
  } else if (url.has_variables && !url.path.empty())
    route.add("new_path", new_path_of(whole_target(verdicts, pass, url.path)));
  else if (request.is_rewritten())
    route.add("new_path", new_path_of(request.target(pass)));
  else if (url.path.empty())
    return;
  else if (pass.parent->name == "location" && how == location_info::kind::exact)
    route.add("new_path", new_path_of(url.path));
  else if (
    pass.parent->name == "location" && how == location_info::kind::prefix
    && url.path.find('?') == std::string::npos)
    route.add("new_prefix", toml_text(url.path));
  else
    verdicts.refuse(pass, "it cannot have this path here; use `rewrite ... break`");
}

std::string
tls_lines(symbolic_request& request, const directive& block, const proxy_url& url) {
  auto& context = request.context;
  auto result = toml_line("tls", "true");
  const auto verifies = context.is_on(block, "proxy_ssl_verify", false);
  if (!verifies)
    result += toml_line("tls_verify", "false");
  else if (const auto* x = context.use(block, "proxy_ssl_trusted_certificate"))
    result
      += toml_line("tls_ca", toml_text(path_in(context.files.folder, x->arguments[0])));
  if (verifies)
    result += toml_line(
      "tls_verify_depth", std::to_string(std::min<std::uint64_t>(
                            context.amount(block, "proxy_ssl_verify_depth", 1), 100)));
  if (!context.is_on(block, "proxy_ssl_server_name", false) && !verifies)
    return result;
  const auto* x = context.use(block, "proxy_ssl_name");
  auto name
    = x != nullptr ? request.chosen(*x, request.evaluate(*x, x->arguments[0])) : url.host;
  if (!is_constant(name))
    context.verdicts.refuse(
      *x, "a group has one name for TLS; write it without variables");
  name = name.starts_with('[') ? name.substr(1, name.find(']') - 1)
                               : name.substr(0, name.find(':'));
  return result + toml_line("tls_name", toml_text(name));
}

std::string deadline_lines(import_context& context, const directive& block) {
  auto result = std::string{};
  for (const auto* step : {"connect", "send", "read"}) {
    const auto name = fmt::format("proxy_{}_timeout", step);
    const auto time = context.milliseconds(block, name, default_timeout_ms);
    const auto is_connect = step == std::string_view{"connect"};
    // The kernel gives up a connection long before.
    const auto limited = is_connect ? std::min(time, 10 * default_timeout_ms) : time;
    if (time != default_timeout_ms || is_connect)
      result += toml_line(fmt::format("{}_deadline", step), toml_time(limited));
  }
  return result;
}

/// Whether the load balancer sends this field by itself.
bool is_usual_field(
  const symbolic_request& request, const std::string& key, const std::string& value) {
  return (key == "host" && value == "$http_host")
         || (key == "x-real-ip" && value == "$remote_addr" && request.server.has_right_address)
         || (key == "x-forwarded-proto" && value == "$scheme" && request.context.address_settings.empty());
}

/// The `proxy_set_header` for a field, or null.
const directive* setter_of(const directive& block, std::string_view key) {
  for (const auto* x : block.inherited("proxy_set_header"))
    if (equals_ignoring_case(x->arguments[0], key))
      return x;
  return nullptr;
}

/// Whether the fields of nginx let the server keep its connection after a plain request.
bool asks_to_keep(
  symbolic_request& request, const directive& block, const directive& pass) {
  const auto* version = request.context.use(block, "proxy_http_version");
  const auto is_old = version == nullptr || version->arguments[0] == "1.0";
  if (is_old)
    request.context.verdicts.differ(
      pass, "servers get HTTP/1.1, as with `proxy_http_version 1.1`");
  const auto* x = setter_of(block, "connection");
  // A part of a configuration often lacks the map for this variable.
  if (x == nullptr || (x->arguments[1].find('$') != std::string::npos && request.context.maps.find(request.context, lower_case(x->arguments[1].substr(1))) == nullptr))
    return false;
  const auto value = request.evaluate(*x, x->arguments[1]);
  const auto all
    = is_constant(value) ? std::vector{value} : request.context.maps.values_of(value);
  return !all.empty() && std::ranges::all_of(all, [&](const std::string& y) {
    return is_old ? lower_case(y) == "keep-alive" : lower_case(y) != "close";
  });
}

/// Whether `x`, which sets Connection, gives it the word upgrade for a client that asks for one.
bool names_upgrade(symbolic_request& request, const directive* x) {
  if (x == nullptr || x->arguments[1].empty())
    return false;
  auto& context = request.context;
  const auto text = lower_case(x->arguments[1]);
  // The usual map needs no condition, and a part of a configuration often lacks it.
  const auto* map = context.maps.find(context, text.substr(1));
  const auto agrees = [](const auto& y) {
    return y->name.empty() || has_element(y->arguments, "upgrade");
  };
  const auto is_usual = map == nullptr
                          ? is_among(text, "$http_connection $connection_upgrade")
                              && !sets_variable(*request.server.block, text.substr(1))
                          : map->block->arguments[0] == "$http_upgrade"
                              && !map->block->own("default").empty()
                              && std::ranges::all_of(map->block->children, agrees);
  return is_usual
         || request.fits(
           request.evaluate(*x, x->arguments[1]), *context.compile(*x, "upgrade", true));
}

std::vector<std::string> upgrades_of(symbolic_request& request, const directive& block) {
  const auto* x = setter_of(block, "upgrade");
  const auto value = x != nullptr ? request.evaluate(*x, x->arguments[1]) : "";
  if (
    value.empty()
    || (value != placeholder("field.upgrade") && request.equals(*x, value, {""})))
    return {};
  if (!names_upgrade(request, setter_of(block, "connection"))) {
    request.context.verdicts.differ(*x, "it is left out unless Connection names it");
    return {};
  }
  const auto is_any = value == placeholder("field.upgrade");
  request.context.verdicts.differ(
    *x, is_any ? "h2c is not passed on"
               : "only a client's own wish for a protocol in `upgrades` is passed on");
  auto named
    = is_constant(value) ? std::vector{value} : request.context.maps.values_of(value);
  std::erase(named, "");
  return named.empty() ? std::vector<std::string>{is_any ? "*" : "websocket"} : named;
}

void add_request_fields(
  symbolic_request& request, const directive& block, const proxy_url& url,
  route_draft& route) {
  auto& verdicts = request.context.verdicts;
  auto& fields = route.tables["request_fields"];
  fields["Host"] = toml_text(url.host);
  auto seen = std::set<std::string>{};
  for (const auto* x : block.inherited("proxy_set_header")) {
    const auto key = lower_case(x->arguments[0]);
    const auto& text = x->arguments[1];
    const auto& name = request.context.field_name(x->arguments[0]);
    verdicts.keep(*x);
    if (is_among(key, "connection upgrade"))
      continue;
    if (!consists_of(key, "-_."))
      verdicts.refuse(*x, "this is no name of a field; remove the colon or blank");
    else if (is_among(key, "content-length transfer-encoding te expect keep-alive"))
      verdicts.differ(*x, "the load balancer writes this field itself");
    else if (!seen.insert(key).second)
      verdicts.differ(*x, "the field is sent once, with its first value");
    else if (is_usual_field(request, key, text))
      fields.erase(name);
    else // A field that is left out must not come from the client instead.
      fields[name] = toml_text(template_of(request.field_value(*x, text).value_or("")));
  }
  // nginx does not tell which program the server runs.
  auto hides_server = true;
  for (const auto* x : block.inherited("proxy_pass_header")) {
    verdicts.keep(*x);
    hides_server = hides_server && !equals_ignoring_case(x->arguments[0], "server");
    if (!block.inherited("proxy_hide_header").empty())
      verdicts.differ(*x, "it does not undo proxy_hide_header");
  }
  if (hides_server)
    route.tables["response_fields"].try_emplace(
      request.context.field_name("Server"), "\"\"");
  for (const auto* x : block.inherited("proxy_hide_header")) {
    verdicts.keep(*x);
    route.tables["response_fields"].try_emplace(
      request.context.field_name(x->arguments[0]), "\"\"");
  }
}

/// Reads `proxy_redirect`, `proxy_cookie_path` or `proxy_cookie_domain`. In nginx the first entry
/// that fits applies, and here the longest, so entries behind a shorter one are dropped.
toml_entries mapping_of(
  symbolic_request& request, const directive& block, std::string_view name,
  const std::pair<std::string, std::string>& by_default) {
  auto& verdicts = request.context.verdicts;
  const auto all = block.inherited(name);
  const auto is_domain = name == "proxy_cookie_domain";
  auto result = toml_entries{};
  if (all.empty() && !by_default.first.empty())
    result[by_default.first] = toml_text(template_of(by_default.second));
  for (const auto* x : all) {
    verdicts.keep(*x);
    const auto& words = x->arguments;
    if (words.size() == 1 && words[0] == "off")
      return {};
    auto entry = std::pair<std::string, std::string>{};
    if (words.size() == 1 && words[0] == "default")
      entry = by_default;
    if (words.size() == 2 && !words[0].starts_with('~'))
      entry = {
        request.chosen(*x, request.evaluate(*x, words[0])),
        request.evaluate(*x, words[1])};
    if (is_domain && entry.first.starts_with('.'))
      entry.first.erase(0, 1);
    if (entry.first.empty() || !is_constant(entry.first))
      verdicts.refuse(
        *x, "write a constant beginning and its replacement, not an expression");
    else if (is_domain || std::ranges::none_of(result, [&](const auto& y) {
               return entry.first.starts_with(y.first);
             }))
      result.try_emplace(entry.first, toml_text(template_of(entry.second)));
  }
  return result;
}

void add_mappings(
  symbolic_request& request, const directive& block, const proxy_url& url,
  route_draft& route) {
  auto by_default = std::pair<std::string, std::string>{};
  if (!url.has_variables)
    by_default = url.path.empty()
                   ? std::pair{url.start + "/", std::string{"/"}}
                   : std::pair{url.start + url.path, request.location.text};
  const auto redirects = mapping_of(request, block, "proxy_redirect", by_default);
  const auto paths = mapping_of(request, block, "proxy_cookie_path", {});
  route.set("rewrite_redirects", redirects.empty() ? "false" : toml_table(redirects));
  route.set("cookie_path", paths.empty() ? "false" : toml_table(paths));
  route.tables["cookie_domain"] = mapping_of(request, block, "proxy_cookie_domain", {});
}

void add_retries(
  import_context& context, const directive& block, std::size_t server_count,
  route_draft& route) {
  auto statuses = std::string{};
  auto attempts = context.amount(block, "proxy_next_upstream_tries", 0);
  attempts
    = attempts == 0 ? server_count : std::min<std::uint64_t>(attempts, server_count);
  route.set("retry_unsafe", "");
  for (const auto* x : block.inherited("proxy_next_upstream")) {
    context.verdicts.keep(*x);
    const auto has
      = [&](std::string_view word) { return has_element(x->arguments, word); };
    for (const auto& word : x->arguments)
      if (word.starts_with("http_") && number_of(word.substr(5)))
        statuses += (statuses.empty() ? "" : ", ") + word.substr(5);
      else if (!is_among(word, "error timeout invalid_header non_idempotent off"))
        context.verdicts.refuse(*x, "nginx does not know " + word + " either");
    if (has("non_idempotent") && has("error") && has("timeout"))
      route.set("retry_unsafe", "true");
    if (has("off"))
      attempts = 1;
    else if (!has("error") || !has("timeout"))
      context.verdicts.differ(
        *x,
        "the next server is also asked after each error and timeout, but never for POST");
  }
  if (server_count == 1) // There is no next one.
    statuses.clear();
  route.set("retry_statuses", statuses.empty() ? "" : "[" + statuses + "]");
  const auto is_usual = attempts == 3 || (attempts == server_count && attempts < 3);
  route.set("attempts_max", is_usual ? "" : std::to_string(attempts));
}

void add_switches(import_context& context, const directive& block, route_draft& route) {
  const auto unless_on = [&](std::string_view name) {
    return context.is_on(block, name, true) ? "" : "false";
  };
  route.set("buffer_request", unless_on("proxy_request_buffering"));
  route.set("buffer_response", unless_on("proxy_buffering"));
  route.set(
    "replace_errors",
    context.is_on(block, "proxy_intercept_errors", false) ? "true" : "");
  route.set("accel_redirect", "");
  for (const auto* x : block.inherited("proxy_ignore_headers"))
    for (const auto& word : x->arguments)
      if (equals_ignoring_case(word, "x-accel-redirect")) {
        context.verdicts.keep(*x);
        route.set("accel_redirect", "false");
      } else if (equals_ignoring_case(word, "x-accel-buffering"))
        context.verdicts.differ(*x, "X-Accel-Buffering is obeyed");
}

} // namespace

void answer_with_servers(
  symbolic_request& request, const directive& block, const directive& pass,
  route_draft& route) {
  auto& context = request.context;
  context.verdicts.keep(pass);
  const auto url = url_of(request, pass);
  if (!url) {
    context.verdicts.refuse(
      pass,
      "write http:// or https:// and a server that does not come from the request; a "
      "`map` can choose between several, if its values have no variable but $request_uri");
    return;
  }
  for (const auto* x : block.own("try_files"))
    context.verdicts.refuse(
      *x, "move proxy_pass to a location @name, and end try_files with it");
  request.set_proxy_host(url->host);
  auto wanted = group_request{
    &pass, nullptr, url->address, url->has_tls, deadline_lines(context, block)};
  wanted.keeps_connections = asks_to_keep(request, block, pass);
  if (url->has_tls)
    wanted.lines += tls_lines(request, block, *url);
  for (const auto* x : context.http.own("upstream"))
    if (lower_case(x->arguments[0]) == lower_case(url->address))
      wanted.upstream = x;
  if (wanted.upstream != nullptr && context.verdicts.is_closed(*wanted.upstream)) {
    context.verdicts.refuse(pass, "it needs the upstream at " + wanted.upstream->place());
    return;
  }
  if (!context.verdicts.is_closed(
        block)) // Its group could have the mistake that has closed it.
    route.add("group", toml_text(context.groups.add(wanted, context.verdicts)));
  route.uses_servers = route.may_jump = true;
  context.differences.insert(general::origin_fields);
  note_relative_redirects(context, block);
  route.set("upgrades", toml_texts(upgrades_of(request, block)));
  add_new_path(request, pass, *url, route);
  add_request_fields(request, block, *url, route);
  add_mappings(request, block, *url, route);
  add_retries(
    context, block,
    wanted.upstream != nullptr ? wanted.upstream->own("server").size() : 1, route);
  add_switches(context, block, route);
  add_cache(context, block, route);
}

} // namespace troupe::router::front::nginx
