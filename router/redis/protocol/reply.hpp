/// Encodes Redis replies in RESP2 or RESP3: `put_x` appends to `out`, `x_reply` returns a string.
/// Source: Redis serialization protocol specification, versions 2 and 3.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace troupe::router::redis {

enum class resp_version : std::uint8_t { two = 2, three = 3 };

/// `+text`. Line breaks in the text become spaces.
void put_simple(std::string& out, std::string_view text);

/// `-text`, which begins with an error code: "ERR syntax error". Line breaks become
/// spaces, so that an argument quoted in the text cannot end the reply.
void put_error(std::string& out, std::string_view text);

/// `:number`
void put_integer(std::string& out, std::int64_t number);

/// `$length`, followed by `bytes`.
void put_bulk(std::string& out, std::string_view bytes);

/// `$-1`: no value.
void put_nil(std::string& out);

/// `*count`. The caller appends that many replies.
void put_array(std::string& out, std::size_t count);

/// Appends an array of bulk strings.
template <class Texts>
void put_bulk_array(std::string& out, const Texts& texts) {
  put_array(out, texts.size());
  for (const auto& x : texts)
    put_bulk(out, x);
}

/// Appends an array of simple strings, as HELP has it.
void put_lines(std::string& out, std::span<const std::string_view> lines);

/// Appends one name and its value to a map.
void put_pair(std::string& out, std::string_view name, std::string_view value);
void put_number_pair(std::string& out, std::string_view name, std::uint64_t value);

// These have types of their own in RESP3. The caller appends the elements.

/// `$-1` or `_`.
void put_null(std::string& out, resp_version in);

/// `*-1` or `_`.
void put_null_array(std::string& out, resp_version in);

/// These begin a map, set or push message. In RESP2 all are arrays; a map alternates name, value.
void put_map(std::string& out, resp_version in, std::size_t pair_count);
void put_set(std::string& out, resp_version in, std::size_t count);
void put_push(std::string& out, resp_version in, std::size_t count);

/// Appends `x` with 17 significant digits, as Redis 7.0 does. In RESP2, a bulk string.
void put_double(std::string& out, resp_version in, double x);

/// Text for people, such as that of INFO. In RESP2, a bulk string.
void put_verbatim(std::string& out, resp_version in, std::string_view text);

[[nodiscard]] std::string null_reply(resp_version in);
[[nodiscard]] std::string null_array_reply(resp_version in);
[[nodiscard]] std::string simple_reply(std::string_view text);
[[nodiscard]] std::string error_reply(std::string_view text);
[[nodiscard]] std::string integer_reply(std::int64_t number);
[[nodiscard]] std::string bulk_reply(std::string_view bytes);
[[nodiscard]] std::string nil_reply();
[[nodiscard]] std::string verbatim_reply(resp_version in, std::string_view text);

} // namespace troupe::router::redis
