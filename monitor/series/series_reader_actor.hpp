/// The actor that answers queries for the cluster's metrics over time, which the shards store.
#pragma once

#include "actors/engine/behavior.hpp"
#include "monitor/series/query.hpp"
#include "router/data/data_client_actor.hpp"

#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::monitor {

struct read_series {
  series_request what;
  duration within{}; ///< The time limit.
};

struct series_answer {
  series_table table;                ///< The metrics, summed by minute or hour.
  std::vector<std::string> problems; ///< Why the table is not complete. For people.
};

using series_reader_actor = caf::typed_actor<
  // Replies by the time limit, with partial data if need be. Fails if it cannot list the nodes.
  caf::replies_to<read_series>::with<series_answer>>;

/// Starts the actor; pass it to `spawn`. `data` reads the shards. `context` must outlive the actor.
series_reader_actor::behavior_type make_series_reader(
  series_reader_actor::pointer self, const actors::actor_context* context,
  const router::data_client_actor& data);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::read_series)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::series_answer)
