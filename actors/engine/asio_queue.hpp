/// Tells an event loop whether an Asio context has a handler ready, without a system call.
/// Asio's `poll_one` calls `epoll_wait` once it has handled all events of the previous call, and no
/// public function says when that is. Without this class, each iteration would cost an extra call.
#pragma once

#include <boost/asio/io_context.hpp>

namespace troupe::actors {

class handler_queue {
public:
  /// @pre `context` outlives this object.
  explicit handler_queue(boost::asio::io_context& context);

  /// Whether `poll_one` would run a handler without asking the system for events.
  /// @pre no other thread runs the context.
  [[nodiscard]] bool has_ready_handler() const;

private:
  boost::asio::detail::scheduler& scheduler_;
};

} // namespace troupe::actors
