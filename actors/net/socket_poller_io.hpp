/// Reports through epoll when sockets become readable or writable. Runs on its context's thread.
///
/// Asio needs a system call for each wait. Here a socket is registered once. Input events come
/// straight from the event loop's epoll instance, which does not report the end of the input. So
/// the rare events (end of input, writable again) come from a second epoll instance, which Asio
/// watches like a socket.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/net/asio_input_watch.hpp"
#include "actors/net/port_budget.hpp"

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

namespace troupe::actors {

/// Receives the events of a socket.
class socket_owner : public noncopyable {
public:
  socket_owner() = default;

  /// Reports new input. `ended` is true if no more will follow or the connection is broken. The
  /// same input may be reported twice, first without `ended`.
  virtual void input_arrived(bool ended) = 0;

  /// The socket is writable again after its send buffer was full.
  virtual void output_possible() = 0;

  /// Called inside the `catch` when a function above has thrown. The default rethrows, which ends
  /// the process.
  virtual void failed() { throw; }

protected:
  ~socket_owner() = default;
};

class socket_poller : public noncopyable {
public:
  /// @pre `context` outlives the poller.
  explicit socket_poller(boost::asio::io_context& context);

  /// Sets the quota to which each `socket_stream` of this poller charges its descriptor and memory.
  /// @pre `account` is null or outlives the streams.
  void charge_to(port_account* account) { account_ = account; }
  [[nodiscard]] port_account* account() const { return account_; }
  [[nodiscard]] auto executor() { return events_.get_executor(); }

  /// Reports events of `descriptor` until `remove`. Returns false if the system refuses. `owner`
  /// must live until `remove`. Reports only new input: use `report_soon` if some is left unread.
  [[nodiscard]] bool add(int descriptor, socket_owner& owner);

  /// Schedules another `input_arrived` for the socket. It runs after this call has returned.
  void report_soon(int descriptor);

  /// Unregisters `descriptor`, and drops its pending events. Call it before closing the socket.
  void remove(int descriptor);

  /// Stops all reports. Call it before destroying a poller whose context keeps running.
  void close();

private:
  struct entry {
    socket_owner* owner = nullptr;
    std::uint32_t generation = 0;
    std::unique_ptr<input_watch> input{};
  };

  /// Identifies a socket. `generation` exposes stale events after a descriptor was reused.
  struct ticket {
    std::uint32_t descriptor = 0;
    std::uint32_t generation = 0;
  };

  template <class Event>
  void tell(ticket about, const Event& event);
  void tell_input(ticket about, bool ended);
  void watch();
  void handle_events();
  void plan_reports();
  void handle_reports();
  [[nodiscard]] socket_owner* owner_of(ticket x) const;

  boost::asio::io_context& context_;
  port_account* account_ = nullptr;
  std::vector<entry> entries_; // By descriptor.
  std::deque<ticket> reports_; // For `report_soon`.
  bool has_planned_ = false;   // `handle_reports` will run.
  boost::asio::posix::stream_descriptor events_;
};

} // namespace troupe::actors
