/// Turns a command that a Redis sends to its replicas into commands for slots.
///
/// Expiries become absolute and are held (`router::held_expiry`). Commands whose keys are
/// independent are split by slots, and those with very many elements into several.
/// Pure. The same command always gives the same number of steps, which is below its size in bytes.
/// Source: the propagation of commands in Redis 5.0 to 7.4.
#pragma once

#include "apps/redis/steps.hpp"
#include "router/redis/commands/command_table.hpp"

#include <cstddef>
#include <cstdint>

namespace troupe::apps::redis {

struct translation_terms {
  const target_database* into = nullptr;
  std::int64_t now_ms = 0; ///< For the relative times of Redis 5 and 6.
  std::size_t value_bytes_max = 0;
};

/// Fails with the error of `to`, or with ec::unexpected_answer and why troupe cannot apply it.
/// @pre `words` is not empty, and no command that concerns the stream itself, such as SELECT.
[[nodiscard]] error translate(
  router::redis::request_arguments words, const translation_terms& terms,
  const command_sink& to);

/// Whether the command may change another database than the selected one. `translate` refuses it.
[[nodiscard]] bool uses_two_databases(router::redis::request_arguments words);

/// For messages: the name of the command and its first argument.
[[nodiscard]] std::string command_description(router::redis::request_arguments words);

} // namespace troupe::apps::redis
