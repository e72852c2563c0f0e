/// One node's part of a rate limit that all load balancers (*fronts*) of the cluster share.
///
/// Each key has an *owner* among the fronts, which hands out its tokens. A node sends the owner a
/// *question* (`token_request`) when a request finds no token. The answer says when the next one
/// exists, and until then the node refuses without a message. For a high rate, the node leases the
/// tokens of up to `lease_time` at once. These may lie in the future, so that busy nodes take turns
/// and the owner has no advantage.
///
/// A request whose answer is late gets the node's *own share* of the limit, and the owner learns
/// of that with the next question. An owner that stays silent is passed over, long before
/// membership notices: shares alone would admit too little if all load came to one node.
/// Nodes need not agree on an owner, because each one answers every question.
///
/// Does no I/O. Not thread-safe. Only a request that waits needs a timer. docs/proxy/limits.md has
/// the error bound. Cost: O(1) for a request that needs no question, else O(fronts).
/// Sources: the generic cell rate algorithm (ITU-T I.371); rendezvous hashing.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/lru_map.hpp"
#include "actors/base/time.hpp"
#include "router/front/limits/protocol.hpp"
#include "router/front/routes/limit_rule.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router::front {

struct key_record { ///< The token bucket of one key, such as a client address.
  static constexpr auto long_ago = time_point{duration::min() / 2};

  limit_key key = 0;

  /// As the owner: when the key will have its whole burst again.
  time_point paid_until = long_ago;
  /// When the node's own share will have its whole burst again.
  time_point share_paid_until = long_ago;

  /// When the first of `tokens` becomes valid. Without tokens: the owner has none before.
  time_point next = long_ago;
  time_point asked_at = long_ago;
  std::uint64_t open_query = 0; ///< The number of the unanswered request, or 0.
  std::uint32_t tokens = 0;
  std::uint32_t unreported = 0; ///< Admitted from the own share; the owner is not told.
  std::uint64_t seen = 0;       ///< Requests since `asked_at`.

  /// Whether the record can be evicted safely: a new record would admit no more requests.
  [[nodiscard]] bool is_idle(time_point now) const;
};

/// What a node remembers about the keys of one limit, in bounded memory.
///
/// A full table forgets the key that was not used for the longest time. To refuse new keys
/// instead would let one client with invented cookies lock out all new visitors.
///
/// Not thread-safe. Cost: O(1), and about 150 bytes for each key.
class key_table {
public:
  /// @pre `size_max` > 0.
  explicit key_table(std::size_t size_max) : size_max_{size_max} {}

  /// Null if the key is unknown. Counts as a use.
  [[nodiscard]] key_record* find(limit_key key) { return records_.find(key); }

  /// Returns the key's record. Adds it if unknown, which may evict the records of other keys.
  [[nodiscard]] key_record& at(limit_key key, time_point now);

  [[nodiscard]] std::size_t size() const { return records_.size(); }

  /// How many records were evicted before they were idle.
  [[nodiscard]] std::uint64_t forgotten_count() const { return forgotten_count_; }

private:
  std::size_t size_max_;
  lru_map<limit_key, key_record> records_;
  std::uint64_t forgotten_count_ = 0;
};

struct limit_verdict {
  bool is_admitted = false;
  duration retry_after{}; ///< If refused: no token exists before.
  duration delay{};       ///< If admitted: how long the request must wait.
};

struct limit_counts {
  std::uint64_t admitted = 0;
  std::uint64_t refused = 0;
  std::uint64_t by_share = 0; ///< Requests that were decided without the owner.
  std::uint64_t questions = 0;
  std::uint64_t forgotten = 0; ///< Keys evicted before they were idle.
  std::uint64_t keys = 0;
};

class limiter {
public:
  static constexpr auto wait_max = duration{std::chrono::milliseconds{20}};
  static constexpr auto lease_time = duration{std::chrono::milliseconds{50}};

