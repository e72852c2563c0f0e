#include "router/front/routes/route.hpp"

#include "actors/base/text.hpp"

#include <limits>
#include <string_view>

namespace troupe::router::front {

namespace {

// A call is kept in memory as a whole.
constexpr auto service_body_max = mib(1);

constexpr auto route_key = config_section<route>{"route"};

config_key limit_key(
  std::string_view name, std::uint32_t client_limits_config::*member,
  std::string_view about) {
  auto result = config_key{};
  result.section = "route";
  result.name = name;
  result.kind = key_kind::number;
  result.about = about;
  result.read = [member](config_set& all, std::string_view text) {
    return troupe::read_value(text, all.of<route>().limits.*member);
  };
  result.print = [member](const config_set& all) {
    return troupe::print_value(all.of<route>().limits.*member);
  };
  return result;
}

} // namespace

error read_value(std::string_view text, expiry& result) {
  auto found = expiry{.is = expiry::kind::after};
  if (equals_ignoring_case(text, "off"))
    found.is = expiry::kind::off;
  else if (equals_ignoring_case(text, "now"))
    found.is = expiry::kind::now;
  else if (equals_ignoring_case(text, "never"))
    found.is = expiry::kind::never;
  else if (const auto wrong = troupe::read_value(text, found.life))
    return fail(ec::invalid_config, sentence_of(wrong) + "; or write off, now or never");
  if (found.life > std::chrono::days{36'500})
    return fail(ec::invalid_config, "expires has more than 100 years; write never");
  result = found;
  return {};
}

std::string print_value(const expiry& x) {
  switch (x.is) {
    case expiry::kind::off:
      return "off";
    case expiry::kind::now:
      return "now";
    case expiry::kind::never:
      return "never";
    case expiry::kind::after:
      break;
  }
  return troupe::print_value(x.life);
}

std::uint64_t route::body_bytes_max() const {
  if (body_max.bytes > 0)
    return body_max.bytes;
  return service.empty() ? std::numeric_limits<std::uint64_t>::max()
                         : service_body_max.bytes;
}

int route::answer_count() const {
  return int{!group.empty()} + int{!service.empty()} + int{!redirect.empty()}
         + int{status != 0} + int{!go_to.empty()};
}

std::vector<std::string> route::usual_gzip_types() {
  return {
    "text/*",
    "application/json",
    "application/javascript",
    "application/x-javascript",
    "application/manifest+json",
    "application/problem+json",
    "application/xml",
    "application/xhtml+xml",
    "application/rss+xml",
    "application/atom+xml",
    "application/wasm",
    "image/svg+xml"};
}

const std::vector<config_key>& route::inherited_keys() {
  using c = route;
  using limit = client_limits_config;
  constexpr auto key = route_key;
  static const auto result = std::vector{
    key("https_only", &c::https_only, "Redirects clients without TLS to https."),
    limit_key("rate_max", &limit::rate_max, "Requests of a client address in a second."),
    limit_key("burst_max", &limit::burst_max, "Requests above that rate at once."),
    limit_key(
      "active_max", &limit::active_max, "Requests of a client address at a time."),
    key("body_max", &c::body_max, {kib(0), gib(1'024)}, "Largest body of a request."),
    key("passwords", &c::passwords, "The file with users and passwords."),
    key("realm", &c::realm, "The name that browsers show when they ask for one."),
    key("allow_suffices", &c::allow_suffices, "An address or a password suffices."),
    key("slash_redirect", &c::slash_redirect, "Redirects /a to the prefix /a/."),
    key("like_nginx", &c::like_nginx, "Treats ;parameters and folders as nginx does."),
    key(
      "normalize_go_to", &c::normalize_go_to,
      "Removes // and /./ from the path of go_to."),
    key("precompressed", &c::precompressed, "Sends FILE.br or FILE.gz for FILE."),
    key("buffer_request", &c::buffer_request, "Collects the body first."),
    key("retry_unsafe", &c::retry_unsafe, "Repeats requests with any method."),
    key("attempts_max", &c::attempts_max, {1, 100}, "Servers that a request is sent to."),
    key("expires", &c::expires, "How long browsers keep a response."),
    key("charset", &c::charset, "The encoding of texts that name none."),
    key("accel_redirect", &c::accel_redirect, "Follows X-Accel-Redirect."),
    key("buffer_response", &c::buffer_response, "Keeps the response for a slow client."),
    key("gzip", &c::gzip, "Compresses responses."),
    key("gzip_types", &c::gzip_types, "The types of those responses."),
    key("gzip_min", &c::gzip_min, {kib(0), gib(1)}, "Their smallest size."),
    key("gzip_level", &c::gzip_level, {1, 9}, "Higher is smaller and slower."),
    key("replace_errors", &c::replace_errors, "Error pages replace those of servers.")};
  return result;
}

const std::vector<config_key>& route::keys() {
  using c = route;
  constexpr auto key = route_key;
  static const auto result = [&key] {
    auto all = std::vector{
      key("host", &c::host, "The host of the request."),
      key("first", &c::first, "Comes before all other routes."),
      key("again", &c::again, "Does so for each new path of a request, too."),
      key("before_regex", &c::before_regex, "This prefix comes before expressions."),
      key("internal", &c::internal, "Only other routes lead to it."),
      key("methods", &c::methods, "The methods that it takes."),
      key("root", &c::root, "The folder in which the whole path names a file."),
      key("directory", &c::directory, "The folder in which the rest of the path does."),
      key("group", &c::group, "The group that answers."),
      key("service", &c::service, "The service that answers."),
      key("method", &c::method, "The method of the service."),
      key(
        "attached_fields", &c::attached_fields,
        "Fields of the request that the service gets as attachments."),
      key(
        "whole_request", &c::whole_request,
        "The method gets the HTTP request, and returns the response."),
      key("redirect", &c::redirect, "The URL to redirect to."),
      key(
        "redirect_status", &c::redirect_status, {301, 308},
        "The status of the redirect."),
      key("decode_redirect", &c::decode_redirect, "Decodes its URL up to the query."),
      key("status", &c::status, {200, 599}, "The status of a fixed answer."),
      key("content_type", &c::content_type, "The type of its text."),
      key("go_to", &c::go_to, "The path or the name of another route."),
      key("skip_first", &c::skip_first, "Its go_to tries no route with again."),
      key("raw_path", &c::raw_path, "Sends new_path without decoding its parts."),
      key("new_prefix", &c::new_prefix, "Replaces the prefix.")};
    all.insert(all.end(), inherited_keys().begin(), inherited_keys().end());
    return all;
  }();
  return result;
}

} // namespace troupe::router::front
