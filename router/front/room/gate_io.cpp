#include "router/front/room/gate_io.hpp"

#include "actors/base/containers.hpp"
#include "router/front/room/ticket.hpp"
#include "router/http/cookies.hpp"

#include <cstddef>
#include <utility>

namespace troupe::router::front {

shared_room::shared_room(
  std::string name, room_machine machine, const actors::node_clock& clock,
  metrics_registry& metrics)
    : name_{std::move(name)}, cookie_{cookie_of_room(name_)}, clock_{clock},
      waiting_{metrics.own_gauge(
        "troupe_router_front_room_waiting_visitors",
        "Numbers of a waiting room that are not called yet, in the whole cluster.",
        {{"room", name_}})},
      active_{metrics.own_gauge(
        "troupe_router_front_room_active_visitors",
        "Passes of a waiting room that have not ended, in the whole cluster.",
        {{"room", name_}})},
      waits_{metrics.make_counter(
        "troupe_router_front_room_waits_total",
        "Responses with the status 503 that tell a visitor to wait for a turn.")},
      machine_{std::move(machine)} {
  constexpr auto outcomes
    = std::array{"passed", "admitted", "waiting", "early", "unavailable"};
  for (std::size_t i = 0; i < outcomes.size(); ++i)
    requests_.at(i) = metrics.own_counter(
      "troupe_router_front_room_requests_total", "Requests at a waiting room.",
      {{"room", name_}, {"outcome", outcomes.at(i)}});
}

void shared_room::rule_is(const room_rule& x) {
  const auto lock = std::lock_guard{mutex_};
  machine_.rule_is(x);
}

gate_verdict shared_room::verdict_of(const room_decision& x, const room_client& client) {
  requests_.at(static_cast<std::size_t>(x.outcome))->add();
  if (x.outcome == room_outcome::waiting || x.outcome == room_outcome::early)
    waits_.add();
  auto response = response_of_room(name_, x, client);
  auto result = gate_verdict{
    .answer = std::move(response.answer), .fields = std::move(response.fields)};
  if (result.answer && client.wants_page)
    result.fill_page = [x](std::string_view page) { return filled_room_page(page, x); };
  return result;
}

std::optional<gate_verdict> shared_room::check(const gate_request& x, bool can_hold) {
  const auto& head = *x.info.head;
  const auto client = room_client{
    head.find("accept").find("text/html") != std::string_view::npos, x.info.is_encrypted};
  auto lock = std::unique_lock{mutex_};
  if (has_ended_)
    return gate_verdict{};
  const auto session = session_of(head, machine_.rule().session_cookie);
  const auto visitor = room_visitor{cookie_of(head, cookie_), session};
  const auto at = moment();
  const auto decision = machine_.decide(visitor, at);
  if (const auto id = !decision && can_hold ? machine_.hold(visitor, at) : std::nullopt) {
    held_.emplace(*id, waiting_client{client, x.wait()});
    return std::nullopt;
  }
  lock.unlock();
  return verdict_of(decision.value_or(room_decision{}), client);
}

room_machine::output shared_room::take(const event& x) {
  auto lock = std::unique_lock{mutex_};
  if (has_ended_)
    return {};
  const auto at = moment();
  auto result = x(machine_, at);
  if (const auto* line = machine_.line(at.now)) {
    waiting_->set(static_cast<double>(line->waiting()));
    active_->set(static_cast<double>(line->active()));
  }
  const auto answers = std::exchange(result.answers, {});
  auto clients = std::vector<waiting_client>{};
  clients.reserve(answers.size());
  for (const auto& each : answers)
    clients.push_back(std::move(held_.extract(each.request).mapped()));
  lock.unlock();
  for (std::size_t i = 0; i < answers.size(); ++i)
    clients[i].reply(verdict_of(answers[i].decision, clients[i].client));
  return result;
}

void shared_room::end() {
  auto lock = std::unique_lock{mutex_};
  has_ended_ = true;
  const auto held = std::exchange(held_, {});
  lock.unlock();
  for (const auto& each : held)
    each.second.reply({});
}

room_status shared_room::status() {
  const auto lock = std::lock_guard{mutex_};
  const auto now = clock_.now();
  auto result = room_status{machine_.rule()};
  if (const auto* line = machine_.line(now))
    result.line = *line;
  if (const auto heard = machine_.heard_at())
    result.age = now - *heard;
  return result;
}

room_gate::room_gate(
  const actors::node_clock& clock, metrics_registry& metrics, random_source random,
  std::function<void()> wake)
    : clock_{clock}, metrics_{metrics}, wake_{std::move(wake)}, random_{random} {}

void room_gate::rules_are(const front::rules& rules) {
  auto lock = std::unique_lock{mutex_};
  auto former = std::exchange(rooms_, {});
  for (const auto& [name, rule] : rules.rooms) {
    rooms_.insert(former.extract(name));
    auto& room = rooms_[name];
    if (room)
      room->rule_is(rule);
    else
      room = std::make_shared<shared_room>(
        name, room_machine{rule, random_.fork()}, clock_, metrics_);
  }
  lock.unlock();
  for (const auto& each : former)
    each.second->end();
  if (!rules.rooms.empty())
    wake();
}

std::optional<gate_verdict> room_gate::check(const gate_request& x) {
  auto lock = std::unique_lock{mutex_};
  const auto room = find_or(rooms_, x.route.room);
  lock.unlock();
  if (!room) // The request has the former rules.
    return gate_verdict{};
  auto result = room->check(x, has_actor_);
  if (!result)
    wake();
  return result;
}

void room_gate::wake() {
  if (has_actor_ && !is_waking_.exchange(true))
    wake_();
}

std::vector<std::shared_ptr<shared_room>> room_gate::woken() {
  is_waking_ = false;
  has_actor_ = true;
  return all();
}

std::vector<std::shared_ptr<shared_room>> room_gate::all() const {
  const auto lock = std::lock_guard{mutex_};
  auto result = std::vector<std::shared_ptr<shared_room>>{};
  for (const auto& each : rooms_)
    result.push_back(each.second);
  return result;
}

} // namespace troupe::router::front