  /// Limits the waiting requests. Further ones use the own share at once.
  static constexpr auto waiting_max = std::size_t{10'000};

  /// Identifies a request that waits.
  using ticket = std::uint64_t;

  struct output {
    std::vector<std::pair<node_id, token_request>> questions;
    std::vector<std::pair<ticket, limit_verdict>> verdicts;
  };

  struct outcome { ///< The result of `request`. Exactly one field is set.
    std::optional<limit_verdict> verdict{};
    ticket waits_as = 0; ///< A later output has its verdict, within `wait_max`.
  };

  /// @pre a `rule` with both a rate and `active_max` has `is_per_node`.
  limiter(std::string name, const limit_rule& rule);

  /// Sets the live nodes that have this limit. `self` counts as one of them in any case.
  void fronts_are(const node_id& self, const std::set<node_id>& fronts);

  /// Refuses a request if that needs no question. Otherwise changes nothing. If a request has
  /// several limits, try it on all before `request`, so that a refusal wastes no tokens.
  [[nodiscard]] std::optional<limit_verdict> refuse_early(limit_key key, time_point now);

  /// Admits or refuses a request, or makes it wait for tokens. Appends only questions to `out`.
  [[nodiscard]] outcome request(limit_key key, time_point now, output& out);

  /// Reports the end of an admitted request. Call it only with a concurrency limit (`active_max`).
  void ended(limit_key key);

  /// `asked` grants tokens as the owner of a key. `answered` takes an owner's answer.
  [[nodiscard]] token_answer asked(const token_request& x, time_point now);
  [[nodiscard]] output
  answered(const node_id& from, const token_answer& x, time_point now);

  /// Decides the requests that have waited `wait_max` for an owner. Call it at `wake_at`.
  [[nodiscard]] output tick(time_point now);

  [[nodiscard]] time_point wake_at() const; ///< `time_point::max()` if no request waits.

  [[nodiscard]] limit_counts counts() const;

private:
  struct front {
    std::uint64_t seed = 0;
    std::uint32_t unanswered = 0; // Questions since its last answer.
    time_point asked_at = key_record::long_ago;
    time_point silent_from = time_point::max();

    [[nodiscard]] bool is_silent(time_point now) const;
  };

  struct waiter {
    limit_key key = 0;
    time_point deadline;
  };

  struct grant {
    std::uint32_t count = 0;
    time_point first;
  };

  // As the owner.
  [[nodiscard]] grant
  give(key_record& x, std::uint32_t wanted, std::uint32_t used, time_point now);

  // As the node that has the request.
  [[nodiscard]] outcome request_token(limit_key key, time_point now, output& out);
  [[nodiscard]] duration delay_of(duration token_age) const;
  [[nodiscard]] std::optional<limit_verdict> use_token(key_record& x, time_point now);
  [[nodiscard]] limit_verdict use_share(key_record& x, time_point now);
  [[nodiscard]] limit_verdict counted(const limit_verdict& x);
  void take(key_record& x, grant given);
  void serve_waiters(key_record& x, time_point now, output& out);
  void ask(key_record& x, std::size_t waiting, time_point now, output& out);
  void send(const node_id& to, token_request x, time_point now, output& out);
  [[nodiscard]] node_id choose_owner(limit_key key, time_point now, output& out);
  [[nodiscard]] std::uint32_t lease_size() const;

  std::string name_;
  limit_rule rule_;
  duration price_; // The time between two tokens.
  node_id self_{};
  std::map<node_id, front> fronts_{{self_, {}}};
  key_table keys_;
  std::map<limit_key, std::uint32_t> active_; // Only keys with requests in progress.
  std::map<ticket, waiter> waiters_;          // In the order of their deadlines, too.
  std::set<std::pair<limit_key, ticket>> waiters_by_key_;
  std::uint64_t last_number_ = 0; // Numbers both tickets and token requests.
  limit_counts counts_;
};

} // namespace troupe::router::front
