#include "router/http/proxy_header_io.hpp"

#include "actors/base/bytes.hpp"

#include <algorithm>

#include <boost/asio/ip/address.hpp>

namespace troupe::router {

namespace {

using state = proxy_header::state;
using boost::asio::ip::address_v4;
using boost::asio::ip::address_v6;

constexpr std::size_t bytes_max = 1'024;
constexpr std::size_t line_bytes_max = 107;
constexpr auto line_begin = std::string_view{"PROXY "};

// [12 bytes signature][u8 version and command][u8 family][u16 length BE][addresses]
constexpr auto signature = std::string_view{"\r\n\r\n\0\r\nQUIT\n", 12};
constexpr std::size_t fixed_bytes = 16;

bool may_begin(std::string_view input, std::string_view with) {
  const auto count = std::min(input.size(), with.size());
  return input.substr(0, count) == with.substr(0, count);
}

/// "PROXY TCP4 10.0.0.7 10.0.0.1 5000 80", or "PROXY UNKNOWN" and anything.
proxy_header parse_line(std::string_view input) {
  const auto end = input.substr(0, line_bytes_max).find("\r\n");
  if (end == std::string_view::npos)
    return {input.size() < line_bytes_max ? state::partial : state::rejected};
  const auto whole = end + 2;
  auto rest = input.substr(line_begin.size(), end - line_begin.size());
  if (rest.starts_with("UNKNOWN"))
    return {state::complete, whole};
  if (!rest.starts_with("TCP4 ") && !rest.starts_with("TCP6 "))
    return {state::rejected};
  rest.remove_prefix(5);
  const auto client = std::string{rest.substr(0, rest.find(' '))};
  auto failure = boost::system::error_code{};
  const auto address = boost::asio::ip::make_address(client, failure);
  if (failure)
    return {state::rejected};
  return {state::complete, whole, address.to_string()};
}

template <class Address>
std::string address_in(std::string_view input) {
  auto bytes = typename Address::bytes_type{};
  std::copy_n(input.begin(), bytes.size(), bytes.begin());
  return Address{bytes}.to_string();
}

proxy_header parse_binary(std::string_view input) {
  if (input.size() < fixed_bytes)
    return {};
  const auto byte_at
    = [&](std::size_t i) { return static_cast<unsigned char>(input[i]); };
  const auto content = load_big_endian(input.substr(14, 2));
  const auto whole = fixed_bytes + content;
  if (byte_at(12) >> 4 != 2 || whole > bytes_max)
    return {state::rejected};
  if (input.size() < whole)
    return {};
  const auto is_for_client = (byte_at(12) & 15) == 1;
  const auto family = byte_at(13) >> 4;
  const auto addresses = input.substr(fixed_bytes, content);
  if (is_for_client && family == 1 && content >= 12)
    return {state::complete, whole, address_in<address_v4>(addresses)};
  if (is_for_client && family == 2 && content >= 36)
    return {state::complete, whole, address_in<address_v6>(addresses)};
  return {state::complete, whole};
}

} // namespace

proxy_header parse_proxy_header(std::string_view input) {
  if (may_begin(input, line_begin))
    return input.size() < line_begin.size() ? proxy_header{} : parse_line(input);
  if (may_begin(input, signature))
    return parse_binary(input);
  return {state::rejected};
}

} // namespace troupe::router
