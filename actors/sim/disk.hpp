/// A disk in memory for tests. It loses unsynced data in a power failure, like a real disk.
///
/// Its content survives the simulated process that uses it. After `power_loss`:
///
/// - Each 512-byte sector written since the last sync of its file is independently kept,
///   lost or torn.
/// - `write_durably` is a sync of its own sectors only.
/// - A file length that was not synced is the new or the old one.
/// - Of the names changed since the last sync of their directory, only some of the
///   earliest changes are kept, because file systems journal them in order.
///
/// What is kept is random, or chosen by a test (`survivors`).
///
/// `fail_after` simulates a process that dies in the middle of a sequence of writes.
/// `fail_next_sync` simulates an I/O error, and `flip_bit` simulates bit rot.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::sim {

inline constexpr std::size_t sector_bytes = 512;

/// Chooses what a power loss keeps. `durable` is the state at the last sync, `present` the latest.
class survivors : public noncopyable {
public:
  virtual ~survivors() = default;

  /// Returns how many of `count` changes of the names in one directory are kept.
  [[nodiscard]] virtual std::size_t names(std::size_t count) = 0;

  /// Returns the length of a file: `durable` or `present`, which may be equal.
  [[nodiscard]] virtual std::uint64_t length(std::uint64_t durable, std::uint64_t present)
    = 0;

  /// Returns how many of the first bytes of a sector are those of `present`. The others
  /// are those of `durable`, which is as long.
  [[nodiscard]] virtual std::size_t bytes(byte_view durable, byte_view present) = 0;
};

class memory_disk final : public troupe::disk {
public:
  static constexpr std::uint64_t capacity_bytes = std::uint64_t{16} << 30U;

  memory_disk();

  /// Copies the content, and what is durable of it.
  memory_disk(const memory_disk& other);
  ~memory_disk() override;

  [[nodiscard]] expected<std::unique_ptr<disk_file>>
  open(const std::string& path) override;
  [[nodiscard]] expected<std::unique_ptr<disk_file>>
  create(const std::string& path) override;
  [[nodiscard]] error rename(const std::string& from, const std::string& to) override;
  [[nodiscard]] error remove(const std::string& path) override;
  [[nodiscard]] error make_directory(const std::string& path) override;
  [[nodiscard]] expected<std::vector<std::string>> list(const std::string& path) override;
  [[nodiscard]] error sync_directory(const std::string& path) override;
  [[nodiscard]] expected<disk_space> space() override;

  /// Loses unsynced data, as described above. Files that are open must not be used afterwards.
  void power_loss(random_source& random);
  void power_loss(survivors& kept);

  /// Lets the next `changes` changes (writes, syncs, truncations, name changes) succeed.
  /// After them all changes fail with `ec::system` until `recover`. Reads still succeed.
  void fail_after(std::uint64_t changes) { changes_left_ = changes; }

  /// Ends `fail_after`.
  void recover() {
    changes_left_.reset();
    has_failed_ = false;
  }

  /// The next sync of a file fails once, as after an I/O error of Linux: its sectors can still be
  /// read, but no later sync makes them durable unless they are written again.
  void fail_next_sync() { fails_next_sync_ = true; }

  /// Returns true if a change has failed since `fail_after`.
  [[nodiscard]] bool has_failed() const { return has_failed_; }

  /// Flips bit `bit` (0 to 7) of the byte at `offset` in the durable content of a file.
  /// @pre the file exists and is longer than `offset`.
  void flip_bit(const std::string& path, std::uint64_t offset, unsigned bit);

  /// Lets the files grow by `bytes` from their present size, as if another program had taken
  /// the rest of the disk. A change that needs more fails with `ec::system`.
  void leave_free(std::uint64_t bytes);

  /// Ends `leave_free`.
  void make_room() { files_max_.reset(); }

  /// Replaces all files by those of `earlier`. Files that are open must not be used afterwards.
  void roll_back(const memory_disk& earlier);

  /// Removes all files, as if the disk had been replaced.
  void wipe();

  /// Returns the number of file syncs so far. Tests use it to check that writes are grouped.
  [[nodiscard]] std::uint64_t sync_count() const { return sync_count_; }

  /// For the disk's open files: counts a change. Returns an error if `fail_after` makes it fail.
  [[nodiscard]] error count_change();
  /// Returns an error if a file of `old_size` bytes has no room to grow to `size`.
  [[nodiscard]] error check_room(std::uint64_t old_size, std::uint64_t size) const;
  /// Called for each sync of a file. Returns an error if `fail_next_sync` makes it fail.
  [[nodiscard]] error count_sync();

  struct node; ///< A file or a directory.

private:
  [[nodiscard]] std::shared_ptr<node> find(const std::string& path) const;

  std::shared_ptr<node> root_;
  std::optional<std::uint64_t> changes_left_;
  std::optional<std::uint64_t> files_max_; ///< The bytes of all files together.
  bool has_failed_ = false;
  bool fails_next_sync_ = false;
  std::uint64_t sync_count_ = 0;
};

} // namespace troupe::sim
