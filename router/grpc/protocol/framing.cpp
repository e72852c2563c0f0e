#include "router/grpc/protocol/framing.hpp"

#include "actors/base/bytes.hpp"
#include "router/http/gzip.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

/// Returns whether `text` has reached `size`.
bool fill_to(std::size_t size, std::string& text, std::string_view& input) {
  const auto part = input.substr(0, size - text.size());
  text += part;
  input.remove_prefix(part.size());
  return text.size() == size;
}

std::size_t announced_size(std::string_view prefix) {
  return load_big_endian(prefix.substr(1, prefix_bytes - 1));
}

} // namespace

bool is_one_grpc_message(std::string_view body) {
  return !body.empty() && body.size() == prefix_bytes + announced_size(body);
}

void append_grpc_message(
  std::string_view payload, std::string& result, std::uint8_t flags) {
  result += static_cast<char>(flags);
  append_big_endian(result, payload.size(), prefix_bytes - 1);
  result += payload;
}

expected<std::optional<std::string>> message_reader::next(std::string_view& input) {
  using message = std::optional<std::string>;
  if (!fill_to(prefix_bytes, prefix_, input))
    return message{};
  const auto flags = static_cast<std::uint8_t>(prefix_.front());
  if (flags > compressed_flag)
    return fail(ec::malformed, "a message does not begin with gRPC's prefix");
  if (flags != 0 && !has_encoding_)
    return fail(ec::malformed, "a message is compressed, but the head names no encoding");
  const auto size = announced_size(prefix_);
  if (size > bytes_max_)
    return fail(
      ec::too_large,
      fmt::format("a message has at most {} bytes, not {}", bytes_max_, size));
  if (!fill_to(size, payload_, input))
    return message{};
  prefix_.clear();
  auto payload = std::exchange(payload_, {});
  if (flags == 0 || payload.empty())
    return message{std::move(payload)};
  auto plain = from_gzip(payload, bytes_max_);
  if (!plain)
    return std::move(plain.error());
  return message{std::move(*plain)};
}

} // namespace troupe::router::grpc
