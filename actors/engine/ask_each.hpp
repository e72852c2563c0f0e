/// Sends the same request to several actors and waits for all answers.
#pragma once

#include "actors/base/time.hpp"
#include "actors/engine/behavior.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include <caf/type_id.hpp>

namespace troupe::actors {

/// Sends `question` to all `actors`, which answer with `caf::ok_atom`. When each has
/// answered, has failed or has missed `deadline`, calls `done` in the actor `self`. Its
/// argument is the last error, or none if all succeeded.
template <class Self, class Handle, class... Question>
void ask_each(
  Self self, const std::vector<Handle>& actors, duration deadline,
  std::function<void(const error&)> done, const Question&... question) {
  struct answers {
    std::function<void(const error&)> done;
    std::size_t missing = 0;
    error failure;

    void take(const error& why) {
      if (why)
        failure = ours(why);
      if (--missing == 0)
        done(failure);
    }
  };
  if (actors.empty())
    return done({});
  auto all = std::make_shared<answers>(answers{std::move(done), actors.size(), {}});
  for (const auto& actor : actors)
    self->request(actor, deadline, question...)
      .then(
        [all](caf::ok_atom) { all->take({}); },
        [all](const error& why) { all->take(why); });
}

} // namespace troupe::actors
