#include "router/front/room/ticket.hpp"

#include "actors/base/text.hpp"
#include "router/front/routes/request_info.hpp"

#include <array>
#include <cstddef>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

constexpr auto ticket_version = std::string_view{"1."};
constexpr auto word_digits = std::size_t{16};

} // namespace

sip_key room_key(const sip_key& of_cluster, std::string_view secret) {
  return {
    sip_hash(of_cluster, fmt::format("0{}", secret)),
    sip_hash(of_cluster, fmt::format("1{}", secret))};
}

std::string signed_ticket(const room_ticket& x, const sip_key& key) {
  const auto text = fmt::format(
    "{}{:x}.{:x}.{:x}.", ticket_version, x.number, x.ends.count(), x.session);
  return fmt::format("{}{:016x}", text, sip_hash(key, text));
}

std::optional<room_ticket> read_ticket(std::string_view text, const sip_key& key) {
  if (!text.starts_with(ticket_version))
    return std::nullopt;
  auto words = std::array<std::uint64_t, 4>{};
  auto rest = text.substr(ticket_version.size() - 1);
  auto signed_part = std::string_view{};
  for (auto& word : words) {
    if (!rest.starts_with('.'))
      return std::nullopt;
    rest.remove_prefix(1);
    signed_part = text.substr(0, text.size() - rest.size());
    const auto number = take_number<std::uint64_t>(rest, 16);
    if (!number)
      return std::nullopt;
    word = *number;
  }
  if (!rest.empty() || words[3] != sip_hash(key, signed_part))
    return std::nullopt;
  return room_ticket{words[0], duration{static_cast<std::int64_t>(words[1])}, words[2]};
}

// Visitors choose the value and see the mark. With the signing key, they could have any
// ticket signed this way.
std::uint64_t session_mark(std::string_view value, const sip_key& key) {
  return value.empty() ? 0 : sip_hash(room_key(key, "session"), value) | 1;
}

std::optional<std::string> with_claim(std::string row, const room_claim& x) {
  const auto entry = fmt::format("{:016x} ", x.session);
  if (row.find(entry) != std::string::npos)
    return row;
  if (row.size() / (word_digits + 1) >= x.sessions_max)
    return std::nullopt;
  return row + entry;
}

std::string session_of(const request_head& x, std::string_view name) {
  auto result = std::string{};
  if (!name.empty())
    for (const auto value : cookie_values(x, name))
      result.append(result.empty() ? "" : ";").append(value);
  return result;
}

} // namespace troupe::router::front
