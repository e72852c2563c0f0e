#include "apps/lab/world/world_stage.hpp"

#include "actors/parts/messages.hpp"
#include "actors/sim/clock.hpp"
#include "apps/lab/world/ask.hpp"

#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

constexpr auto last_notes_max = std::size_t{30};
constexpr auto operator_deadline = duration{std::chrono::seconds{2}};

} // namespace

wall_point world_stage::wall_time() {
  return sim::virtual_clock{in_.engine->system(), {}}.wall_time() + *in_.skipped_time;
}

void world_stage::note(const std::string& kind, const std::string& what) {
  in_.trace->add(now(), "app", kind, what);
  if (kind == "check") // Its repeats must not displace the calls of the steps.
    check_notes_.clear();
  auto& notes = kind == "check" || !check_notes_.empty() ? check_notes_ : notes_;
  notes.push_back(fmt::format("{} app {} {}", now().count(), kind, what));
  if (notes.size() > last_notes_max)
    notes.pop_front();
}

std::vector<std::string> world_stage::last_notes() const {
  auto result = std::vector(notes_.begin(), notes_.end());
  result.insert(result.end(), check_notes_.begin(), check_notes_.end());
  return result;
}

const machine* world_stage::any_usable_node() {
  auto usable = std::vector<const machine*>{};
  for (const auto& x : *in_.machines)
    if (takes_calls(*x))
      usable.push_back(x.get());
  return usable.empty() ? nullptr : usable[random_.below(usable.size())];
}

void world_stage::administer(
  const std::string& method, const std::string& request,
  const std::function<void(const expected<std::string>&)>& done) {
  const auto* through = any_usable_node();
  const auto admin = through != nullptr ? admin_of(*through) : parts::admin_actor{};
  if (!admin)
    return after({}, [done] { done(fail(ec::unreachable, "no node is up")); });
  ask<parts::admin_reply>(
    in_.engine->system(), admin, 2 * operator_deadline,
    parts::admin_request{method, request, operator_deadline},
    [done](parts::admin_reply& x) { done(std::move(x.body)); },
    [done](error& why) { done(std::move(why)); });
}

void world_stage::call(
  const std::string& service, router::call_request what, router::call_ended done) {
  const auto* through = any_usable_node();
  if (through == nullptr) {
    after({}, [done] { done(fail(ec::unreachable, "no node is up")); });
    return;
  }
  const auto dead = [through, life = through->life_count()] {
    return !through->up() || through->life_count() != life;
  };
  call_service(
    in_.engine->system(), *through, service, std::move(what),
    [done, dead](expected<router::call_answer> x) {
      done(x && dead() ? fail(ec::stopping, "the node was killed") : std::move(x));
    });
}

} // namespace troupe::lab
