/// The internal commands with which `troupe redis` imports data into shards. Hidden from clients.
/// A *run* (one import) numbers its *steps* (write commands), and sends them in batches. Each hash
/// slot stores the run and its last step's position atomically with the batch, and skips steps that
/// it has applied. So a batch may be sent again, also by the next process after a crash. Large
/// values arrive in *pieces*. docs/internals/formats/import.md has the encoding.
#pragma once

#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/stored_items.hpp"
#include "router/redis/rdb/value_item.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Added to each expiry while a database replicates an external Redis. Only that source may decide
/// that a key has expired: a command that renews the key may still be on its way.
inline constexpr auto held_expiry = std::uint64_t{1} << 62;

/// The key in which a value grows until its last piece has arrived. It belongs to the slot `in`,
/// and listings leave it out.
[[nodiscard]] std::string staging_key(slot in);

struct import_step {
  std::uint64_t position = 0; ///< Ascends within a run, from 1.
  bool continues = false;     ///< It belongs to the transaction of the step before it.
  storage::command what{};    ///< Encoded without a database; the batch sets it.
};

/// Builds a batch. Its reply is the number of steps done, at least 1; the caller resends the rest.
/// After an error nothing is done. If a step has failed, the error is "STEP index text". If a later
/// run has written to the slot, the error begins with "FENCED". Later runs need a higher `run`.
[[nodiscard]] storage::command batch_command(
  const database_terms& database, slot in, std::uint64_t run,
  std::span<const import_step> steps);

struct value_piece {
  std::string_view key{};
  std::string_view items{}; ///< Elements, encoded by `put_item`.
  bool is_first = true;
  bool is_last = true;            ///< The value then replaces that of the key.
  std::uint64_t expire_at_ms = 0; ///< Since 1970; 0: never.
};

/// Builds the step that stores one piece of a value.
[[nodiscard]] storage::command piece_command(slot in, const value_piece& x);

/// Builds the step that subtracts `held_expiry` from the key's expiry, if it was added.
[[nodiscard]] storage::command release_command(std::string_view key);

/// The state of an incremental digest (checksum) of a stored value, for comparison with the source.
struct digest_progress {
  value_type type = value_type::unknown; ///< Unknown if there is no such key.
  std::uint64_t expire_at_ms = 0;
  value_digest digest{};
  walk_cursor at{}; ///< Where to continue.
  bool is_done = false;
};

/// Builds a read that continues a digest for some milliseconds. Repeat it until `is_done`.
[[nodiscard]] storage::command digest_command(
  const database_terms& database, std::string_view key, const digest_progress& so_far);

/// Decodes the reply to `digest_command`. Returns none for an error.
[[nodiscard]] std::optional<digest_progress> read_digest_reply(std::string_view reply);

// The progress of an import is a row of `space::app`. Its key is the prefix and a database's id.
inline constexpr auto import_record_slot = slot{0};
inline constexpr auto import_record_prefix = "import/";

} // namespace troupe::router::redis
