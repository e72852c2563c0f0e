#include "router/issuers/fetch.hpp"

#include "actors/parts/readable.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

constexpr auto quoted_bytes_max = std::size_t{200};

/// The text of a provider, safe for logs, terminals and Protobuf.
std::string quoted_answer(const std::string& text) {
  auto result = text.substr(0, quoted_bytes_max);
  std::ranges::replace_if(
    result, [](char x) { return x < ' ' || x > '~'; }, '?');
  return "'" + result + "'";
}

expected<fetched_keys>
fetch_document(actors::web_client& client, const actors::web_request& request) {
  const auto failed = [&](ec code, const std::string& why) {
    return fail(code, request.url + ": " + why);
  };
  auto response = client.send(request);
  if (!response)
    return failed(
      code_of(response.error()),
      sentence_of(response.error())
        + (response.error() == ec::unauthorized ? "; see tokens.ca_file" : ""));
  if (response->status != 200)
    return failed(
      ec::unreachable,
      fmt::format(
        "the answer has the status {}{}", response->status,
        response->status / 100 == 3 ? "; write the URL to which it redirects" : ""));
  auto document = cluster::read_key_document(response->body);
  if (!document)
    return failed(ec::malformed, sentence_of(document.error()));
  return fetched_keys{std::move(*document), std::move(response->body)};
}

/// OpenID Connect Discovery 1.0, 4.3.
error check_configuration(const cluster::key_document& x, const key_source& from) {
  if (x.issuer != from.issuer)
    return fail(
      ec::malformed, fmt::format(
                       "{}: the issuer is {} there, not '{}'", from.url,
                       quoted_answer(x.issuer), from.issuer));
  auto why = cluster::check_key_url(x.jwks_uri);
  // Otherwise a provider could make the node send requests to the services of its own machine.
  if (!why && from.url.starts_with("https://") && !x.jwks_uri.starts_with("https://"))
    why = fail(ec::malformed, "the URL must begin with https://");
  if (!why)
    return {};
  return fail(
    ec::malformed, fmt::format(
                     "{}: its jwks_uri is {}, but {}", from.url,
                     quoted_answer(x.jwks_uri), sentence_of(why)));
}

} // namespace

std::vector<key_source> sources_of(const std::vector<cluster::token_issuer>& issuers) {
  auto result = std::vector<key_source>{};
  for (const auto& x : issuers)
    if (
      !x.jwks_uri.empty()
      && std::ranges::count(result, x.jwks_uri, &key_source::url) == 0)
      result.push_back({x.name, x.issuer, x.jwks_uri});
  return result;
}

expected<fetched_keys> fetch_keys(
  actors::web_client& client, const key_source& from, const cluster::token_config& config,
  const actors::cancellation& is_cancelled) {
  auto request = actors::web_request{
    .url = from.url,
    .headers = {"accept: application/json, application/jwk-set+json"},
    .ca_file = config.ca_file,
    .deadline = config.keys_deadline,
    .silence_max = config.keys_deadline,
    .response_bytes_max = key_set_bytes_max,
    .is_cancelled = is_cancelled};
  auto first = fetch_document(client, request);
  if (!first || first->set.jwks_uri.empty())
    return first;
  if (auto why = check_configuration(first->set, from))
    return why;
  request.url = first->set.jwks_uri;
  auto second = fetch_document(client, request);
  if (second && !second->set.jwks_uri.empty())
    return fail(ec::malformed, request.url + ": the answer has no 'keys'");
  return second;
}

std::string problem_of(const expected<fetched_keys>& x, const key_source& from) {
  if (!x)
    return parts::printable(sentence_of(x.error()));
  return x->set.keys.empty() ? from.url + ": " + x->set.why_none : "";
}

} // namespace troupe::router
