/// The ids, arguments and replies of SCAN, KEYS, FLUSHDB and the other Redis commands on a whole
/// database. Shared by the Redis port, which sends them, and the shards, which execute them.
#pragma once

#include "router/redis/commands/data_command.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

inline constexpr auto scan_id = command_id{430};
inline constexpr auto keys_id = command_id{431};
inline constexpr auto dbsize_id = command_id{432};
inline constexpr auto randomkey_id = command_id{433};
inline constexpr auto flushdb_id = command_id{740};
inline constexpr auto flushall_id = command_id{741};

// No client can send these.
/// Replies with an array: the numbers of keys, of keys with an expiry, and of bytes.
inline constexpr auto database_size_id = command_id{434};
/// Expires the rows whose keys are the arguments.
inline constexpr auto expire_rows_id = command_id{744};
inline constexpr auto delete_keys_id = command_id{745}; ///< DEL without notifications.
inline constexpr auto make_room_id = command_id{746}; ///< Only evicts, as a write would.

/// A larger COUNT of SCAN counts as this.
inline constexpr auto scan_count_max = std::size_t{1'000};

/// The arguments of SCAN.
struct scan_request {
  std::uint64_t cursor = 0;
  std::size_t count = 10;
  std::string pattern = "*";
  std::optional<std::string> type{}; ///< In lower case.
};

/// Returns Redis's error, or "" if there is none.
/// @param arguments those after the name; not empty
[[nodiscard]] std::string
read_scan_request(request_arguments arguments, scan_request& out);

/// Matches many keys against a pattern, within a limit on the time for all of them.
class key_matcher {
public:
  explicit key_matcher(std::string_view pattern) : pattern_{pattern} {}

  /// Whether `key` matches. False for the temporary keys of imports, and once `has_given_up`.
  [[nodiscard]] bool operator()(std::string_view key);
  [[nodiscard]] bool has_given_up() const { return steps_left_ == 0; }
  [[nodiscard]] std::size_t steps_for(std::string_view key) const; ///< Cost of a match.

  static constexpr auto too_slow
    = "ERR the pattern takes too long to match; use a simpler one, or SCAN with a small COUNT";

private:
  static constexpr auto steps_max = std::size_t{20'000'000};

  std::string_view pattern_;
  std::size_t steps_left_ = steps_max;
};

[[nodiscard]] std::string keys_reply(const std::vector<std::string>& keys);
[[nodiscard]] std::string
scan_reply(std::uint64_t cursor, const std::vector<std::string>& keys);

/// Encodes the command `id` for a shard. `database` has the database's id and eviction settings.
[[nodiscard]] storage::command database_command(
  command_id id, const database_terms& database, request_arguments arguments = {});

/// Encodes the command that deletes the expired rows with these keys. Cuts a long list short.
[[nodiscard]] storage::command
command_to_expire_rows(std::uint32_t database, std::span<const std::string_view> rows);

} // namespace troupe::router::redis
