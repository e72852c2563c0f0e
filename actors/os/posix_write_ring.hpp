/// Performs durable writes asynchronously through io_uring, one at a time.
///
/// A write is one request, with O_DIRECT and RWF_DSYNC. No thread waits for the disk, and the
/// caller makes one system call. One thread at a time may call the functions.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/os/aligned_blocks.hpp"

#include <cstddef>
#include <memory>
#include <optional>

struct io_uring;

namespace troupe::actors {

/// The outcome of a write. The bytes are durable if neither field is set.
struct ring_result {
  /// Not all bytes were written, for a reason that a blocking write can deal with, such as a full
  /// disk. All of them must be written again.
  bool is_declined = false;
  error why{}; ///< Set if the disk has failed. The write must not be retried.
};

/// Interprets `answer`, the kernel's result (a byte count or -errno) for a write of `bytes` bytes.
[[nodiscard]] ring_result ring_result_of(int answer, std::size_t bytes);

class write_ring : public noncopyable {
public:
  /// Creates a ring. Fails if the kernel lacks io_uring or forbids it, as containers do by default.
  [[nodiscard]] static expected<std::unique_ptr<write_ring>> make();

  /// Blocks until a write that is under way has ended.
  ~write_ring();

  /// Returns a descriptor for edge-triggered epoll. When it fires, call `take_result`.
  [[nodiscard]] int descriptor() const;

  /// Submits a copy of the bytes. Returns false, and does nothing, if they exceed 2 MiB, the file
  /// has no `direct_descriptor`, or the kernel has refused a request. Use a blocking write then.
  /// @pre the result of the last write was taken.
  [[nodiscard]] bool start(const block_write& x);

  /// Returns the result of the finished write, once. Returns none while the write is in progress.
  [[nodiscard]] std::optional<ring_result> take_result();

private:
  explicit write_ring(std::unique_ptr<io_uring> ring);

  std::unique_ptr<io_uring> ring_;
  aligned_blocks aligned_;
  std::size_t bytes_under_way_ = 0;
  bool is_broken_ = false;
};

} // namespace troupe::actors
