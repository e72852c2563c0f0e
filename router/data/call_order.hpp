/// Keeps the calls of one client connection in order, through refusals, failovers and slot moves.
///
/// It numbers the writes in the connection's session, and chains the calls to each slot (see
/// `data_calls`). The master executes a request only behind its predecessor, and never behind a
/// later one. A read that a write follows is numbered too. The master logs its reply, so the write
/// need not wait for it, and a retry of the read does not see the write.
///
/// A write whose outcome is unknown may still be executed. So the next write first waits for a
/// *fence*: an empty write to that slot, behind which the master refuses the earlier one.
///
/// The caller decides which calls may be under way in different slots at the same time.
/// Does no I/O. Not thread-safe. Cost: O(1) for a call.
/// Source: docs/internals/decisions/0007-data-requests.md.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/data/calls.hpp"
#include "router/data/sessions.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include <tsl/robin_map.h>

namespace troupe::router {

/// What the connection knows about the neighbours of a call.
struct order_terms {
  bool precedes_write
    = false; ///< For a read: a write to its slot is likely to follow at once.
  bool may_overtake = false; ///< For a write: the order between slots does not matter.
};

class call_order : public noncopyable {
public:
  /// All that it points to outlives the `call_order`.
  struct environment {
    data_calls* calls = nullptr;
    data_calls::output* out = nullptr; ///< Gets the requests and the endings.
    session_table* sessions = nullptr;
    byte_size record_max; ///< No logged reply is larger.
  };

  explicit call_order(const environment& in);

  /// Starts a write or a read of a command, which only the master may answer. It sets the request id.
  /// @pre fewer than `session_writes_max` calls were added since the oldest one under way.
  void add(data_call&& x, order_terms terms, time_point now);

  /// Whether the next ending of these calls belongs to a fence, which has the tag of the call that
  /// waits for it. Pass such an ending only to `ended`.
  [[nodiscard]] bool awaits_fence() const { return awaits_fence_; }

  /// A slot in which a write may still be executed, although its call has ended.
  [[nodiscard]] std::optional<slot> any_doubt() const {
    return in_doubt_.empty() ? std::nullopt : std::optional{*in_doubt_.begin()};
  }

  /// Takes in the ending of each added call, before the client gets it.
  void ended(const data_calls::ending& x, time_point now);

  /// None before the first write. Close it in the `session_table` when all calls have ended.
  [[nodiscard]] const std::optional<write_session>& session() const { return session_; }

private:
  struct chain {
    data_call_id last;
    std::uint32_t count = 0;
  };

  struct held_call {
    data_call what;
    order_terms terms;
    time_point since;
  };

  void start(data_call&& x, order_terms terms, time_point now);
  [[nodiscard]] storage::request_id next_request();
  void advance_held(time_point now);
  void fail_held(const data_calls::ending& fence);

  environment in_;
  std::uint32_t logged_bytes_max_;
  std::optional<write_session> session_;
  tsl::robin_map<std::uint16_t, chain> chains_; // By slot.
  std::set<slot> in_doubt_;                     // These slots need a fence.
  std::vector<held_call> held_;                 // They wait for the fences.
  bool awaits_fence_ = false;
  // After a reply that is too large for the log, so many endings pass before reads are logged again.
  std::uint8_t unlogged_count_ = 0;
};

} // namespace troupe::router
