#include "router/address/connections.hpp"

#include "actors/base/text.hpp"

#include <chrono>

namespace troupe::router {

namespace {

std::string two_bytes(std::uint32_t x) {
  return {static_cast<char>(x >> 8U), static_cast<char>(x)};
}

/// RFC 1071. @pre the size is even.
std::uint32_t internet_checksum(std::string_view bytes) {
  auto sum = std::uint32_t{0};
  for (std::size_t i = 0; i < bytes.size(); ++i)
    sum += std::uint32_t{static_cast<unsigned char>(bytes[i])} << (i % 2 == 0 ? 8U : 0U);
  while (sum > 0xffffU)
    sum = (sum & 0xffffU) + (sum >> 16U);
  return ~sum & 0xffffU;
}

} // namespace

std::string
print_connections(const std::vector<client_connection>& all, std::size_t bytes_max) {
  auto result = std::string{};
  const client_connection* last = nullptr;
  for (const auto& x : all) {
    auto added = std::string{};
    if (last == nullptr || last->port != x.port || last->client != x.client)
      added = (last == nullptr ? "" : "\n") + std::to_string(x.port) + " " + x.client;
    added += " " + std::to_string(x.client_port);
    if (result.size() + added.size() > bytes_max)
      break;
    result += added;
    last = &x;
  }
  return result;
}

duration pause_after(std::string_view text) {
  constexpr auto bytes_per_ms = std::size_t{64};
  return std::chrono::milliseconds{text.size() / bytes_per_ms};
}

std::vector<client_connection> read_connections(std::string_view text) {
  auto result = std::vector<client_connection>{};
  for (const auto& line : split(text, '\n')) {
    const auto words = split(line, ' ');
    for (std::size_t i = 2; i < words.size(); ++i) {
      const auto port = parse_number<std::uint16_t>(words[0]);
      const auto client_port = parse_number<std::uint16_t>(words[i]);
      if (port && client_port)
        result.push_back({*port, std::string{words[1]}, *client_port});
    }
  }
  return result;
}

std::string
tickle_ack(const client_connection& x, std::string_view from, std::string_view to) {
  constexpr auto header_bytes = 20U;
  constexpr auto tcp_protocol = 6U;
  constexpr auto length_and_ack = 0x5010U;
  constexpr auto window = 1'024U;
  const auto head = two_bytes(x.port) + two_bytes(x.client_port) + std::string(8, '\0')
                    + two_bytes(length_and_ack) + two_bytes(window);
  // The pseudo headers of both versions of IP have the same sum.
  const auto sum = internet_checksum(
    std::string{from} + std::string{to} + two_bytes(tcp_protocol)
    + two_bytes(header_bytes) + head);
  return head + two_bytes(sum) + two_bytes(0);
}

} // namespace troupe::router
