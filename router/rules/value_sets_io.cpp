#include "actors/base/text.hpp"
#include "router/http/networks_io.hpp"
#include "router/rules/condition.hpp"

#include <string>

namespace troupe::router {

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
  const auto number = parse_number<std::int64_t>(text);
  return number && *number >= low && *number <= high;
}

std::optional<number_range> read_range(std::string_view text) {
  const auto sign = text.find('~');
  if (sign == std::string_view::npos || text.size() == 1)
    return std::nullopt;
  const auto first = text.substr(0, sign);
  const auto last = text.substr(sign + 1);
  const auto low = first.empty() ? number_range{}.low : parse_number<std::int64_t>(first);
  const auto high = last.empty() ? number_range{}.high : parse_number<std::int64_t>(last);
  if (!low || !high || *low > *high)
    return std::nullopt;
  return number_range{*low, *high};
}

} // namespace troupe::router
