#include "apps/inject/fault_wire.hpp"

#include <algorithm>

namespace troupe::apps {

void to_wire(const injected_fault& x, inject_v1::InjectedFault& out) {
  out.set_kind(static_cast<std::uint32_t>(x.kind));
  for (const auto& peer : x.peers)
    out.add_peers(peer.value());
  out.set_ratio(x.ratio);
  out.set_delay_ns(x.delay.count());
  out.set_jitter_ns(x.jitter.count());
  out.set_stall_ns(x.stall.count());
  out.set_length_ns(x.length.count());
  out.set_jump_ns(x.jump.count());
  out.set_actor(x.actor);
}

bool from_wire(const inject_v1::InjectedFault& in, injected_fault& out) {
  const auto kind = std::ranges::find_if(injectable_faults, [&](fault_kind x) {
    return static_cast<std::uint32_t>(x) == in.kind();
  });
  if (kind == injectable_faults.end())
    return false;
  out.kind = *kind;
  for (const auto& peer : in.peers())
    out.peers.emplace_back(peer);
  out.ratio = in.ratio();
  out.delay = duration{in.delay_ns()};
  out.jitter = duration{in.jitter_ns()};
  out.stall = duration{in.stall_ns()};
  out.length = duration{in.length_ns()};
  out.jump = duration{in.jump_ns()};
  out.actor = in.actor();
  return true;
}

inject_v1::InjectCommand inject_command_of(const injected_fault& x) {
  auto result = inject_v1::InjectCommand{};
  to_wire(x, *result.mutable_what());
  return result;
}

} // namespace troupe::apps
