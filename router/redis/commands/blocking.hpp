/// Commands that block, such as BLPOP.
///
/// A master never waits. It makes one attempt, and if that finds nothing, the port repeats the
/// command when a key may have something. The parser of such a command sets `data_flag::blocks`,
/// and `number` to the timeout in milliseconds; 0 is none. Transactions and scripts drop the flag.
#pragma once

#include "router/redis/commands/data_command.hpp"
#include "router/redis/values/live_rows.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// Reads a timeout in seconds, as BLPOP has it. Returns Redis's error, or "" if there is none.
[[nodiscard]] std::string read_block_seconds(std::string_view text, data_command& out);

/// The same in milliseconds, as XREAD has it.
[[nodiscard]] std::string
read_block_milliseconds(std::string_view text, data_command& out);

/// Returns the reply of an attempt that has found nothing.
/// @param again what the port repeats: `x`, or for XREAD a copy with an id in place of each `$`
/// @param at_once the reply if `again` lacks `data_flag::blocks`. After a timeout it is a null array.
/// @param within_ms when the result may change without a write; 0: never
[[nodiscard]] std::string nothing_yet(
  const data_command& again, live_rows& rows, std::string at_once,
  std::uint32_t within_ms = 0);

// The rest is for the side that waits.

struct retry_advice {
  std::uint32_t within_ms = 0;
  std::string_view again{}; ///< An encoded read. Empty: repeat the same command.
};

/// Returns none unless `reply` is one of `nothing_yet`. The result points into it.
[[nodiscard]] std::optional<retry_advice> read_nothing_yet(std::string_view reply);

/// Encodes a read that evaluates a write and discards the changes, so it costs no record of the
/// log. Its reply is that of the write, or `probe_says_try` if the write would serve the client
/// by changing something.
[[nodiscard]] storage::command encode_probe(const data_command& write);

inline constexpr auto probe_says_try = std::string_view{"\1"};

/// How a command waits.
struct waiting_terms {
  std::vector<std::string> keys{}; ///< Those whose changes may serve it.
  /// Commands with the same line compete for the elements of a key. Empty: it takes none away.
  std::string line{};
  bool probes_first = false; ///< It usually changes nothing.
  /// A change of the key usually serves it. Otherwise it probes after a wake-up.
  bool trusts_wakeups = false;
  bool ignores_other_types = false; ///< It goes on waiting if its key gets another type.
  std::string timeout_reply{};
};

[[nodiscard]] waiting_terms waiting_terms_of(const data_command& x);

} // namespace troupe::router
