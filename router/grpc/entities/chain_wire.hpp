/// Writes a *chain* for a worker: a turn that is due, and the calls that wait behind it. Also decides
/// how long the chains of a method may be.
#pragma once

#include "router/actors/entities/entity_host.hpp"
#include "router/calls/admission.hpp"
#include "router/grpc/entities/effects_wire.hpp"
#include "router/grpc/entities/sent_chain.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace troupe::router::grpc {

/// What gRPC servers accept by default.
inline constexpr auto turn_bytes_max = std::size_t{4} << 20U;

/// What is known about one method.
struct method_record {
  std::string full_name;
  usual_time answer_time{};
  std::size_t chain_turns_max = 4;
};

struct chain_source {
  entity_host& host;
  const std::vector<method_record>& records; ///< In the order of the host's methods.
  const active_entity& in;
  wall_point wall_time;
  time_point now;
  sip_key secret{}; ///< For the seeds of flows.
};

/// Appends a turn for `call`, without its request and its state.
code_v1::Turn& add_turn(
  code_v1::Chain& to, const invocation& call, std::size_t method,
  const chain_source& from);

/// Appends up to `count_max` waiting calls, and notes them in `sent`. `to` has `bytes` so far.
void add_upcoming_turns(
  code_v1::Chain& to, sent_chain& sent, std::size_t count_max, std::size_t bytes,
  const chain_source& from);

/// Adapts the length of the method's chains, after `count` turns of `chain` have been answered.
void adapt_chains(
  method_record& method, const sent_chain& chain, std::size_t count, bool needs_rows);

} // namespace troupe::router::grpc
