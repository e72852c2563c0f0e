/// The streams that a program reads through a `troupe::connection`.
///
/// The threads of the connection keep a question open at the node for each stream
/// (router/calls/stream_relay_actor.hpp). So a stream stays alive while the program does other
/// things. The program's own thread calls all functions.
#pragma once

#include "actors/base/random.hpp"
#include "apps/base/connection.hpp"
#include "apps/kit/stream_inboxes.hpp"

#include <functional>
#include <memory>
#include <string>

namespace troupe::apps {

class connection_streams {
public:
  /// Lets the program's thread run a function when it waits next. Must be thread-safe.
  using poster = std::function<void(std::function<void()>)>;

  /// @pre `node` outlives this object.
  connection_streams(connection& node, poster post);
  connection_streams(const connection_streams&) = delete;
  connection_streams& operator=(const connection_streams&) = delete;
  ~connection_streams();

  [[nodiscard]] stream<std::string> open(detail::outgoing_call what);
  [[nodiscard]] bool empty() const { return inboxes_.empty(); }

private:
  class asker;

  random_source tickets_{entropy_seed()};
  stream_inboxes inboxes_;
  std::shared_ptr<asker> asker_;
};

} // namespace troupe::apps
