#include "router/http/networks_io.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>

namespace troupe::router {

namespace {

using boost::asio::ip::address;
using boost::asio::ip::address_v6;

constexpr unsigned bits_of_v4 = 32;
constexpr unsigned bits_of_v6 = 128;

address_v6 as_v6(const address& x) {
  return x.is_v6() ? x.to_v6() : make_address_v6(boost::asio::ip::v4_mapped, x.to_v4());
}

bool is_address(std::string_view text) {
  auto trouble = boost::system::error_code{};
  boost::asio::ip::make_address(text, trouble);
  return !trouble;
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
  auto trouble = boost::system::error_code{};
  const auto first = boost::asio::ip::make_address(text.substr(0, slash), trouble);
  const auto bits_max = first.is_v4() ? bits_of_v4 : bits_of_v6;
  auto bits = bits_max;
  auto is_number = true;
  if (slash < text.size()) {
    const auto* end = text.data() + text.size();
    const auto [rest, wrong] = std::from_chars(text.data() + slash + 1, end, bits);
    is_number = rest == end && wrong == std::errc{};
  }
  if (trouble || !is_number || bits > bits_max)
    return fail(
      ec::invalid_config,
      "'" + text + "' is no IP address or network, such as 10.0.0.0/8");
  all_.push_back({as_v6(first), bits + bits_of_v6 - bits_max});
  return {};
}

bool network_set::contains(std::string_view text) const {
  if (all_.empty())
    return false;
  auto trouble = boost::system::error_code{};
  const auto address = boost::asio::ip::make_address(text, trouble);
  const auto x = as_v6(address);
  return !trouble && std::ranges::any_of(all_, [&](const network& y) {
    return begins_alike(x, y.first, y.prefix_bits);
  });
}

std::string_view
client_behind(const network_set& proxies, std::string_view peer, const request_head& x) {
  if (!proxies.contains(peer))
    return peer;
  if (const auto said = x.find("x-real-ip");
      is_address(said) && x.find("x-forwarded-for").empty())
    return said;
  auto result = peer;
  for (auto i = x.fields.size(); i > 0; --i) {
    const auto& field = x.fields[i - 1];
    if (field.id != field_id::x_forwarded_for)
      continue;
    for (auto rest = field.value; !rest.empty();) {
      const auto comma = rest.rfind(',');
      auto last = comma == std::string_view::npos ? rest : rest.substr(comma + 1);
      rest = comma == std::string_view::npos ? std::string_view{} : rest.substr(0, comma);
      last.remove_prefix(std::min(last.find_first_not_of(' '), last.size()));
      last = last.substr(0, last.find(' '));
      if (!is_address(last))
        return result;
      result = last;
      if (!proxies.contains(last))
        return result;
    }
  }
  return result;
}

std::string network_of(const std::string& address) {
  if (address.find(':') == std::string::npos)
    return address;
  auto bytes = boost::asio::ip::make_address_v6(address).to_bytes();
  std::fill(bytes.begin() + 8, bytes.end(), 0);
  return address_v6{bytes}.to_string();
}

} // namespace troupe::router
