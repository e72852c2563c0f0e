/// The file system interface of all code that stores durable data.
///
/// There are two implementations: POSIX for production (`actors/os/posix_disk.cpp`), and a
/// simulated disk for tests (`actors/sim/disk.hpp`), which can lose unsynced data in a
/// simulated power failure.
///
/// Changes are durable only after the matching sync has returned: the bytes and length of a file
/// after `disk_file::sync`; a created, renamed or removed name after `disk::sync_directory`.
///
/// On a full disk, a node's writes wait for free space (`storage/space/posix_ballast.hpp`). After a
/// failed write or sync, the file's content is unknown: the kernel may have dropped the unwritten
/// pages. The caller must end the process and must not retry
/// (docs/internals/decisions/0002-log-as-durability.md).
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace troupe {

/// A multiple of the sector size of all common disks.
inline constexpr std::size_t disk_block_bytes = 4'096;

/// An open file. The destructor closes it without a sync.
class disk_file : public noncopyable {
public:
  virtual ~disk_file() = default;

  /// Writes all of `bytes` at `offset`. If `offset` is beyond the end of the file, the
  /// gap reads as zeros.
  [[nodiscard]] virtual error write(std::uint64_t offset, byte_view bytes) = 0;

  /// Reads from `offset` until `out` is full or the file ends. Returns the number of bytes read.
  [[nodiscard]] virtual expected<std::size_t>
  read(std::uint64_t offset, std::span<std::byte> out) const = 0;

  [[nodiscard]] virtual expected<std::uint64_t> size() const = 0;

  /// Changes the length of the file to `size` bytes. Extends it with zeros if needed.
  [[nodiscard]] virtual error truncate(std::uint64_t size) = 0;

  /// Blocks until the bytes and the length are durable (`fdatasync`).
  [[nodiscard]] virtual error sync() = 0;

  /// Blocks until `bytes` are durable at `offset`. Earlier writes need not become durable.
  [[nodiscard]] virtual error write_durably(std::uint64_t offset, byte_view bytes);

  /// Switches later writes of whole blocks (`disk_block_bytes`) to direct I/O, which bypasses the
  /// page cache, if the file system allows that. Only the cost of the writes changes.
  virtual void bypass_cache() {}

  /// Returns a file descriptor for direct writes of whole blocks, in place of `write_durably`.
  /// Negative if there is none at the moment. Does not block.
  [[nodiscard]] virtual int direct_descriptor() const { return -1; }
};

/// The arguments of a deferred `write_durably` of whole blocks.
struct block_write {
  disk_file* file = nullptr;
  std::uint64_t offset = 0;
  byte_view bytes{};

  [[nodiscard]] error perform() const { return file->write_durably(offset, bytes); }
};

struct disk_space {
  std::uint64_t bytes = 0;      ///< The total size of the file system.
  std::uint64_t free_bytes = 0; ///< What this process may still use.
};

/// A file system. Paths are relative to its root and use '/' as the separator.
class disk : public noncopyable {
public:
  virtual ~disk() = default;

  /// Opens an existing file. Fails with `ec::not_found` if it does not exist.
  [[nodiscard]] virtual expected<std::unique_ptr<disk_file>> open(const std::string& path)
    = 0;

  /// Creates an empty file, or truncates an existing one, and opens it.
  [[nodiscard]] virtual expected<std::unique_ptr<disk_file>>
  create(const std::string& path) = 0;

  /// Renames a file or directory. Atomically replaces an existing file called `to`.
  /// @pre both names are in the same directory.
  [[nodiscard]] virtual error rename(const std::string& from, const std::string& to) = 0;

  /// Removes a file, or a directory with its content. Succeeds if `path` does not exist.
  [[nodiscard]] virtual error remove(const std::string& path) = 0;

  /// Creates one directory, not its parents. Succeeds if it exists already.
  [[nodiscard]] virtual error make_directory(const std::string& path) = 0;

  /// Returns the names in a directory, in ascending order.
  [[nodiscard]] virtual expected<std::vector<std::string>> list(const std::string& path)
    = 0;

  /// Blocks until the names in the directory are durable.
  [[nodiscard]] virtual error sync_directory(const std::string& path) = 0;

  /// Returns the total and the free space. Like all calls, it blocks while the disk hangs.
  [[nodiscard]] virtual expected<disk_space> space() = 0;
};

/// Reads a whole file. Fails with `ec::not_found` if it does not exist, and with
/// `ec::too_large` if it has more than `bytes_max` bytes.
[[nodiscard]] expected<byte_buffer>
read_file(disk& files, const std::string& path, std::size_t bytes_max);

/// Durably replaces the content of `path` with `bytes`. After a crash the file has either
/// the old or the new content: the function writes and syncs `path` + ".tmp", renames it
/// to `path` and syncs the directory.
[[nodiscard]] error replace_file(disk& files, const std::string& path, byte_view bytes);

/// Returns the directory part of a path: "a/b" for "a/b/c", "" for "a".
[[nodiscard]] std::string parent_of(const std::string& path);

} // namespace troupe
