/// Deduplicates the calls to one entity (a persistent actor) by keeping their recent replies.
///
/// Each call says below which number its caller needs no reply any more
/// (`invocation::answered_below`). Those replies are dropped, and a late attempt of such a call is
/// refused. A caller is forgotten when it has not called for `entity.retention`.
///
/// The object is stored as one row, together with the entity's state. So the state's version proves
/// that a cached copy is current, and a new call needs no storage read. The row has at most
/// `entity.replies_bytes_max`; a reply that does not fit gets a row of its own.
///
/// Not thread-safe. Cost: O(callers) and O(replies of the caller).
/// Source: the client sessions of Ongaro's thesis on Raft, section 6.3, and
/// docs/internals/decisions/0021-replies-of-entities.md.
#pragma once

#include "router/actors/entities/config.hpp"
#include "router/calls/call.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/container/small_vector.hpp>

namespace troupe::router {

/// The time of the current write, and the settings for retention and size.
struct reply_terms {
  std::uint64_t now_ms = 0; ///< Since 1970.
  const entity_config& config;
  duration repeated_for{}; ///< For how long nodes may repeat the calls of this write.

  /// When a reply of this write may be deleted: after `entity.retention`, but never while a node
  /// may repeat its call.
  [[nodiscard]] std::uint64_t expire_at_ms() const;
};

class recent_replies {
public:
  enum class verdict : std::uint8_t {
    unknown,  ///< Not listed: not executed, or recorded only in a separate row.
    kept,     ///< It was executed; `reply` has its reply.
    in_row,   ///< It was executed, and its reply has a row of its own.
    answered, ///< The caller no longer waits for it, so it must not be executed.
  };
  struct answer {
    verdict what = verdict::unknown;
    std::string_view reply{};
  };

  [[nodiscard]] answer look_up(const call_id& x) const;

  /// Whether all executed retries are listed. Then an `unknown` first attempt has surely not run.
  [[nodiscard]] bool has_all_repeats() const { return !unlisted_repeats_; }

  /// Drops the replies that `of` needs no more. Appends to `rows` those with rows of their own.
  void
  trim(const caller_id& of, std::uint64_t answered_below, std::vector<call_id>& rows);

  /// Forgets the callers that have not called for `entity.retention`.
  void drop_expired(const reply_terms& terms);

  /// Stores the reply to the call `to`; `is_repeat` means that this attempt is a retry. Returns
  /// false if the reply does not fit, and needs a row of its own. @pre the call is `unknown`.
  [[nodiscard]] bool add(
    const call_id& to, std::uint64_t answered_below, bool is_repeat,
    std::string_view reply, const reply_terms& terms);

  /// When the whole row may be deleted. Rounded up, so that the expiry index rarely changes.
  [[nodiscard]] std::uint64_t expire_at_ms(const reply_terms& terms) const;

  [[nodiscard]] std::size_t bytes() const { return bytes_; } ///< The size of `encode()`.

  /// See docs/internals/formats/store.md.
  [[nodiscard]] std::string encode() const;
  /// Returns none if the bytes are malformed.
  [[nodiscard]] static std::optional<recent_replies> decode(std::string_view bytes);

private:
  /// The clock of this node may be ahead of the one that has set the time. So the first write
  /// that finds it passed only sets a last one, by its own clock.
  struct expiry {
    std::uint64_t at_ms = 0;
    bool is_last = false;

    void renew(const reply_terms& terms);
    [[nodiscard]] bool has_passed(const reply_terms& terms);
  };

  struct reply_entry {
    std::uint64_t number = 0;
    bool in_row = false;
    std::string bytes{};
  };

  struct caller_entry {
    caller_id id;
    std::uint64_t answered_below = 0;
    expiry until{};
    boost::container::small_vector<reply_entry, 1> replies{}; // Ascending.
  };

  static constexpr auto head_bytes = std::size_t{13};

  [[nodiscard]] caller_entry* enter(const caller_id& id, const reply_terms& terms);

  // Most entities have one caller with one reply, which then costs no further cache misses.
  boost::container::small_vector<caller_entry, 1> callers_;
  std::optional<expiry> unlisted_repeats_; // Covers rows that `callers_` had no room for.
  std::size_t bytes_ = head_bytes;
};

} // namespace troupe::router
