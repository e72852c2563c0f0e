/// Lets any actor call the management rpcs (rpc.hpp) of its own node, which the admin actor serves.
#pragma once

#include "actors/base/error.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/directory.hpp"
#include "actors/parts/messages.hpp"
#include "actors/parts/rpc.hpp"

#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::parts {

/// Sends the Protobuf request `query` to the admin actor, found in the node's registry `names`.
/// Calls `done` in the actor `self` with the reply or an error: ec::wrong_state during startup.
template <class Query, class Self>
void ask_admin(
  Self* self, const actors::directory& names, const Query& query, duration deadline,
  receiver<typename Query::Reply> done) {
  const auto admin = caf::actor_cast<admin_actor>(names.find(admin_name));
  if (!admin)
    return done(fail(ec::wrong_state, "the node is starting"));
  self
    ->request(
      admin, deadline,
      admin_request{method_of(Query::descriptor()), serialize(query), deadline})
    .then(
      [done](const admin_reply& x) {
        auto reply = typename Query::Reply{};
        if (parse(x.body, reply))
          done(std::move(reply));
        else
          done(fail(ec::malformed, "the reply does not parse"));
      },
      [done](const error& why) { done(actors::ours(why)); });
}

} // namespace troupe::parts
