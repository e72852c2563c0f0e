/// An entity runs a call once, however often it arrives, because it stores the reply together with
/// the call's changes. How long that reply is needed depends on who retries the call. So each call
/// is classified on arrival, and one table gives the policy for its kind.
/// docs/internals/entities.md explains the table.
#pragma once

#include <cstdint>

namespace troupe::router {

enum class call_kind : std::uint8_t {
  plain,      ///< Only the caller's node retries it, until its deadline.
  client_key, ///< A client has chosen an idempotency key, and may retry through any node.
  message,    ///< An outbox retries it on behalf of a service or an entity.
  timer,      ///< An outbox retries it. The entity removes the timer when it has run.
  stored,     ///< The run of a job, or a client's call in the mode `failback`.
};

enum class reply_place : std::uint8_t {
  nowhere,
  recent,  ///< In `recent_replies`, until the caller has its answer.
  row,     ///< In a row of its own, which expires after `entity.retention`.
  receipt, ///< In a row of its own, until the sender has deleted the call (receipts.hpp).
};

/// When the stored replies are read before the method runs.
enum class reply_lookup : std::uint8_t { never, on_retry, always };

struct reply_policy {
  /// The bits of `stored_on`. One reason is enough.
  static constexpr auto change = 1U; ///< The call has changed something.
  static constexpr auto retry = 2U;  ///< An earlier attempt may have run.
  static constexpr auto refusal
    = 4U; ///< The call has failed, and its sender will give up.
  static constexpr auto any_end = 8U;

  reply_place place;
  unsigned stored_on;
  reply_lookup lookup;
};

/// @param idempotent The method says that running it twice is as good as once.
[[nodiscard]] reply_policy policy_of(call_kind kind, bool idempotent);

} // namespace troupe::router
