/// Keeps a body for a receiver that is slower than its sender: a little in memory, and the rest in
/// an unlinked file.
///
/// Files are written and read on the calling thread. They are never synced, so that takes the
/// time of a copy unless the machine is short of memory.
#pragma once

#include "actors/net/port_budget.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace troupe::router::front {

/// What all spools of a node share. Thread-safe.
struct spool_space {
  std::string folder{}; ///< Empty: there are no files.
  std::uint64_t bytes_max = 0;
  std::function<bool()> disk_has_room{};   ///< Empty: it always has.
  actors::port_account* account = nullptr; ///< For the descriptors. May be null.
  std::atomic<std::uint64_t> used_bytes = 0;
};

/// First in, first out.
class spool {
public:
  static constexpr std::size_t memory_bytes_max = std::size_t{64} << 10;

  /// Responses get half of the space at most, and each an eighth: without a file they only slow
  /// their server down, but a request fails.
  enum class content : std::uint8_t { request, response };

  /// @pre `space` outlives it.
  spool(spool_space& space, content what) : space_{space}, what_{what} {}
  spool(const spool&) = delete;
  spool& operator=(const spool&) = delete;
  ~spool() { close(); }

  /// Always keeps `bytes`. The sender must stop when `is_full()`.
  void append(std::string_view bytes, bool may_use_file = true);

  /// Moves the oldest bytes to `piece`, at least one. Returns false if the file cannot be read.
  /// @pre not `empty()`.
  [[nodiscard]] bool take(std::string& piece);

  [[nodiscard]] bool empty() const { return tail_.empty() && read_ == written_; }
  [[nodiscard]] bool is_full() const { return tail_.size() >= memory_bytes_max; }
  [[nodiscard]] std::size_t memory_bytes() const { return tail_.size(); }

private:
  [[nodiscard]] bool has_room() const;
  [[nodiscard]] bool open();
  void close();

  spool_space& space_;
  content what_;
  int descriptor_ = -1;
  actors::descriptor_lease lease_;
  std::uint64_t written_ = 0;
  std::uint64_t read_ = 0;
  std::string tail_; // Follows the bytes of the file.
};

} // namespace troupe::router::front
