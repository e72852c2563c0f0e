/// A stored response, and the names by which purges find it.
#pragma once

#include "actors/base/time.hpp"
#include "router/front/cache/body.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// Never changes once it is stored, so all threads send it without a lock.
struct cached_page {
  unsigned status = 200;
  std::string fields{}; ///< Whole lines, with Date and without Age.
  page_body_ptr body{};
  std::string etag{};
  std::string last_modified{};

  /// The death of the server would look like the end of the body. Only the waiters get the page.
  bool may_be_cut = false;

  std::vector<std::string> vary{}; ///< Names of fields, in lower case.
  std::string variant{};           ///< Their values in the request: `variant_of`.
  std::vector<std::string> labels{};

  time_point born{}; ///< When its age was 0.
  time_point fresh_until{};
  time_point stale_until{}; ///< It may be sent while a new one is fetched.
  time_point error_until{}; ///< It may be sent instead of an error.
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
