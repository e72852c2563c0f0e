#include "router/front/cache/page.hpp"

#include "actors/base/text.hpp"
#include "router/front/routes/path.hpp"

#include <algorithm>

namespace troupe::router::front {

// A negative difference wraps around, and so subtracts.
void page_body::count_as(std::size_t bytes) {
  const auto former = std::exchange(counted_bytes_, bytes);
  *total_ += bytes - former;
}

void page_body::append(std::string_view data) {
  while (!data.empty()) {
    if (size_ % piece_bytes == 0)
      pieces_.emplace_back().reserve(size_ > 0 ? piece_bytes : 0);
    const auto part = data.substr(0, piece_bytes - pieces_.back().size());
    pieces_.back() += part;
    size_ += part.size();
    data.remove_prefix(part.size());
  }
}

void page_body::shrink() {
  for (auto& x : pieces_)
    x.shrink_to_fit();
  count_as(size_);
}

namespace {

constexpr std::size_t label_bytes_max = 256;

std::string cut_label(std::string x) {
  x.resize(std::min(x.size(), label_bytes_max));
  return x;
}

} // namespace

std::string label_of_tag(std::string_view tag) {
  return cut_label(std::string{"tag "}.append(tag));
}

std::string label_of_url(std::string_view host, std::string_view target) {
  if (!host.ends_with(']'))
    host = host.substr(0, host.rfind(':'));
  if (host.ends_with('.'))
    host.remove_suffix(1);
  return cut_label(("url " + lower_case(host)).append(target));
}

void append_url_labels(
  std::string_view host, std::string_view target, std::vector<std::string>& result) {
  result.push_back(label_of_url(host, target));
  if (const auto common = as_target(percent_decoded(target)); common != target)
    result.push_back(label_of_url(host, common));
}

void append_tag_labels(std::string_view words, std::vector<std::string>& result) {
  for (const auto word : split_words(words, " \t,"))
    result.push_back(label_of_tag(word));
}

} // namespace troupe::router::front
