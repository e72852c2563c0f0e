#include "storage/slots/mover_config.hpp"

#include "storage/model/record.hpp"

namespace troupe::storage {

const std::vector<config_key>& mover_config::keys() {
  using namespace std::chrono_literals;
  using c = mover_config;
  constexpr auto key = config_section<c>{"slots"};
  static const auto result = std::vector{
    key(
      "at_once", &c::slots_at_once, {1, slot_count},
      "Number of slots that move to another shard together. Their clients wait for some "
      "milliseconds at the end. More finish sooner; with fewer, less is copied again after "
      "a failure."),
    key(
      "page_bytes", &c::page_bytes, {kib(1), mib(1)},
      "Amount of rows that is copied with one request. Larger copies faster; smaller delays "
      "the clients of both shards less."),
    key(
      "rate", &c::rate, {kib(64), gib(64)},
      "Largest amount of stored rows that is copied in a second while slots move."),
    key(
      "step_max", &c::step_max, {100ms, 1min},
      "If a shard does not answer for this long, the move is aborted and begun again later. "
      "Clients of the moving slots may wait for as long, so keep it below resp.deadline."),
    key(
      "retry_after", &c::retry_after, {10ms, 1min},
      "Pause before a move that has failed is tried again.")};
  return result;
}

} // namespace troupe::storage
