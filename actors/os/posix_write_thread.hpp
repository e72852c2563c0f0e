/// A thread that performs durable writes, one at a time, for a caller that must not block.
/// A write costs one wake-up each way. One thread at a time may call the functions.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/noncopyable.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <thread>

#include <semaphore.h>

namespace troupe::actors {

class write_thread : public noncopyable {
public:
  [[nodiscard]] static expected<std::unique_ptr<write_thread>> make();

  /// Blocks until a write that is under way has ended.
  ~write_thread();

  /// Returns a descriptor for edge-triggered epoll. When it fires, call `take_result`.
  [[nodiscard]] int descriptor() const { return ended_; }

  /// Hands `x` to the thread, which writes and syncs the bytes. Returns at once.
  /// @pre the result of the last write was taken. The file and bytes of `x` outlive the write.
  void start(const block_write& x);

  /// Returns the finished write's result once (an empty error on success), and otherwise nullopt.
  [[nodiscard]] std::optional<error> take_result();

private:
  explicit write_thread(int ended);

  void run();

  int ended_; // An eventfd. Its counter cannot overflow, so nobody reads it.
  sem_t started_{};
  block_write write_;
  error result_;
  std::atomic<bool> has_write_ = false;  // Hands `write_` to the thread.
  std::atomic<bool> has_result_ = false; // Hands `result_` back.
  std::thread thread_;
};

} // namespace troupe::actors
