#include "monitor/http/health_io.hpp"

#include "monitor/health/data_check_actor.hpp"

#include <string>

#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::monitor {

namespace {

router::http_response
data_health_of(const parts::health& health, const unreached_shards& x) {
  const auto is_well = health.ready && x && x->empty();
  const auto detail = x ? fmt::format(R"("unreached_shards": [{}])", fmt::join(*x, ", "))
                        : R"("why": )" + parts::json_text(sentence_of(x.error()));
  return {
    is_well ? 200U : 503U,
    "application/json",
    fmt::format(
      "{{\"phase\": {}, \"data\": {}, {}}}\n", parts::json_text(health.phase), is_well,
      detail),
    {}};
}

} // namespace

router::http_response show_health(const parts::environment& in) {
  const auto health = in.board->get<parts::health>();
  return {
    health.ready ? 200U : 503U,
    "application/json",
    R"({"phase": )" + parts::json_text(health.phase) + "}\n",
    {}};
}

bool asks_for_data(std::string_view target) {
  for (auto at = target.find('?'); at != std::string_view::npos; at = target.find('&')) {
    target.remove_prefix(at + 1);
    if (target.substr(0, target.find_first_of("&=")) == "data")
      return true;
  }
  return false;
}

void show_data_health(
  const parts::environment& in, const router::http_responder& respond) {
  const auto health = in.board->get<parts::health>();
  const auto checker = in.board->get<data_check_actor>();
  if (!health.ready || !checker)
    return respond(
      data_health_of(health, fail(ec::wrong_state, "this node is not ready")));
  caf::anon_send(checker, check_data{[health, respond](const unreached_shards& x) {
                   respond(data_health_of(health, x));
                 }});
}

} // namespace troupe::monitor
