#include "router/redis/commands/data_command.hpp"

#include "actors/base/assert.hpp"
#include "storage/model/key_slot.hpp"

#include <utility>

namespace troupe::router::redis {

namespace {

/// The first byte of a command whose number follows. No earlier version has such a command.
constexpr auto wide_id_mark = std::uint8_t{255};

/// The first byte of a command whose origin is not the default. The origin follows.
constexpr auto origin_mark = std::uint8_t{254};

constexpr auto varint_bytes_max = std::size_t{10};

char* put_varint(char* to, std::uint64_t x) {
  for (; x >= 0x80; x >>= 7)
    *to++ = static_cast<char>((x & 0x7f) | 0x80);
  *to++ = static_cast<char>(x);
  return to;
}

char* put_origin(char* to, const command_origin& x) {
  *to++ = static_cast<char>(origin_mark);
  *to++ = static_cast<char>(x.protocol);
  *to++ = static_cast<char>(x.database.policy);
  to = put_varint(to, x.database.id);
  to = put_varint(to, x.database.bytes_max);
  return put_varint(to, x.lane);
}

std::uint64_t zigzag(std::int64_t x) {
  auto bits = static_cast<std::uint64_t>(x);
  return bits << 1 ^ (x < 0 ? ~std::uint64_t{0} : 0);
}

std::int64_t unzigzag(std::uint64_t x) {
  return static_cast<std::int64_t>(x >> 1 ^ ((x & 1) != 0 ? ~std::uint64_t{0} : 0));
}

/// Reads untrusted bytes. Each function returns false if they are malformed.
class reader {
public:
  explicit reader(std::string_view bytes) : rest_{bytes} {}

  [[nodiscard]] bool byte(std::uint8_t& result) {
    if (rest_.empty())
      return false;
    result = static_cast<std::uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    return true;
  }

  [[nodiscard]] bool varint(std::uint64_t& result) {
    result = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
      auto next = std::uint8_t{};
      if (!byte(next))
        return false;
      auto bits = std::uint64_t{next & 0x7fU};
      if (bits << shift >> shift != bits)
        return false; // More than 64 bits.
      result |= bits << shift;
      if (next < 0x80)
        return true;
    }
    return false;
  }

  [[nodiscard]] bool origin(command_origin& result) {
    if (!rest_.starts_with(static_cast<char>(origin_mark)))
      return true;
    rest_.remove_prefix(1);
    auto protocol = std::uint8_t{};
    auto policy = std::uint8_t{};
    auto database = std::uint64_t{};
    if (
      !byte(protocol) || !byte(policy) || !varint(database)
      || !varint(result.database.bytes_max) || !varint(result.lane))
      return false;
    result.protocol = resp_version{protocol};
    result.database.id = static_cast<std::uint32_t>(database);
    result.database.policy = eviction_policy{policy};
    return (protocol == 2 || protocol == 3) && database == result.database.id
           && result.database.policy <= eviction_policy::volatile_ttl;
  }

  [[nodiscard]] bool id(command_id& result) {
    auto first = std::uint8_t{};
    if (!byte(first))
      return false;
    auto number = std::uint64_t{first};
    if (first == wide_id_mark && !varint(number))
      return false;
    result = static_cast<command_id>(number);
    return number < static_cast<std::uint64_t>(command_id_end)
           && (first == wide_id_mark) == (result >= command_id::auth);
  }

  [[nodiscard]] bool text(std::string_view& result) {
    auto length = std::uint64_t{};
    if (!varint(length) || length > rest_.size())
      return false;
    result = rest_.substr(0, length);
    rest_.remove_prefix(length);
    return true;
  }

  [[nodiscard]] std::size_t rest_bytes() const { return rest_.size(); }

private:
  std::string_view rest_;
};

} // namespace

std::string parse_data_command(
  const command_spec& spec, request_arguments request, data_command& out) {
  out.spec = &spec;
  out.flags = 0;
  out.number = 0;
  const auto count = spec.verbatim_count > 0 ? spec.verbatim_count : request.size() - 1;
  out.arguments.clear();
  for (const auto& x : request.subspan(1, count))
    out.arguments.push_back(x);
  return spec.parse != nullptr ? spec.parse(request, out) : std::string{};
}

