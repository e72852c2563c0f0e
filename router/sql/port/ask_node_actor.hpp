/// Lets the port, which is no actor, ask the questions that its node answers.
#pragma once

#include "actors/parts/ask_admin_actor.hpp"
#include "actors/parts/part.hpp"

#include <utility>

#include <caf/event_based_actor.hpp>

namespace troupe::sql {

/// Calls `done` once, on any thread.
template <class Query>
void ask_node_of_port(
  const parts::environment& in, const Query& query, duration deadline,
  parts::receiver<typename Query::Reply> done) {
  in.engine->spawn([names = in.names, query, deadline,
                    done = std::move(done)](caf::event_based_actor* self) {
    parts::ask_admin(self, *names, query, deadline, done);
  });
}

} // namespace troupe::sql
