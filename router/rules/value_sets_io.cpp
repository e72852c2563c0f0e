#include "router/http/networks_io.hpp"
#include "router/rules/value_sets.hpp"

#include <charconv>
#include <string>

namespace troupe::router {

namespace {

bool read_whole_number(std::string_view text, std::int64_t& result) {
  const auto* end = text.data() + text.size();
  const auto [rest, wrong] = std::from_chars(text.data(), end, result);
  return wrong == std::errc{} && rest == end;
}

} // namespace

std::shared_ptr<const network_set> read_network(std::string_view text) {
  auto result = std::make_shared<network_set>();
  if (result->add(std::string{text}))
    return nullptr;
  return result;
}

bool is_in_network(const network_set& network, std::string_view text) {
  return network.contains(text);
}

bool number_range::contains(std::string_view text) const {
  auto number = std::int64_t{0};
  return read_whole_number(text, number) && number >= low && number <= high;
}

std::optional<number_range> read_range(std::string_view text) {
  const auto sign = text.find('~');
  if (sign == std::string_view::npos || text.size() == 1)
    return std::nullopt;
  const auto first = text.substr(0, sign);
  const auto last = text.substr(sign + 1);
  auto result = number_range{};
  if (
    (!first.empty() && !read_whole_number(first, result.low))
    || (!last.empty() && !read_whole_number(last, result.high))
    || result.low > result.high)
    return std::nullopt;
  return result;
}

} // namespace troupe::router
