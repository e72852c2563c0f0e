/// Prepares Redis's EVAL, EVALSHA and their _RO forms for the shard's master (leader), which runs
/// them. A master knows no scripts by name. Each command carries the digest (SHA-1) and the text of
/// its script, so it means the same on every node, also when it is repeated after a failover.
#pragma once

#include "actors/access/rights.hpp"
#include "router/redis/commands/data_command.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// What a script must know about its client.
struct script_caller {
  actors::rights_ptr rights{};       ///< Null: all rights.
  std::uint32_t database_number = 0; ///< As SELECT names it.
};

[[nodiscard]] std::string encode(const script_caller& x);
[[nodiscard]] std::optional<script_caller> decode_script_caller(std::string_view bytes);

/// Whether it is EVALSHA or EVALSHA_RO.
[[nodiscard]] bool names_a_digest(const command_spec& spec);

/// Returns Redis's error if the number of keys of a parsed command is wrong; else "".
[[nodiscard]] std::string_view key_count_failure(const data_command& x);

/// Adds the script and its caller to a parsed command. The three texts must outlive `x`.
/// @param digest `script_digest(text)`
/// @param caller an encoded `script_caller`; empty for a client with all rights in database 0
/// @pre `x` has no script yet.
void attach_script(
  data_command& x, std::string_view digest, std::string_view text,
  std::string_view caller = {});

/// Whether `attach_script` was called.
[[nodiscard]] bool has_script(const data_command& x);

} // namespace troupe::router::redis
