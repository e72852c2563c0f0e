/// The receipt (outbox/receipts.hpp) of a one-time job that an entity has scheduled. It is written
/// with the job, in the job's slot. The row of a finished job expires, so only the receipt can tell
/// a late repeat of the change from its first attempt.
///
///     key = "j" name due:u64 id:u64 entity_hash:u64      ; of the timer that stores the change
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/sip_hash.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/actors/timers/timer.hpp"
#include "storage/model/receipt_keys.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

/// `entity` is the key of the state of the entity that has the timer `change`.
[[nodiscard]] inline std::string job_receipt_key(
  std::string_view job, std::string_view entity, const entity_timer& change) {
  auto result = std::string(1, job_mark).append(job);
  append_big_endian(result, change.due_ms, 8);
  append_big_endian(result, change.id, 8);
  append_big_endian(result, sip_hash({0, 0}, entity), 8);
  return result;
}

/// Returns the key of the job's row, or empty if the row `key` of `space::app` is no such receipt.
[[nodiscard]] inline std::string_view job_of_receipt(std::string_view key) {
  if (!key.starts_with(job_mark) || key.size() <= storage::reply_id_bytes)
    return {};
  return key.substr(0, key.size() - storage::reply_id_bytes);
}

/// Whether `entity`, which has `timers`, can still repeat the change with the receipt `key`.
[[nodiscard]] inline bool is_change_pending(
  std::string_view key, std::string_view entity, const timer_table& timers) {
  const auto job = job_of_receipt(key).substr(1);
  const auto found = timers.find(timer_name(timer_kind::job, job));
  return found != timers.end() && job_receipt_key(job, entity, found->second) == key;
}

} // namespace troupe::router
