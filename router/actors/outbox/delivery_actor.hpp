/// Makes the calls that deliver the stored messages of one service, in the name of that service.
/// The dispatcher hands over the calls in batches, and gets their results in batches.
#pragma once

#include "router/actors/outbox/outbox_keys.hpp"
#include "router/calls/service_client.hpp"
#include "router/rules/message_terms.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::router {

/// Names the message of a delivery.
struct delivery_source {
  shard_id shard;
  std::uint64_t mastership = 0; ///< The dispatcher's term as master of the shard.
  message_place row;
};

struct delivery_call {
  delivery_source of;
  std::string service;
  call_request request; ///< Has an id.
  bool wants_reply = false;
};

/// The calls begin in this order. Each gets one result, at about `deadline` at the latest, unless
/// it has the longer deadline of a message (message_calls.hpp).
struct delivery_calls {
  std::vector<delivery_call> all;
  time_point deadline;
};

struct delivery_result {
  delivery_source of;
  error why;                            ///< None: the message has arrived.
  std::optional<std::string> reply{};   ///< None: it is too large, or not wanted.
  std::optional<message_terms> terms{}; ///< With `why`, if a provider has the method.
};

struct delivery_results {
  std::vector<delivery_result> all;
};

using delivery_actor = caf::typed_actor<caf::reacts_to<delivery_calls>>;

/// Starts the actor for the service `sender`, linked to `dispatcher`.
/// @pre `dispatcher` takes `delivery_results`, and `environment` outlives the actor.
[[nodiscard]] delivery_actor spawn_delivery(
  caf::scheduled_actor* dispatcher, const service_client_environment* environment,
  const std::string& sender, random_source random);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::delivery_calls)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::delivery_results)
