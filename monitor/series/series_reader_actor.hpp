/// Answers queries about the metrics of the cluster from the rows in the shards.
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
  duration within{};
};

struct series_answer {
  series_table table;
  std::vector<std::string> problems; ///< Why the table is not complete. For people.
};

using series_reader_actor = caf::typed_actor<
  // Answers in time, with what the shards have answered by then. Fails if they do not even say
  // which nodes there are.
  caf::replies_to<read_series>::with<series_answer>>;

/// Spawn function.
/// @pre `context` outlives the actor.
series_reader_actor::behavior_type make_series_reader(
  series_reader_actor::pointer self, const actors::actor_context* context,
  const router::data_client_actor& data);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::read_series)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::series_answer)
