/// Turns the values and replicated commands of a Redis into *steps*, the writes that an import
/// sends to the cluster. The same value always gives the same steps, so that a process that resumes
/// the import numbers them alike.
#pragma once

#include "apps/redis/database_map.hpp"
#include "router/redis/commands/command_table.hpp"
#include "router/redis/commands/import_commands.hpp"
#include "storage/model/key_slot.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::apps::redis {

/// A database of the cluster, into which an import writes.
struct target_database {
  database_name name;
  router::redis::database_terms terms{}; ///< Its id, eviction policy and size limit.
  std::optional<slot> home{};            ///< Hash slot of all keys; none: spread out.
  bool is_followed = false;              ///< Replicates a Redis; clients cannot write.

  [[nodiscard]] slot slot_of(std::string_view key) const {
    return home ? *home : storage::key_slot(key);
  }
};

/// A step that has no sequence number yet.
struct slot_command {
  slot in;
  storage::command what;
  std::size_t weight = 1; ///< About how many elements it writes.
};

using command_sink = std::function<error(slot_command)>;

/// Returns the expiry plus a huge offset: while a database follows (replicates) a Redis, only that
/// Redis may expire keys. Do not pass 0 for "never": it would become a time in 1970.
[[nodiscard]] std::uint64_t held(std::int64_t expire_at_ms);

/// Splits one value into steps. Call `add` for each element, then `finish`.
class value_cutter {
public:
  /// `key` and `to` must outlive this object. `expire_at_ms` is a Unix time or `held`; 0: never.
  value_cutter(
    slot in, std::string_view key, std::uint64_t expire_at_ms, const command_sink& to)
      : in_{in}, piece_{.key = key, .expire_at_ms = expire_at_ms}, to_{&to} {}

  /// Returns false after an error of the sink.
  bool add(const router::redis::value_item& x);

  /// Passes the last piece on, if the value had items. Returns the error of the sink. If the value
  /// could not be read to its end, call `failure` instead.
  [[nodiscard]] error finish();

  [[nodiscard]] const error& failure() const { return failure_; }

private:
  void cut(bool is_last);

  slot in_;
  router::redis::value_piece piece_;
  const command_sink* to_;
  std::string items_;
  std::size_t count_ = 0;
  error failure_;
};

// -- replicated commands

struct translation_terms {
  const target_database* into = nullptr;
  std::int64_t now_ms = 0;         ///< For the relative times of Redis 5 and 6.
  std::size_t value_bytes_max = 0; ///< Commands with a larger argument are refused.
};

/// Turns a command that a Redis sends to its replicas into steps, and passes them to `to`. Expiries
/// become absolute and `held`. Commands with independent keys are split by hash slot, and very
/// large ones into several. A command always gives the same number of steps, which is below its
/// size in bytes. Does no I/O. Fails with the error of `to`, or with ec::unexpected_answer if
/// troupe cannot apply the command.
/// Source: the propagation of commands in Redis 5.0 to 7.4.
/// @pre `words` is not empty, and no command that concerns the stream itself, such as SELECT.
[[nodiscard]] error translate(
  router::redis::request_arguments words, const translation_terms& terms,
  const command_sink& to);

/// Whether the command may change another database than the selected one. `translate` refuses it.
[[nodiscard]] bool uses_two_databases(router::redis::request_arguments words);

/// For messages: the name of the command and its first argument.
[[nodiscard]] std::string command_description(router::redis::request_arguments words);

} // namespace troupe::apps::redis
