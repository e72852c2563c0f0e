#include "router/front/cache/body.hpp"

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

} // namespace troupe::router::front
