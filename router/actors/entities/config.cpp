#include "router/actors/entities/config.hpp"

namespace troupe::router {

using namespace std::chrono_literals;

const std::vector<config_key>& entity_config::keys() {
  using c = entity_config;
  constexpr auto key = config_section<c>{"entity"};
  static const auto result = std::vector{
    key(
      "retention", &c::retention, {1s, 24h},
      "Time for which an entity recognises a call that a client repeats. Longer covers clients "
      "that retry late, and costs a row for each message and each call with a key in that time. "
      "Messages, timers and jobs count once whatever the value."),
    key(
      "replies_bytes_max", &c::replies_bytes_max, {byte_size{256}, mib(1)},
      "Size of the row with an entity's recent replies, which each of its writes contains. It "
      "has room for one caller for each 256 bytes. Further replies get a row each, which is "
      "slower. Larger suits entities with very many callers."),
    key(
      "idle_after", &c::idle_after, {10ms, 24h},
      "An entity without calls leaves the memory after this time. Longer saves reading its "
      "state again, shorter saves memory."),
    storage::or_automatic(
      &c::bytes_max,
      key.bytes(
        "bytes_max", &c::bytes_max, {mib(1), gib(64)},
        "Memory for a service's entities on a node, about 3 KiB for each and four times "
        "its state. Beyond it, those that were not called for the longest time leave the "
        "memory. With auto, all services share one part of limits.memory.")),
    key(
      "waiting_max", &c::waiting_max, {1, 1'000'000},
      "Calls that may wait for one entity; further ones fail as busy. Larger survives longer "
      "peaks and failovers, smaller tells callers sooner."),
    key(
      "timers_max", &c::timers_max, {1, 100'000},
      "Timers that one entity may have; a method that sets more fails. Each change of a "
      "timer writes about 20 bytes and the name of each timer of its entity."),
    key(
      "exceptions_max", &c::exceptions_max, {1, 1'000'000},
      "An entity whose methods throw this many exceptions in a row is refused for a while. "
      "The repeats of one call count once."),
    key(
      "refuse_for", &c::refuse_for, {1ms, 24h},
      "Time for which such an entity refuses calls. Afterwards, one more exception refuses "
      "it again."),
  };
  return result;
}

} // namespace troupe::router
