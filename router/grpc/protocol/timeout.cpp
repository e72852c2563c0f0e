#include "router/grpc/protocol/timeout.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>

namespace troupe::router::grpc {

namespace {

using namespace std::chrono_literals;

constexpr auto timeout_letters = std::string_view{"numSMH"};
constexpr auto timeout_units = std::array<duration, 6>{1ns, 1us, 1ms, 1s, 1min, 1h};
constexpr auto timeout_max = duration{24h * 365};
constexpr auto timeout_count_max = 99'999'999;

} // namespace

std::optional<duration> parse_grpc_timeout(std::string_view text) {
  const auto index
    = text.empty() ? std::string_view::npos : timeout_letters.find(text.back());
  if (index == std::string_view::npos)
    return std::nullopt;
  const auto count = parse_number<std::int64_t>(text.substr(0, text.size() - 1));
  if (!count || text.front() == '-')
    return std::nullopt;
  const auto unit = timeout_units.at(index);
  return unit * std::min<std::int64_t>(*count, timeout_max / unit);
}

std::string timeout_text(duration x) {
  x = std::clamp<duration>(x, 1ns, timeout_max);
  // Milliseconds repeat from call to call, so HPACK has them in its table.
  const auto index = x > 1ms * timeout_count_max ? 3U : 2U;
  const auto unit = timeout_units.at(index);
  return std::to_string((x + unit - 1ns) / unit) + timeout_letters[index];
}

} // namespace troupe::router::grpc
