/// Reports new input of a socket from Asio's own epoll instance, without a system call.
///
/// Asio's public waits call `epoll_ctl` each time, and its reads end with an extra read that finds
/// nothing. So this class uses Asio's internal reactor. Use it on the thread that runs the context.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <functional>
#include <memory>

#include <boost/asio/io_context.hpp>

namespace troupe::actors {

class input_watch : public noncopyable {
public:
  /// Starts watching the socket `descriptor`; returns null if epoll refuses it. Calls `arrived` on
  /// new input and at the end of the connection. Two events may be reported as one. `arrived` may
  /// destroy the watch.
  /// @pre `context` outlives the watch, and the descriptor stays open until the watch is destroyed.
  [[nodiscard]] static std::unique_ptr<input_watch>
  of(boost::asio::io_context& context, int descriptor, std::function<void()> arrived);

  ~input_watch();

private:
  class operation;

  explicit input_watch(operation& x) : operation_{x} {}

  operation& operation_; // Belongs to the reactor.
};

} // namespace troupe::actors
