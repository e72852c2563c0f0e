#include "router/front/import/posix_networks.hpp"

#include "router/front/import/values.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include <arpa/inet.h>

namespace troupe::router::front::nginx {

namespace {

struct listed_network {
  std::string bits; ///< Those of the prefix, as digits. IPv4 is mapped to IPv6.
  std::string text;
};

std::string bits_of_ipv4() { return std::string(80, '0') + std::string(16, '1'); }

std::optional<listed_network> network_in(const std::string& text) {
  const auto slash = text.find('/');
  const auto is_v6 = text.find(':') != std::string::npos;
  const auto family = is_v6 ? AF_INET6 : AF_INET;
  const auto width = std::uint64_t{is_v6 ? 128U : 32U};
  const auto size
    = slash == std::string::npos ? width : number_of(text.substr(slash + 1));
  auto bytes = std::array<unsigned char, 16>{};
  if (
    !size || *size > width
    || inet_pton(family, text.substr(0, slash).c_str(), bytes.data()) != 1)
    return std::nullopt;
  auto result = listed_network{is_v6 ? "" : bits_of_ipv4(), ""};
  for (std::size_t i = 0; i < width; ++i) {
    const auto mask = 0x80U >> (i % 8);
    if (i < *size)
      result.bits += (bytes[i / 8] & mask) != 0 ? '1' : '0';
    else
      bytes[i / 8] = static_cast<unsigned char>(bytes[i / 8] & ~mask);
  }
  auto printed = std::array<char, INET6_ADDRSTRLEN>{};
  result.text = inet_ntop(family, bytes.data(), printed.data(), printed.size());
  if (*size < width)
    result.text += "/" + std::to_string(*size);
  return result;
}

} // namespace

access_lists access_lists_of(const directive& block, verdict_table& verdicts) {
  if (block.own("allow").empty() && block.own("deny").empty() && block.parent != nullptr)
    return access_lists_of(*block.parent, verdicts);
  auto result = access_lists{};
  auto earlier = std::vector<std::string>{};
  for (const auto& x : block.children) {
    if (!x->is_valid || !is_among(x->name, "allow deny"))
      continue;
    const auto& text = x->arguments[0];
    const auto network = text == "all" ? listed_network{"", text} : network_in(text);
    if (text == "unix:")
      verdicts.judge(*x, verdict_kind::not_needed, "clients cannot use a Unix socket");
    else if (!network)
      verdicts.refuse(*x, "this is no address or network; correct it");
    else if (text != "all" && !is_network(text))
      verdicts.refuse(
        *x, "this network would have all clients with IPv4 too; use 2000::/3");
    else if (std::ranges::any_of(
               earlier, [&](const auto& y) { return network->bits.starts_with(y); }))
      verdicts.judge(
        *x, verdict_kind::not_needed, "an earlier entry has all these clients");
    else {
      verdicts.keep(*x);
      earlier.push_back(network->bits);
      (x->name == "allow" ? result.allow : result.deny).push_back(network->text);
      result.covers_all = text == "all";
    }
  }
  return result;
}

bool is_network(const std::string& text) {
  const auto x = network_in(text);
  return x && (text.find(':') == text.npos || !bits_of_ipv4().starts_with(x->bits));
}

} // namespace troupe::router::front::nginx
