/// Receipts: replies that an entity (a persistent actor) stores to deduplicate calls that are
/// retried by an outbox (a durable queue of outgoing calls) or by a scheduled job.
/// A receipt does not expire. The sender acknowledges it by deleting its own row, and
/// `receipt_sweep` then deletes the receipt. Each hash slot keeps only its *horizon*: the latest
/// time of a call whose receipt is deleted. A call at or before the horizon may have been executed,
/// although it has no receipt. So it runs only if its sender's row still exists.
/// Clocks decide when rows are read, and never whether a call runs.
/// See docs/internals/decisions/0021-replies-of-entities.md.
#pragma once

#include "router/actors/outbox/outbox_keys.hpp"
#include "router/calls/call.hpp"
#include "router/data/rows_answered.hpp"
#include "storage/model/evaluator.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// The row of an outbox that repeats a call.
struct sender_row {
  message_place where{}; ///< Has no key if the sender is of release 0.3 or earlier.
  /// Equal in all attempts: when the message was stored, or the run of the job was due.
  std::uint64_t time_ms = 0;
  /// Not 0: the caller stores the row only if this attempt fails, and no later than this.
  std::uint64_t stored_by_ms = 0;
};

/// How the text ends with which an entity refuses a call whose sender's row is gone.
inline constexpr auto late_attempt_text = std::string_view{" refuses this late attempt"};

/// Returns the outbox row for a call in the mode `failback` (on failure, store and retry later).
[[nodiscard]] message_place place_of_stored_call(const call_id& x);

struct receipt {
  std::string key; ///< The key of the row with the stored reply.
  sender_row sender{};
};

/// Returns the write of an index row, by which the sweep finds the receipts `all` from `due_ms` on.
/// @pre `all` is not empty, and belongs to one entity.
[[nodiscard]] storage::effect
receipt_list(const std::vector<receipt>& all, std::uint64_t due_ms);

/// Decodes a row that `receipt_list` has made. Returns none if the row is malformed.
[[nodiscard]] std::optional<std::vector<receipt>>
receipts_in(std::string_view key, std::string_view bytes);

/// The row with a slot's horizon. `of` decodes it. `is_unchanged` and `raised_to` return the
/// precondition and the change for a conditional write.
struct receipt_horizon {
  static constexpr auto key = std::string_view{"acked"};

  std::optional<std::uint64_t> version{}; ///< Changes whenever receipts are deleted.
  std::uint64_t time_ms = 0;

  [[nodiscard]] static receipt_horizon of(const std::optional<storage::row>& x);
  [[nodiscard]] storage::precondition is_unchanged() const;
  [[nodiscard]] storage::effect raised_to(std::uint64_t later_ms) const;
};

enum class sender_state : std::uint8_t { unknown, repeats, acknowledged };

using row_reader = std::function<void(data_read_request, rows_answered)>;

/// Reads the senders' rows, batched by slot, and tells `done` whether each sender may still retry.
/// Senders without a key, and those whose shard does not answer, are `unknown`.
void ask_senders(
  const row_reader& read, const std::vector<sender_row>& senders,
  std::function<void(const std::vector<sender_state>&)> done);

} // namespace troupe::router
