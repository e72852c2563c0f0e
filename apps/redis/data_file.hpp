/// Blocking file I/O for Redis import and export: RDB files, and spools (temporary disk buffers).
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::apps::redis {

class data_file : public noncopyable {
public:
  ~data_file() { close(); }

  /// Opens an existing file, which must be a regular one.
  [[nodiscard]] error open(const std::string& path);

  /// Creates an unnamed, owner-only file in `directory` (empty: the temp directory). The file
  /// disappears with the process.
  [[nodiscard]] error create_spool(const std::string& directory);

  /// Creates a file that only its owner can read. Fails if `path` exists.
  [[nodiscard]] error create(const std::string& path);
  /// Syncs the file made by `create`, and renames it within its file system. Replaces `path`.
  [[nodiscard]] error save_as(const std::string& path);

  void close();

  [[nodiscard]] std::uint64_t size() const { return size_; }

  /// Reads a chunk at `offset`, which is empty only at the end. Valid until the next call.
  [[nodiscard]] expected<std::string_view> read(std::uint64_t offset);

  [[nodiscard]] error append(std::string_view bytes) { return write_at(size_, bytes); }
  [[nodiscard]] error write_at(std::uint64_t offset, std::string_view bytes);
  void drop_last(std::uint64_t count) { size_ -= count; } ///< Only lowers `size()`.

  /// Frees the disk space of the bytes before `offset`, if the file system can do that.
  void forget_before(std::uint64_t offset);

private:
  int descriptor_ = -1;
  std::string name_; // The path, unless it is a spool.
  std::uint64_t size_ = 0;
  std::uint64_t forgotten_ = 0;
  std::string buffer_;
};

} // namespace troupe::apps::redis
