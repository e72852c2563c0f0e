#include "apps/lab/world/progress_probe.hpp"

#include "apps/inject/injected_fault.hpp"
#include "apps/lab/world/ask.hpp"
#include "monitor/alerts/alerts_actor.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/redis/commands/data_command.hpp"
#include "storage/model/key_slot.hpp"

#include <chrono>
#include <string>

namespace troupe::lab {

namespace {

constexpr auto steady_request_every = duration{std::chrono::milliseconds{100}};
constexpr auto steady_deadline = duration{std::chrono::seconds{2}};
constexpr auto steady_key_count = std::uint64_t{64}; // Enough to reach each shard.
constexpr auto alerts_asked_every = duration{std::chrono::seconds{1}};

} // namespace

void progress_probe::start() {
  send_requests();
  ask_for_alerts();
}

void progress_probe::send_requests() {
  if (stopped_)
    return;
  for (const auto& x : *in_.machines)
    send_request(*x);
  in_.engine->after(steady_request_every, [this] { send_requests(); });
}

void progress_probe::send_request(const machine& through) {
  const auto note = [this, &through, begun = in_.engine->now()](bool has_failed) {
    requests_.push_back({through.name(), begun, in_.engine->now(), has_failed});
  };
  const auto client = through.up() ? through.find<router::data_client_actor>()
                                   : router::data_client_actor{};
  if (!client)
    return note(true);
  const auto send = [&](auto request, const std::vector<std::string_view>& words) {
    request.in = storage::key_slot(words.at(1));
    request.what = router::redis::encode_request(words);
    request.time_left = steady_deadline;
    ask<router::data_reply>(
      in_.engine->system(), client, 2 * steady_deadline, std::move(request),
      [note](const router::data_reply&) { note(false); },
      [note](const error&) { note(true); });
  };
  const auto key = "steady" + std::to_string(random_.below(steady_key_count));
  if (random_.chance(0.5)) {
    auto request = router::data_read_request{};
    request.keys = {key};
    request.level = storage::read_level::lease;
    return send(std::move(request), {"get", key});
  }
  // Some values do not pass a wrong MTU.
  const auto value
    = std::string(random_.chance(0.2) ? apps::wrong_mtu_bytes + 1 : 8, 'v');
  send(router::data_write_request{}, {"set", key, value});
}

void progress_probe::ask_for_alerts() {
  if (stopped_)
    return;
  for (const auto& x : *in_.machines)
    if (
      const auto actor
      = x->up() ? x->find<monitor::alerts_actor>() : monitor::alerts_actor{})
      ask<monitor::alert_list>(
        in_.engine->system(), actor, alerts_asked_every,
        monitor::list_alerts{alerts_asked_every / 2},
        [this, name = x->name()](const monitor::alert_list& listed) {
          for (const auto& each : listed.alerts)
            alerts_.push_back(
              {in_.engine->now(), name, monitor::condition_of(each.what),
               monitor::subject_of(each.what), each.what.text});
        },
        [](const error&) {});
  in_.engine->after(alerts_asked_every, [this] { ask_for_alerts(); });
}

progress_verdict
progress_probe::judge(const progress_bounds& bounds, const lasting_fault& fault) const {
  auto nodes = std::vector<std::string>{};
  for (const auto& x : *in_.machines)
    nodes.push_back(x->name());
  return judge_progress(bounds, fault, nodes, requests_, alerts_);
}

} // namespace troupe::lab
