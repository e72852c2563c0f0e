/// The body of a page. It counts against the memory of the cache from its first byte until its
/// last owner has gone: the fetch, the store, or a client that still reads it.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::front {

class page_body {
public:
  /// It is kept in pieces of this size, so that it grows without a copy.
  static constexpr std::size_t piece_bytes = std::size_t{64} << 10;

  explicit page_body(std::shared_ptr<std::atomic<std::size_t>> total)
      : total_{std::move(total)} {}
  page_body(const page_body&) = delete;
  page_body& operator=(const page_body&) = delete;
  ~page_body() { count_as(0); }

  /// Sets its share of the total.
  void count_as(std::size_t bytes);

  /// @pre `page_store::reserve` has made room.
  void append(std::string_view data);

  /// Gives back what was reserved and not used.
  void shrink();

  /// The bytes from `first` to the end of their piece.
  /// @pre `first < size()`.
  [[nodiscard]] std::string_view piece_at(std::size_t first) const {
    return std::string_view{pieces_[first / piece_bytes]}.substr(first % piece_bytes);
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t counted_bytes() const { return counted_bytes_; }

private:
  std::shared_ptr<std::atomic<std::size_t>> total_;
  std::vector<std::string> pieces_;
  std::size_t size_ = 0;
  std::size_t counted_bytes_ = 0;
};

using page_body_ptr = std::shared_ptr<const page_body>;

} // namespace troupe::router::front
