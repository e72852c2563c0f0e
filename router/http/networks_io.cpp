#include "router/http/networks_io.hpp"

#include "actors/base/text.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace troupe::router {

namespace {

using boost::asio::ip::address;
using boost::asio::ip::address_v6;

constexpr unsigned bits_of_v4 = 32;
constexpr unsigned bits_of_v6 = 128;

address_v6 as_v6(const address& x) {
  return x.is_v6() ? x.to_v6() : make_address_v6(boost::asio::ip::v4_mapped, x.to_v4());
}

// These return the usual spelling, so that limits count a client once, or an empty text.

/// Unlike the system, nginx takes "010..0.1" for 10.0.0.1.
std::string usual_v4(std::string_view text) {
  if (std::ranges::count(text, '.') != 3)
    return {};
  auto bytes = boost::asio::ip::address_v4::bytes_type{};
  for (auto& x : bytes) {
    const auto digits = take_item(text, '.');
    const auto number = parse_number<std::uint8_t>(digits.empty() ? "0" : digits);
    if (!number)
      return {};
    x = *number;
  }
  const auto result = boost::asio::ip::address_v4{bytes};
  return result == boost::asio::ip::address_v4::broadcast() ? "" : result.to_string();
}

std::string usual_address(std::string_view text) {
  if (text.find(':') == std::string_view::npos)
    return usual_v4(text);
  auto failure = boost::system::error_code{};
  const auto x = boost::asio::ip::make_address_v6(text, failure);
  return failure || text.find('%') != std::string_view::npos ? "" : x.to_string();
}

/// Also reads "1.2.3.4:80" and "[::1]:80".
std::string without_port(std::string_view text) {
  const auto has_brackets = text.starts_with('[');
  if (!has_brackets && std::ranges::count(text, ':') != 1)
    return usual_address(text);
  const auto mark = std::string_view{has_brackets ? "]:" : ":"};
  text.remove_prefix(has_brackets ? 1 : 0);
  const auto end = text.find(mark);
  if (
    end == std::string_view::npos
    || parse_number<std::uint16_t>(text.substr(end + mark.size())).value_or(0) == 0)
    return {};
  return usual_address(text.substr(0, end));
}

/// Moves `client` through the list, from its end. Returns whether an earlier line counts, too.
bool follow_addresses(
  std::string_view list, const network_set& proxies, bool is_recursive,
  std::string& client) {
  do {
    list = list.substr(0, list.find_last_not_of(" ,") + 1);
    const auto gap = list.find_last_of(" ,");
    // For nginx, a comma at the very start spoils the first address.
    const auto begin = gap == std::string_view::npos || gap == 0 ? 0 : gap + 1;
    auto next = without_port(list.substr(begin));
    if (next.empty())
      return false;
    client = std::move(next);
    if (!is_recursive || !proxies.contains(client))
      return false;
    list = list.substr(0, begin);
  } while (!list.empty());
  return true;
}

bool begins_alike(const address_v6& a, const address_v6& b, unsigned bits) {
  const auto x = a.to_bytes();
  const auto y = b.to_bytes();
  const auto whole = static_cast<std::ptrdiff_t>(bits / 8);
  if (!std::equal(x.begin(), x.begin() + whole, y.begin()))
    return false;
  const auto rest = bits % 8;
  const auto at = static_cast<std::size_t>(whole);
  return rest == 0 || (x[at] ^ y[at]) >> (8 - rest) == 0;
}

} // namespace

error network_set::add(const std::string& text) {
  const auto slash = std::min(text.find('/'), text.size());
  auto failure = boost::system::error_code{};
  const auto first = boost::asio::ip::make_address(text.substr(0, slash), failure);
  const auto bits_max = first.is_v4() ? bits_of_v4 : bits_of_v6;
  const auto bits = slash < text.size()
                      ? parse_number<std::uint32_t>(text.substr(slash + 1))
                      : bits_max;
  if (failure || !bits || *bits > bits_max)
    return fail(
      ec::invalid_config,
      "'" + text + "' is no IP address or network, such as 10.0.0.0/8");
  all_.push_back({as_v6(first), *bits + bits_of_v6 - bits_max});
  return {};
}

bool network_set::contains(std::string_view text) const {
  if (all_.empty())
    return false;
  auto failure = boost::system::error_code{};
  const auto address = boost::asio::ip::make_address(text, failure);
  const auto x = as_v6(address);
  return !failure && std::ranges::any_of(all_, [&](const network& y) {
    return begins_alike(x, y.first, y.prefix_bits);
  });
}

std::string client_behind(
  const network_set& proxies, std::string_view peer, const request_head& x,
  const address_source& source) {
  constexpr auto chain = std::string_view{"x-forwarded-for"};
  auto result = std::string{peer};
  auto name = std::string_view{source.field};
  if (name == "proxy_protocol" || !proxies.contains(peer))
    return result;
  const auto is_recursive = source.is_recursive || name.empty();
  if (name.empty())
    name = x.find(chain).empty() ? "x-real-ip" : chain;
  if (name != chain) {
    follow_addresses(x.find(name), proxies, is_recursive, result);
    return result;
  }
  for (auto i = x.fields.size(); i > 0; --i)
    if (const auto& field = x.fields[i - 1];
        field.id == field_id::x_forwarded_for
        && !follow_addresses(field.value, proxies, is_recursive, result))
      break;
  return result;
}

std::string address_text(const boost::asio::ip::address& x) {
  namespace ip = boost::asio::ip;
  return x.is_v6() && x.to_v6().is_v4_mapped()
           ? ip::make_address_v4(ip::v4_mapped, x.to_v6()).to_string()
           : x.to_string();
}

std::string network_of(const std::string& address) {
  if (address.find(':') == std::string::npos)
    return address;
  const auto x = boost::asio::ip::make_address_v6(address);
  if (x.is_v4_mapped())
    return address_text(x);
  auto bytes = x.to_bytes();
  std::fill(bytes.begin() + 8, bytes.end(), 0);
  return address_v6{bytes}.to_string();
}

} // namespace troupe::router
