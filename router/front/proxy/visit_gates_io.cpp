// The named limits and the waiting room of a route. Part of `front_visit`.
#include "router/front/proxy/visit_io.hpp"

#include <utility>

namespace troupe::router {

void front_visit::pass_gates() {
  const auto& route = *walk_.route();
  const auto& gates = tools_.gates;
  if (!route.named_limits.empty() && gates.limits != nullptr)
    if (!std::exchange(has_met_limits_, true))
      return ask_gate(*gates.limits);
  if (!route.room.empty() && gates.room != nullptr)
    if (!std::exchange(has_met_room_, true))
      return ask_gate(*gates.room);
  if (walk_.needs_password())
    return check_password();
  find_file();
}

void front_visit::ask_gate(front_gate& gate) {
  const auto wait = [this]() -> gate_reply {
    return [this, &loop = tools_.loop, life = life()](gate_verdict x) {
      loop.post([this, life, x = std::move(x)] {
        if (!life.expired())
          guarded([&] { take_verdict(x); });
      });
    };
  };
  const auto verdict = gate.check(
    {about_.plan->rules(), *walk_.route(), walk_.facts(), about_.since, wait});
  if (verdict)
    take_verdict(*verdict);
}

void front_visit::take_verdict(const gate_verdict& x) {
  added_fields_ += x.fields;
  if (x.answer)
    return answer(*x.answer);
  if (x.status != 0)
    return fail({x.status});
  pass_gates();
}

} // namespace troupe::router
