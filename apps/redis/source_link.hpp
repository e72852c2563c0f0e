/// A blocking connection to the Redis that `troupe redis` copies from.
/// The `deadline` option limits each wait. A failed, broken or silent connection gives
/// ec::link_lost, and so does a Redis that is not ready. All other errors are permanent.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "apps/redis/options.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps::redis {

class source_link : public noncopyable {
public:
  /// @pre `what` has a server, and outlives this object.
  explicit source_link(const options& what) : options_{&what} {}
  ~source_link() { close(); }

  /// Connects and logs in.
  [[nodiscard]] error open();
  void close();

  [[nodiscard]] error send(const std::vector<std::string_view>& words);

  /// Returns up to `count_max` bytes, which are valid until the next call. Empty if none arrive
  /// within `wait`.
  [[nodiscard]] expected<std::string_view> poll(std::uint64_t count_max, duration wait);

  /// Like `poll`, but waits for at least one byte.
  [[nodiscard]] expected<std::string_view> receive(std::uint64_t count_max);

  /// Reads a line, without its CRLF. A Redis sends empty lines while it prepares a snapshot for a
  /// replica. An error reply is returned as an error.
  [[nodiscard]] expected<std::string> read_line();

  /// Reads a line that begins with `mark`, such as ":5" or "$-1", and returns its number.
  [[nodiscard]] expected<std::int64_t> read_number(char mark);

  /// Reads a bulk string of up to 64 MiB. A longer one, or a null, is an error.
  [[nodiscard]] expected<std::string> read_text();

  /// Sends a command, and returns the first line of its reply.
  [[nodiscard]] expected<std::string> ask(const std::vector<std::string_view>& words);

  /// Returns the text of a section of INFO.
  [[nodiscard]] expected<std::string> info(std::string_view section);

  /// Makes the error for a reply that no Redis would send.
  [[nodiscard]] error unexpected(std::string_view reply) const;
  [[nodiscard]] error lost(std::string_view why) const; ///< Makes an ec::link_lost.

private:
  [[nodiscard]] error connect();
  [[nodiscard]] bool wait_for(short event, duration wait) const;
  [[nodiscard]] error error_of(std::string_view reply) const;

  const options* options_;
  int descriptor_ = -1;
  std::string buffer_;
  std::string_view unread_; // The rest of `buffer_`.
};

} // namespace troupe::apps::redis
