#include "router/front/routes/posix_address_rules.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <functional>
#include <optional>

#include <arpa/inet.h>

namespace troupe::router::front {

namespace {

using address_bytes = std::array<std::uint8_t, 16>;

std::optional<address_bytes> bytes_of_address(const std::string& text) {
  auto result = address_bytes{};
  if (::inet_pton(AF_INET, text.c_str(), &result[12]) == 1) {
    result[10] = result[11] = 0xff;
    return result;
  }
  if (::inet_pton(AF_INET6, text.substr(0, text.find('%')).c_str(), result.data()) == 1)
    return result;
  return std::nullopt;
}

address_bytes first_bits(address_bytes x, unsigned bits) {
  for (auto& byte : x) {
    const auto kept = std::min(bits, 8U);
    byte = static_cast<std::uint8_t>(byte & (0xff00U >> kept));
    bits -= kept;
  }
  return x;
}

} // namespace

error address_rules::add(const std::string& text, bool allows) {
  auto added = network{.allows = allows};
  if (!equals_ignoring_case(text, "all")) {
    const auto slash = std::min(text.find('/'), text.size());
    const auto first = bytes_of_address(text.substr(0, slash));
    const auto bits_max = text.find(':') == std::string::npos ? 32U : 128U;
    const auto bits = slash < text.size()
                        ? read_number(text.substr(slash + 1), bits_max)
                        : expected<std::uint64_t>{std::uint64_t{bits_max}};
    if (!first || !bits)
      return fail(
        ec::invalid_config,
        "'" + text + "' is no IP address or network, such as 10.0.0.0/8");
    added.prefix_bits = static_cast<unsigned>(*bits) + 128 - bits_max;
    added.first = first_bits(*first, added.prefix_bits);
  }
  for (const auto& x : networks_)
    if (
      x.first == added.first && x.prefix_bits == added.prefix_bits && x.allows != allows)
      return fail(ec::invalid_config, "'" + text + "' is both allowed and denied");
  networks_.insert(
    std::ranges::upper_bound(
      networks_, added.prefix_bits, std::greater<>{}, &network::prefix_bits),
    added);
  allows_some_ = allows_some_ || allows;
  return {};
}

address_rules::verdict address_rules::judge(std::string_view address) const {
  if (networks_.empty())
    return verdict::unknown;
  const auto bytes = bytes_of_address(std::string{address}).value_or(address_bytes{});
  for (const auto& x : networks_)
    if (first_bits(bytes, x.prefix_bits) == x.first)
      return x.allows ? verdict::allowed : verdict::denied;
  return allows_some_ ? verdict::denied : verdict::unknown;
}

} // namespace troupe::router::front
