#include "monitor/http/api_io.hpp"

#include "monitor/http/api_actor.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

namespace troupe::monitor {

namespace {

constexpr auto api_path = std::string_view{"/api"};
constexpr auto author_bytes_max = std::size_t{64};

/// The field X-Troupe names the author, as the shell does: "ann@desk". The address is
/// added if there is no machine.
std::string author_of(const router::http_request& x, const actors::peer_proof& who) {
  auto result = x.field("x-troupe").substr(0, author_bytes_max);
  std::ranges::replace_if(
    result, [](char y) { return y <= ' ' || y > '~'; }, '?');
  return result.find('@') == std::string::npos ? result + "@" + who.address : result;
}

expected<api_request>
read_request(router::http_request x, const actors::peer_proof& who) {
  if (x.is_too_large)
    return fail(ec::too_large, "the body is larger than http.body_max");
  const auto is_post = x.method == "POST";
  if (
    is_post
    && (x.field("x-troupe").empty() || !x.field("content-type").starts_with("application/json")))
    return fail(
      ec::invalid_argument,
      "POST needs the fields 'Content-Type: application/json' and 'X-Troupe: YOUR_NAME'");
  auto path = std::string_view{x.path}.substr(api_path.size());
  path.remove_prefix(path.empty() ? 0 : 1);
  auto result = read_api_request(std::string{path}.append("?").append(x.query));
  if (!result || !is_post)
    return result;
  result->may_change = true;
  result->user = author_of(x, who);
  result->body = std::move(x.body);
  return result;
}

} // namespace

void answer_api(
  const parts::environment& in, const actors::peer_proof& who, router::http_request x,
  const router::http_responder& respond) {
  const auto is_get = x.method == "GET" || x.method == "HEAD";
  const auto answer = [respond, is_get](const api_answer& y) {
    auto fields = router::http_fields{};
    if (y.status == 405)
      fields.emplace_back("Allow", is_get ? "POST" : "GET, HEAD, POST");
    respond({y.status, "application/json", body_of(y), std::move(fields)});
  };
  if (!is_get && x.method != "POST")
    return answer(
      answer_of(fail(ec::invalid_argument, "use GET, or POST to change something"), 405));
  auto request = read_request(std::move(x), who);
  const auto api = in.locator->get<api_actor>();
  if (!request)
    answer(answer_of(request.error()));
  else if (!api)
    answer(answer_of(fail(ec::stopping, "this node is not ready; try again soon")));
  else
    send_order(api, api_command{std::move(*request), who, answer});
}

} // namespace troupe::monitor
