/// An immutable RocksDB table (SST) file that an event loop can read from the page cache without
/// blocking on the disk. Thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <system_error>

namespace troupe::storage {

class posix_table_file : public noncopyable {
public:
  /// Returns null if the file cannot be opened in the way that `read_cached` needs.
  [[nodiscard]] static std::unique_ptr<posix_table_file> open(const std::string& path);

  ~posix_table_file();

  /// Reads into `out`, and may block. Returns the number of bytes read, which is less than asked
  /// for at the end of the file, or if `failure` is set.
  [[nodiscard]] std::size_t
  read(std::uint64_t offset, std::span<char> out, std::error_code& failure) const;

  /// Fills `out` from the page cache, or returns false. Never waits for the disk.
  [[nodiscard]] bool read_cached(std::uint64_t offset, std::span<char> out) const;

  /// Tells the system whether to read ahead.
  void expect_random_reads(bool is_random) const;

private:
  posix_table_file(int descriptor, void* pages, std::size_t bytes)
      : descriptor_{descriptor}, pages_{pages}, bytes_{bytes} {}

  [[nodiscard]] bool is_cached(std::uint64_t offset, std::size_t bytes) const;

  int descriptor_;
  void* pages_; // A mapping of the file, only to ask which pages are cached.
  std::size_t bytes_;
};

} // namespace troupe::storage
