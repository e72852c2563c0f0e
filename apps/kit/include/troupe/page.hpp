/// Pagination for listing stored rows, or the keys of entities (virtual actors with durable state).
///
///     auto cursor = std::string{};
///     do {
///       auto page = co_await items_.keys(cursor);
///       for (const auto& key : page.items)
///         ...
///       cursor = page.next;
///     } while (!cursor.empty());
///
/// A page shows all writes that were complete before it. What exists during the whole listing
/// comes exactly once, and nothing comes twice. A page has at most 1,000 items and about 1 MiB.
/// It may have fewer than were wanted, or none, although more follow.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include <troupe/result.hpp>

namespace troupe {

/// The number of items that a listing asks for by default.
inline constexpr auto usual_page_size = std::size_t{100};

/// One part of a listing.
template <class T>
struct page {
  std::vector<T> items; ///< The rows or keys of this page.

  /// The cursor for the next page; empty after the last one. It consists of letters and digits,
  /// does not expire, and is valid on every node, for the same listing with the same prefix.
  std::string next;
};

/// A row in a page.
template <class Row>
struct listed {
  std::string key; ///< The key of the row.
  Row value;       ///< The stored message.
};

namespace detail {

struct page_request {
  std::string prefix; ///< Lists only keys that begin with it.
  std::string cursor; ///< The `next` of the previous page; empty for the first.
  std::size_t count_max = usual_page_size;
};

using found_page = outcome<page<listed<std::string>>>;
using page_receiver = std::function<void(found_page)>;

} // namespace detail

} // namespace troupe
