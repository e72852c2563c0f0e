/// A ballast file, which frees space for writes that find the disk full, for example because
/// another program has taken the reserve.
///
/// The file `BALLAST` in the data directory only occupies space, and shrinks for such a write. When
/// it can shrink no further, the write blocks until space is free, as on a hung disk. Retrying the
/// write is safe, because unlike a failed sync it has lost nothing.
///
/// Only RocksDB's compactions (*merges*) free space, and they need some first. So other writes get
/// the second half of the ballast slowly, and that half regrows when RocksDB deletes files.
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

enum class write_purpose : std::uint8_t {
  usual,    ///< Any other write.
  merge,    ///< Never waits, because it holds space that others may need.
  manifest, ///< The few bytes that end a merge. May use the reserve for a restart.
};

class ballast {
public:
  /// `plan` sets the size. The first write that waits calls `on_wait`, also after each `refill`.
  ballast(
    const std::string& directory, const disk_plan& plan, std::function<void()> on_wait);

  /// Call it when a write of `bytes` has failed for lack of space. Frees some, or blocks for a
  /// moment. Returns whether to repeat the write: until `stop`, unless it is a merge.
  [[nodiscard]] bool
  make_room(std::uint64_t bytes, write_purpose purpose = write_purpose::usual);

  /// Regrows the file to half its size, as space allows. Call it after deleting an SST file.
  void take_back();

  /// Grows the file to its full size. Call it while the disk has room.
  void refill();

  /// Lets waiting writes fail, because the node ends.
  void stop() { is_stopped_ = true; }

private:
  [[nodiscard]] bool release(std::uint64_t bytes, std::uint64_t floor_bytes);
  /// @pre `mutex_` is locked.
  [[nodiscard]] bool grow_to(std::uint64_t bytes);

  const std::string path_;
  const std::uint64_t full_bytes_;
  std::function<void()> on_wait_;
  std::atomic<bool> has_waited_ = false;
  std::atomic<bool> is_stopped_ = false;

  std::mutex mutex_; // Guards the file, and all below.
  std::uint64_t bytes_ = 0;
  // Half of the full size; less if the file was smaller at the start.
  std::atomic<std::uint64_t> half_bytes_ = 0;
  // Reserved for the next start of the node, which has to write, too.
  std::atomic<std::uint64_t> kept_bytes_ = 0;
};

} // namespace troupe::storage
