/// Appends RESP2 replies to a buffer.
///
/// Source: Redis serialization protocol specification, version 2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router {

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

[[nodiscard]] std::string simple_reply(std::string_view text);
[[nodiscard]] std::string error_reply(std::string_view text);
[[nodiscard]] std::string integer_reply(std::int64_t number);
[[nodiscard]] std::string bulk_reply(std::string_view bytes);
[[nodiscard]] std::string nil_reply();

} // namespace troupe::router
