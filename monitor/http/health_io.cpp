#include "monitor/http/health_io.hpp"

#include "actors/engine/asio_watchdog.hpp"
#include "monitor/health/catch_up_actor.hpp"
#include "monitor/health/data_check_actor.hpp"
#include "storage/sickness/probe_advice.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::monitor {

namespace {

using failing_shards = expected<std::vector<std::uint32_t>>;

parts::health present_health(const parts::environment& in) {
  return actors::has_hanging_loop() ? parts::health{"hanging", false}
                                    : in.locator->get<parts::health>();
}

/// `check` and `list` are the names of fields.
router::http_response checked_health_of(
  const parts::health& health, std::string_view check, std::string_view list,
  const failing_shards& x) {
  const auto is_well = health.ready && x && x->empty();
  const auto detail = x ? fmt::format(R"("{}": [{}])", list, fmt::join(*x, ", "))
                        : R"("why": )" + parts::json_text(sentence_of(x.error()));
  return {
    is_well ? 200U : 503U,
    "application/json",
    fmt::format(
      "{{\"phase\": {}, \"{}\": {}, {}}}\n", parts::json_text(health.phase), check,
      is_well, detail),
    {}};
}

template <class Actor, class Request>
void ask_checker(
  const parts::environment& in, const std::function<void(const failing_shards&)>& done) {
  const auto checker = in.locator->get<Actor>();
  if (present_health(in).ready && checker)
    caf::anon_send(checker, Request{done});
  else
    done(fail(ec::wrong_state, "this node is not ready"));
}

void show_data_health(
  const parts::environment& in, const router::http_responder& respond) {
  ask_checker<data_check_actor, check_data>(in, [&in, respond](const failing_shards& x) {
    const auto advice = in.locator->get<std::shared_ptr<sickness::probe_advice>>();
    const auto sheds = x && x->empty() && advice && advice->fails;
    respond(checked_health_of(
      present_health(in), "data", "unreached_shards",
      sheds ? fail(ec::busy, "this node is sick; the alert node_sick says why") : x));
  });
}

/// A probe with a slip in its spelling must not pass for a plain one, which says 200 too early.
std::string plain_check_name(std::string_view text) {
  auto result = std::string{};
  for (const auto x : text)
    if (x != '-' && x != '_')
      result += x >= 'A' && x <= 'Z' ? static_cast<char>(x - 'A' + 'a') : x;
  return result;
}

} // namespace

router::http_response show_health(const parts::environment& in) {
  const auto health = present_health(in);
  return {
    health.ready ? 200U : 503U,
    "application/json",
    R"({"phase": )" + parts::json_text(health.phase) + "}\n",
    {}};
}

health_checks health_checks_of(std::string_view target) {
  auto result = health_checks{};
  for (auto at = target.find('?'); at != std::string_view::npos; at = target.find('&')) {
    target.remove_prefix(at + 1);
    const auto name = plain_check_name(target.substr(0, target.find_first_of("&=")));
    result.data = result.data || name == "data";
    result.caught_up = result.caught_up || name == "caughtup";
  }
  return result;
}

void show_checked_health(
  const parts::environment& in, health_checks checks,
  const router::http_responder& respond) {
  if (!checks.caught_up)
    return show_data_health(in, respond);
  ask_checker<catch_up_actor, check_catch_up>(
    in, [&in, checks, respond](const failing_shards& x) {
      if (checks.data && x && x->empty())
        return show_data_health(in, respond);
      respond(checked_health_of(present_health(in), "caught_up", "shards_behind", x));
    });
}

} // namespace troupe::monitor
