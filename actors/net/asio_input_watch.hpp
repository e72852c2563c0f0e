/// Reports new input of a socket from Asio's own epoll instance, without a system call.
///
/// Asio's public waits call `epoll_ctl` each time, and its reads end with one that finds
/// nothing. So this class talks to the reactor, which is not a public interface of Asio.
///
/// Runs on the loop of the context.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <functional>
#include <memory>

#include <boost/asio/io_context.hpp>

namespace troupe::actors {

class input_watch : public noncopyable {
public:
  /// Calls `arrived` each time that input has arrived, or that the connection has ended. Two
  /// events may be reported as one. `arrived` may destroy the watch.
  /// Returns null if the system refuses.
  /// @pre `context` outlives the watch, and the descriptor is closed after the watch has ended.
  [[nodiscard]] static std::unique_ptr<input_watch>
  of(boost::asio::io_context& context, int descriptor, std::function<void()> arrived);

  ~input_watch();

private:
  class operation;

  explicit input_watch(operation& x) : operation_{x} {}

  operation& operation_; // Belongs to the reactor.
};

} // namespace troupe::actors
