/// Parses the requests of a Redis connection (RESP2). Read into `space`, call `received`, and then
/// call `next` until it returns `more`.
///
/// Input may arrive in chunks of any size. Lengths are checked before memory is allocated. After a
/// protocol error further input is ignored; the caller sends the error and closes the connection.
///
/// There are two differences from Redis. The limits are exact, wherever chunks end. And
/// the line break after a bulk string is required: otherwise, a client that counts its
/// bytes wrongly would store half a value, and the rest would be executed as a command.
/// Does no I/O. Not thread-safe; each connection owns one.
/// Cost: a request that arrives in one read is not copied; the bytes of others are copied once.
/// Source: Redis serialization protocol specification, version 2; Redis 7, networking.c
/// (texts of errors) and sds.c (quoting in inline requests).
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

struct resp_limits {
  /// Arguments of a request, including the command's name. Larger blocks the event loop for longer
  /// while the port reads the request.
  std::size_t argument_count_max = 262'144;

  /// Size of one argument, and so of a value. Large ones occupy the log and the network for longer.
  byte_size bulk_max = mib(6);

  /// Fields of a hash that a command reads or writes as a whole. Also bounds the log record
  /// that RESTORE makes.
  std::uint64_t hash_fields_max = 1'000'000;

  /// Length of an inline request, and of a line that announces a length.
  byte_size inline_max = kib(64);

  /// Size of all arguments of a request. A connection's buffer can grow to this plus one read. Must
  /// be above `bulk_max`, and below `link.frame_bytes_max`, the largest message between nodes.
  byte_size request_max = mib(12);

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key, value and range.
  [[nodiscard]] error validate() const;
};

class resp_parser {
public:
  enum class outcome : std::uint8_t {
    request, ///< `arguments` holds the next request.
    more,    ///< The input ends before the next request does.
    skipped, ///< A request was beyond a limit: send `failure()`, and go on.
    broken,  ///< Protocol error: send `failure()`, then close the connection.
  };

  explicit resp_parser(resp_limits limits = {}) : limits_{limits} {}

  /// Whether to accept only small requests, because the client has not logged in yet. An array of
  /// more than 10 arguments, or with one above 16 KiB, is then a protocol error.
  void restrict_size(bool x) { restricted_ = x; }

  /// Returns a buffer for up to `bytes` of input. Invalidates the arguments of earlier requests.
  [[nodiscard]] std::span<char> space(std::size_t bytes);

  /// Reports that `bytes` of input are in the buffer of the last `space`.
  void received(std::size_t bytes);

  /// Finds the next request, which has at least one argument. `arguments` point into the
  /// parser's buffer, until the next call. After `broken`, every call returns `broken`.
  [[nodiscard]] outcome next(std::vector<std::string_view>& arguments);

  struct peeked {
    std::size_t bytes = 0; ///< The request's size. 0: none found; use `next`.
    std::size_t argument_count = 0;
  };

  /// Finds the request that begins `offset` bytes behind the last one, and does not take it.
  /// Finds only a whole, valid array whose arguments fit into `arguments`, and nothing while
  /// sizes are restricted or `next` has read a part of a request.
  /// @pre `offset` is the size of requests that were found in this way.
  [[nodiscard]] peeked
  peek(std::size_t offset, std::span<std::string_view> arguments) const;

  /// Takes the request that `peek` has found at offset 0. `bytes` is its `peeked::bytes`.
  void skip(std::size_t bytes) {
    begin_ += bytes;
    scanned_ = 0;
  }

  /// Frees the buffer if it is empty and above `kept_bytes_max`. Invalidates earlier arguments.
  void free_if_above(std::size_t kept_bytes_max) {
    if (capacity_ > kept_bytes_max && pending_bytes() == 0)
      reallocate(0);
  }

  /// The text of an error.
  /// @pre the last outcome was `skipped` or `broken`.
  [[nodiscard]] const std::string& failure() const { return failure_; }

  /// Bytes received after the end of the last request.
  [[nodiscard]] std::size_t pending_bytes() const { return end_ - begin_; }
  /// Size of the buffer.
  [[nodiscard]] std::size_t capacity_bytes() const { return capacity_; }

private:
  /// The position of an argument, relative to the start of its request.
  struct place {
    std::size_t offset;
    std::size_t length;
  };
  struct line {
    std::span<char> text;  // Without the line break.
    bool returns = false;  // The line break is CR LF, not LF.
    std::size_t bytes = 0; // With the line break.
  };

  // Each of these does one step. None means: continue.
  [[nodiscard]] std::optional<outcome>
  begin_request(std::vector<std::string_view>& arguments);
  [[nodiscard]] std::optional<outcome>
  read_inline(std::vector<std::string_view>& arguments);
  [[nodiscard]] std::optional<outcome> read_count();
  [[nodiscard]] std::optional<outcome> read_length();
  [[nodiscard]] std::optional<outcome>
  read_argument(std::vector<std::string_view>& arguments);

  void skip_bytes();

  /// The rest of the request is read, but not kept.
  void refuse_request(std::string why);

  /// Finds the line that begins at `at_`. None means that it is whole.
  [[nodiscard]] std::optional<outcome>
  find_line(line& result, std::string_view if_too_long);
  void advance(std::size_t bytes);
  void finish_request();
  [[nodiscard]] outcome fail_with(std::string_view what);
  void reallocate(std::size_t bytes);
  [[nodiscard]] std::span<char> unread() const {
    return {memory_.get() + begin_ + at_, end_ - begin_ - at_};
  }

  resp_limits limits_;
  bool restricted_ = false;
  std::unique_ptr<char[]> memory_; // NOLINT(modernize-avoid-c-arrays): not of one size.
  std::size_t capacity_ = 0;
  std::size_t begin_ = 0; // Start of the current request in `memory_`.
  std::size_t end_ = 0;   // End of the input in `memory_`.

  // State of the current request. Positions are relative to `begin_`.
  std::size_t at_ = 0;                // Everything before it is parsed.
  std::size_t scanned_ = 0;           // There is no line break between `at_` and this.
  std::size_t missing_ = 0;           // Arguments to come. 0: no request has begun.
  std::optional<std::size_t> length_; // The length of the next argument, once announced.
  std::vector<place> places_;

  enum class mode : std::uint8_t { reading, skipping, broken };
  mode mode_ = mode::reading;
  std::string failure_;
};

} // namespace troupe::router::redis
