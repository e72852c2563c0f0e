/// A *page* is an HTTP response in the load balancer's cache. A purge (an invalidation) finds pages
/// by their *labels*: strings for the URL and the tags.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::front {

/// The body of a page. It counts against the memory of the cache from its first byte until its
/// last owner has gone: the fetch, the store, or a client that still reads it.
class page_body : public noncopyable {
public:
  /// The body is kept in pieces of this size, so that it grows without a copy.
  static constexpr std::size_t piece_bytes = std::size_t{64} << 10;

  explicit page_body(std::shared_ptr<std::atomic<std::size_t>> total)
      : total_{std::move(total)} {}
  ~page_body() { count_as(0); }

  void count_as(std::size_t bytes); ///< Sets how much this body adds to `total`.

  /// @pre `page_store::reserve` has made room.
  void append(std::string_view data);

  void shrink(); ///< Releases what was reserved and not used.

  /// Returns the bytes from offset `first` to the end of their piece. @pre `first < size()`.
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

/// Never changes once it is stored, so all threads send it without a lock.
struct cached_page {
  unsigned status = 200;
  std::string fields{}; ///< Header lines, with Date and without Age.
  page_body_ptr body{};
  std::string etag{};
  std::string last_modified{};

  /// The body ended only by a close, and may be truncated. So only waiting requests get the page.
  bool may_be_cut = false;

  std::vector<std::string> vary{}; ///< The header names in Vary, in lower case.
  std::string variant{};           ///< Their values in the request: `variant_of`.
  std::vector<std::string> labels{};

  time_point born{}; ///< When its age was 0.
  time_point fresh_until{};
  time_point stale_until{}; ///< The end of stale-while-revalidate.
  time_point error_until{}; ///< The end of stale-if-error.
};

using page_ptr = std::shared_ptr<const cached_page>;

// A purge names a label, and removes the pages that have it. Long labels are cut, so a purge may
// remove more than it names. docs/internals/formats/purges.md has their form.

inline constexpr std::string_view label_of_all = "all";

[[nodiscard]] std::string label_of_tag(std::string_view tag);

/// Ignores the port and the letter case of `host`. An empty `host` stands for all hosts.
[[nodiscard]] std::string label_of_url(std::string_view host, std::string_view target);

/// Appends `label_of_url`, and the label that all percent-encodings of the target have in common.
/// Nodes of release 0.3 know only the first.
void append_url_labels(
  std::string_view host, std::string_view target, std::vector<std::string>& result);

/// Appends a label for each word. Blanks and commas separate them.
void append_tag_labels(std::string_view words, std::vector<std::string>& result);

} // namespace troupe::router::front
