#include "apps/inject/injected_fault.hpp"

#include "actors/base/config.hpp"
#include "actors/base/containers.hpp"

#include <utility>

namespace troupe::apps {

namespace {

constexpr auto none = duration::zero();

error refused(std::string what) { return fail(ec::invalid_argument, std::move(what)); }

error as_argument(const error& why) { return why ? refused(sentence_of(why)) : error{}; }

bool has_ratio(fault_kind x) { return x == fault_kind::reset || x == fault_kind::loss; }

error check_length(const injected_fault& x, duration longest) {
  if (x.length == none)
    return x.kind == fault_kind::pause
             ? refused("a pause needs a length: nothing can end it early; add --for 5s")
             : error{};
  constexpr auto shortest = std::chrono::milliseconds{1};
  if (auto failure = check_range("--for", x.length, shortest, longest))
    return refused(
      sentence_of(failure) + " (node.inject_max of the node bounds every fault)");
  return {};
}

error check_values(const injected_fault& x) {
  const auto name = std::string{to_string(x.kind)};
  if (has_ratio(x.kind))
    return x.ratio > 0 && x.ratio <= 1
             ? error{}
             : refused(
               name + " is given " + to_text(x.ratio)
               + "; it takes a probability above 0 and at most 1, as 0.01");
  if (x.kind == fault_kind::delay)
    return x.delay == none && x.jitter == none
             ? refused("delay needs a time, as 50ms")
             : as_argument(first_error(
               {check_range("delay", x.delay, none, injected_delay_max),
                check_range("--jitter", x.jitter, none, injected_delay_max)}));
  if (x.kind == fault_kind::slow_disk)
    return x.stall == none
             ? refused("slow_disk needs a time, as 200ms")
             : as_argument(check_range("slow_disk", x.stall, none, injected_delay_max));
  if (x.kind == fault_kind::starve)
    return x.stall == none ? refused(
             "starve needs the time for which it stops the process in each 100 ms, as 80ms")
                           : as_argument(
                             check_range("starve", x.stall, none, starve_stop_max));
  if (x.kind == fault_kind::wall_jump)
    return x.jump == none ? refused("wall_jump needs a time, as 24h")
           : x.jump < -injected_jump_max || x.jump > injected_jump_max
             ? refused("wall_jump is given more than a year")
             : error{};
  if (x.kind == fault_kind::end_actor && x.actor.empty())
    return refused(
      "end_actor needs a node and an actor of 'tree', as in 'end_actor n1 jobs'");
  if (x.kind == fault_kind::end_actor && x.length != none)
    return refused(
      "end_actor takes no --for: the actor's supervisor decides when it starts");
  return has_element(injectable_faults, x.kind)
           ? error{}
           : refused("a live node cannot be ordered to have the fault " + name);
}

} // namespace

bool disturbs_links(fault_kind x) {
  return has_ratio(x) || x == fault_kind::delay || x == fault_kind::one_way
         || x == fault_kind::partition || x == fault_kind::wrong_mtu;
}

error check(const injected_fault& x, duration longest) {
  auto failure = check_values(x);
  return failure ? failure : check_length(x, longest);
}

std::string parameters_of(const injected_fault& x) {
  if (has_ratio(x.kind))
    return to_text(x.ratio);
  if (x.kind == fault_kind::delay)
    return to_text(x.delay)
           + (x.jitter > none ? ", up to " + to_text(x.jitter) + " more" : "");
  if (x.kind == fault_kind::wall_jump)
    return x.jump < none ? to_text(-x.jump) + " behind" : to_text(x.jump) + " ahead";
  if (x.kind == fault_kind::starve)
    return to_text(x.stall) + " of each " + to_text(starve_period);
  return x.kind == fault_kind::slow_disk ? to_text(x.stall) + " each sync" : x.actor;
}

} // namespace troupe::apps
