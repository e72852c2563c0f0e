/// Looks into the queue of handlers of an Asio context.
///
/// Asio's `poll_one` calls `epoll_wait` whenever it has handled all events of the last such
/// call, and no public function says when that is. So a loop could not end its turn without
/// one more system call.
#pragma once

#include <boost/asio/io_context.hpp>

namespace troupe::actors {

class handler_queue {
public:
  /// @pre `context` outlives it.
  explicit handler_queue(boost::asio::io_context& context);

  /// Whether `poll_one` would run a handler without asking the system for events.
  /// @pre no other thread runs the context.
  [[nodiscard]] bool has_ready_handler() const;

private:
  boost::asio::detail::scheduler& scheduler_;
};

} // namespace troupe::actors
