/// Sends one read or write to a shard through the node's `data_client_actor`, for actors that have
/// no `data_client` of their own.
#pragma once

#include "actors/engine/behavior.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/data/rows_answered.hpp"

#include <utility>

namespace troupe::router {

/// `Request` is a data_read_request or a data_write_request. `done` runs in `self`.
template <class Self, class Request>
void ask_data(
  Self* self, const data_client_actor& client, Request x, const rows_answered& done) {
  // The client keeps the deadline. This one only covers its death.
  const auto timeout = 2 * x.time_left;
  self->request(client, timeout, std::move(x))
    .then(
      [done](data_reply& reply) { done(std::move(reply)); },
      [done](const error& why) { done(actors::ours(why)); });
}

} // namespace troupe::router
