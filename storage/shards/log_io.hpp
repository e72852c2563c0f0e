/// Writes and syncs the node's write-ahead log asynchronously, so that the event loop continues.
/// Uses io_uring if possible, or else a thread. Use the object on the loop that has created it.
/// Call `on_this_loop`, optionally `open_ring`, `start` for each write, `leave_loop`, then `close`.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/noncopyable.hpp"

#include <functional>
#include <memory>

namespace troupe::actors {
class input_watch;
class write_ring;
class write_thread;
} // namespace troupe::actors

namespace troupe::storage {

class log_io : public noncopyable {
public:
  /// Is called on the loop, with the result of each write.
  using handler = std::function<void(error)>;

  /// Creates a writer for the caller's event loop. Returns null without a loop, as in simulations.
  [[nodiscard]] static expected<std::shared_ptr<log_io>> on_this_loop(handler done);

  ~log_io();

  /// Lets writes use io_uring, or returns why they cannot.
  [[nodiscard]] error open_ring();

  /// Begins a durable write. @pre the last write has ended. File and bytes outlive the write.
  void start(const block_write& x);

  /// Stops calling the handler. Must be the last method that is called on the loop.
  void leave_loop();

  /// Blocks until a write that is under way has ended. Any thread may call it after `leave_loop`.
  void close();

private:
  explicit log_io(handler done);

  [[nodiscard]] std::unique_ptr<actors::input_watch> watch(int descriptor);
  void take_results();

  handler done_;
  block_write under_way_;
  std::unique_ptr<actors::write_thread> thread_;
  std::unique_ptr<actors::write_ring> ring_; // May be null.
  std::unique_ptr<actors::input_watch> thread_watch_;
  std::unique_ptr<actors::input_watch> ring_watch_;
};

} // namespace troupe::storage
