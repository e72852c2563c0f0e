/// Idempotency keys for RPCs: a provider (service instance) executes a keyed call at most once.
///
/// Only callers that choose the ids of their calls repeat a call that may have been executed.
/// Their results are kept for `retention`. When the results take too much memory, the oldest
/// ones are deleted; a repeat of such a call fails, and is not executed.
/// A key that comes again with another request is refused: the first result would not answer it.
/// Does no I/O. Not thread-safe; each provider owns one. Cost: O(log calls).
#pragma once

#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "router/balance/target_set.hpp"
#include "router/calls/call.hpp"
#include "router/calls/config.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

/// The attachment (call metadata) that tells an entity (a persistent actor) which row of the outbox
/// (the durable retry queue) retries a call; see router/actors/outbox/message_marks.hpp. The value
/// begins with `call_id::caller`. If that caller stores the call after a failure, '@' and the time
/// of the attempt follow, in milliseconds since 1970.
inline constexpr auto sender_attachment = std::string_view{"entity sender"};

/// A caller may store a failed call for a retry at most this long after the call's deadline. Later,
/// the entity no longer expects the retry.
inline constexpr auto store_delay_max = duration{std::chrono::minutes{1}};

/// Derives the call id from an idempotency key. All nodes get the same id.
[[nodiscard]] inline call_id
id_for(const std::string& service, const std::string& method, const std::string& key) {
  auto random = random_source{hash_of(service + '\n' + method + '\n' + key)};
  return {caller_id{random.draw_uuid()}, 1};
}

/// Whether a client outside of the cluster has chosen the key of the call. The keys of stored
/// messages and of jobs identify their call by themselves.
[[nodiscard]] bool has_client_key(const invocation& x);

/// The attachment with a hash of the client's credentials, which count as a part of the request.
inline constexpr auto credentials_attachment = std::string_view{"credentials hash"};

/// Hashes a request. Entities store the result, so the algorithm must not change.
[[nodiscard]] std::uint64_t request_hash(std::string_view content);

/// The error for a key that comes with another request. HTTP clients get the status 422.
/// Source: draft-ietf-httpapi-idempotency-key-header.
[[nodiscard]] error key_reused();

class keyed_calls { ///< Remembers running and finished calls, to answer their repeats.
public:
  enum class verdict : std::uint8_t {
    unknown, ///< Execute it: call `started`, and then `finished`.
    running, ///< It is being executed. Its result answers the repeat, too.
    finished ///< Answer with the result.
  };

  struct known_call {
    keyed_calls::verdict verdict = verdict::unknown;
    std::optional<invocation_result> result{}; ///< Set if the call has finished.
  };

  explicit keyed_calls(const service_host_config& config)
      : size_max_{config.keys_max}, bytes_max_{config.result_bytes_max.bytes},
        retention_{config.retention} {}

  [[nodiscard]] known_call find(const call_id& x) const;

  /// Looks up a call. If the first call had another request, the result is `key_reused`.
  [[nodiscard]] known_call find(const invocation& x) const;

  /// Whether no further call can be remembered. Refuse new calls then: `started` does not check.
  [[nodiscard]] bool full() const { return calls_.size() >= size_max_; }
  [[nodiscard]] std::size_t size() const { return calls_.size(); }

  /// Records that a call is running. @pre the call is unknown.
  void started(const call_id& x);
  /// Also records the request if `has_client_key(x)`, so that `find` can detect a reused key.
  void started(const invocation& x);

  /// Stores the result for repeats. @pre the call is running.
  void finished(const invocation_result& x, time_point now);

  /// Replaces `finished` if the service recognises repeats itself. @pre the call is running.
  void forget(const call_id& x) {
    calls_.erase(x);
    requests_.erase(x);
  }

  /// Deletes what is older than `retention`. Call it every `retention / 10` or so.
  void tick(time_point now);

  [[nodiscard]] std::size_t result_bytes() const { return bytes_; }

private:
  struct finished_call {
    call_id id;
    time_point since;
  };

  struct first_request {
    content_form form = content_form::protobuf;
    std::uint64_t hash = 0;
    std::uint64_t credentials = 0;
  };

  void delete_oldest_result();

  std::size_t size_max_;
  std::size_t bytes_max_;
  duration retention_;
  std::map<call_id, std::optional<invocation_result>> calls_; // None: it is running.
  std::map<call_id, first_request> requests_; // Has the calls with a client's key.
  std::deque<finished_call> finished_;        // The oldest first.
  // Counts the oldest calls, which have no result any more.
  std::size_t deleted_count_ = 0;
  std::size_t bytes_ = 0;
};

} // namespace troupe::router
