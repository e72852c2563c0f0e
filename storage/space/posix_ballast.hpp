/// What happens to a write that finds the disk full, for example because another program has
/// taken the reserve.
///
/// The file `BALLAST` in the data directory only occupies space. The write takes some of it.
/// When no more can be spared, the write waits until the disk has room, like one to a disk that
/// hangs. Repeating it is safe, because unlike a failed sync it has lost nothing.
///
/// Thread-safe. Source: TiKV's `reserve-space`, CockroachDB's ballast file.
#pragma once

#include "storage/model/disk_room.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>

namespace troupe::storage {

class ballast {
public:
  /// `on_wait` is called for the first write that has to wait, and again after `refill`.
  ballast(
    const std::string& directory, const disk_plan& plan, std::function<void()> on_wait);

  /// Call it when a write of `bytes` has failed for lack of space. Frees some, or blocks for a
  /// moment. Returns whether to repeat the write: always, until `stop`.
  [[nodiscard]] bool make_room(std::uint64_t bytes);

  /// Grows the file to its full size. Call it while the disk has room.
  void refill();

  /// Lets waiting writes fail, because the node ends.
  void stop() { is_stopped_ = true; }

private:
  [[nodiscard]] bool release(std::uint64_t bytes);

  const std::string path_;
  const std::uint64_t full_bytes_;
  std::function<void()> on_wait_;
  std::atomic<bool> has_waited_ = false;
  std::atomic<bool> is_stopped_ = false;

  std::mutex mutex_; // Guards the file, and all below.
  std::uint64_t bytes_ = 0;
  std::uint64_t kept_bytes_ = 0; // For the next start, which has to write, too.
};

} // namespace troupe::storage