std::variant<data_command, command_syntax_error>
parse_data_command(const command_spec& spec, request_arguments request) {
  auto result = data_command{};
  if (auto failure = parse_data_command(spec, request, result); !failure.empty())
    return command_syntax_error{std::move(failure)};
  return result;
}

std::optional<slot> common_slot(const data_command& x) {
  auto result = std::optional<slot>{};
  auto same = true;
  x.for_each_key([&](std::string_view key) {
    auto in = storage::key_slot(key);
    same = same && (!result || *result == in);
    result = in;
  });
  return same ? result : std::nullopt;
}

storage::command encode(const data_command& x) {
  auto size = 3 * varint_bytes_max; // Number of the command, flags, number and count.
  const auto has_origin = x.origin != command_origin{};
  if (has_origin)
    size += 3 * varint_bytes_max;
  for (const auto& argument : x.arguments)
    size += argument.size() + (argument.size() < 0x80 ? 1 : varint_bytes_max);
  auto result = storage::command{std::string(size, '\0')};
  auto* to = result.bytes.data();
  if (has_origin)
    to = put_origin(to, x.origin);
  if (x.spec->id >= command_id::auth)
    *to++ = static_cast<char>(wide_id_mark);
  to = put_varint(to, static_cast<std::uint64_t>(x.spec->id));
  to = put_varint(to, x.flags);
  to = put_varint(to, zigzag(x.number));
  to = put_varint(to, x.arguments.size());
  for (const auto& argument : x.arguments) {
    to = put_varint(to, argument.size());
    to += argument.copy(to, argument.size());
  }
  result.bytes.resize(static_cast<std::size_t>(to - result.bytes.data()));
  return result;
}

storage::command encode_request(request_arguments request) {
  const auto found = look_up_command(request);
  TROUPE_ASSERT(found.spec != nullptr && found.spec->is_data());
  const auto parsed = parse_data_command(*found.spec, request);
  TROUPE_ASSERT(std::holds_alternative<data_command>(parsed));
  return encode(std::get<data_command>(parsed));
}

std::optional<data_command> decode_data_command(std::string_view bytes) {
  auto in = reader{bytes};
  auto what = command_id{};
  auto flags = std::uint64_t{};
  auto number = std::uint64_t{};
  auto count = std::uint64_t{};
  auto result = data_command{};
  if (
    !in.origin(result.origin) || !in.id(what) || !in.varint(flags) || !in.varint(number)
    || !in.varint(count))
    return std::nullopt;
  result.spec = find_data_command(what);
  result.flags = static_cast<std::uint16_t>(flags);
  result.number = unzigzag(number);
  // An argument takes at least one byte, so a forged count cannot allocate much memory.
  if (result.spec == nullptr || flags != result.flags || count > in.rest_bytes())
    return std::nullopt;
  auto expected_count = result.spec->verbatim_count;
  if (expected_count > 0 ? count != expected_count : !result.spec->accepts(count + 1))
    return std::nullopt;
  for (; count > 0; --count) {
    if (!in.text(result.arguments.emplace_back()))
      return std::nullopt;
  }
  if (in.rest_bytes() > 0)
    return std::nullopt;
  return result;
}

std::string_view first_argument_of(std::string_view bytes) {
  auto in = reader{bytes};
  auto what = command_id{};
  auto skipped = std::uint64_t{};
  auto result = std::string_view{};
  auto origin = command_origin{};
  const auto is_valid = in.origin(origin) && in.id(what) && in.varint(skipped)
                        && in.varint(skipped) && in.varint(skipped) && in.text(result);
  return is_valid ? result : std::string_view{};
}

command_origin origin_of(std::string_view bytes) {
  auto result = command_origin{};
  return reader{bytes}.origin(result) ? result : command_origin{};
}

} // namespace troupe::router::redis
