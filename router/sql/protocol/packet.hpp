/// Reads and writes MySQL protocol packets for the SQL proxy. A `number` is a packet's sequence id:
/// `[u24 length LE][u8 number][payload]`. A payload of 2^24 - 1 bytes continues in the
/// next packet. Source: mariadb.com/kb/en/clientserver-protocol.
#pragma once

#include "actors/base/bytes.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

inline constexpr std::size_t sql_header_bytes = 4;

/// Payload of a packet that continues in the next one.
inline constexpr std::size_t sql_payload_max = 0xff'ffff;

/// The largest EOF. A row that begins with the same byte is longer.
inline constexpr std::size_t eof_bytes_max = 8;

/// Bits of the status that servers send with each answer.
enum server_status : std::uint16_t {
  status_in_transaction = 0x0001,
  status_autocommit = 0x0002,
  status_more_results = 0x0008,
  status_has_cursor = 0x0040,
  status_no_escapes = 0x0200,
  status_out_parameters = 0x1000, ///< The result has a procedure's OUT parameters.
  status_in_read_only = 0x2000,   ///< The transaction is read-only.
  status_session_changed = 0x4000,
  status_ansi_quotes = 0x8000,
};

/// An error as MySQL clients receive it. Its sentence names the remedy.
struct sql_error {
  std::uint16_t code = 0;
  std::string state; ///< Five characters (SQLSTATE).
  std::string text;
  bool operator==(const sql_error&) const = default;
};

/// Reads values from a payload. After a truncated value, all others are empty and `failed` is true.
class reader {
public:
  explicit reader(std::string_view payload) : rest_{payload} {}

  /// An integer of `bytes` bytes, little-endian.
  std::uint64_t integer(std::size_t bytes);

  /// An integer of variable length. None stands for NULL.
  std::optional<std::uint64_t> length();

  /// A text that begins with its length. None stands for NULL.
  std::optional<std::string_view> text();

  /// A text that ends with a zero byte.
  std::string_view text_to_zero();

  std::string_view bytes(std::size_t count);
  [[nodiscard]] std::string_view rest() const { return rest_; }
  [[nodiscard]] bool failed() const { return failed_; }

private:
  std::string_view rest_;
  bool failed_ = false;
};

void put_length(std::string& to, std::uint64_t value); ///< Appends it length-encoded.
void put_text(std::string& to, std::string_view text); ///< Appends its length and bytes.

/// Returns the length in a header.
/// @pre `header` has at least `sql_header_bytes` bytes.
[[nodiscard]] std::size_t payload_bytes(std::string_view header);

/// Returns the packets of a payload. `number` is that of the first one.
[[nodiscard]] std::string sql_packet(std::uint8_t number, std::string_view payload);

[[nodiscard]] std::string error_packet(std::uint8_t number, const sql_error& x);

/// Returns an error to send in place of the greeting. The client does not expect an SQLSTATE yet.
[[nodiscard]] std::string refusal_packet(const sql_error& x);

/// Builds an OK. `changes` is session tracking data, for a client that has asked for it.
[[nodiscard]] std::string
ok_packet(std::uint8_t number, std::uint16_t status, std::string_view changes = {});
[[nodiscard]] std::string eof_packet(std::uint8_t number, std::uint16_t status);

/// Parses an ERR packet. @pre the payload begins with 0xff.
[[nodiscard]] sql_error read_sql_error(std::string_view payload);

/// The first byte of what a client sends.
enum class command : std::uint8_t {
  quit = 0x01,
  use_database = 0x02,
  query = 0x03,
  list_fields = 0x04,
  refresh = 0x07,
  shutdown = 0x08,
  statistics = 0x09,
  list_processes = 0x0a,
  kill = 0x0c,
  debug = 0x0d,
  ping = 0x0e,
  change_user = 0x11,
  prepare = 0x16,
  execute = 0x17,
  long_data = 0x18,
  close_statement = 0x19,
  reset_statement = 0x1a,
  set_option = 0x1b,
  fetch = 0x1c,
  reset = 0x1f,
  execute_bulk = 0xfa,
};

[[nodiscard]] inline std::string command_payload(command x, std::string_view rest = {}) {
  return std::string{static_cast<char>(x)}.append(rest);
}

[[nodiscard]] inline std::string query_payload(std::string_view text) {
  return command_payload(command::query, text);
}

} // namespace troupe::sql
