/// Lets any actor send one read or write to a storage shard, through the node's shared client.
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
  // The client enforces the request's deadline. This timeout only covers the client's death.
  const auto timeout = 2 * x.time_left;
  self->request(client, timeout, std::move(x))
    .then(
      [done](data_reply& reply) { done(std::move(reply)); },
      [done](const error& why) { done(actors::ours(why)); });
}

} // namespace troupe::router
