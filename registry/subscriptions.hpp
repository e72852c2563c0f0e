/// Notifies local subscribers of changes in the service registry. A *push* is one notification.
/// Parameters `now` are the registry's current entries, and `out` collects the pushes to send.
///
/// A subscriber receives a snapshot, then changes. Its pushes are numbered from 1 without
/// gaps. A subscriber with `unacked_max` unacknowledged pushes receives nothing more until it
/// has acknowledged all of them; then it receives a new snapshot. So a slow subscriber costs
/// a counter, not a queue. All subscribers share the bytes of a push.
/// Not thread-safe. Cost of a change: O(log patterns + subscribers that want it).
#pragma once

#include "registry/registry_config.hpp"
#include "registry/view.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace troupe::registry {

/// Identifies a local subscriber; chosen by the caller.
using subscriber_id = strong<struct subscriber_id_tag, std::uint64_t>;

/// What a subscriber wants: the entries of one name, or of the whole kind if `name` is empty.
struct pattern {
  entry_kind kind{};
  std::string name;

  friend auto operator<=>(const pattern&, const pattern&) = default;
  friend bool operator==(const pattern&, const pattern&) = default;
};

/// The key of the entry by which a node tells the others that it wants a pattern.
[[nodiscard]] entry_key consumer_key(const pattern& wanted);

/// One message to a subscriber.
struct push {
  subscriber_id to;
  pattern wanted;
  std::uint64_t number = 0; ///< Counts from 1.
  /// The changes are all entries that there are, and replace what the subscriber knows.
  bool snapshot = false;
  std::shared_ptr<const std::vector<view_change>> changes; ///< Never null.
};

class subscriptions {
public:
  explicit subscriptions(const registry_config& config)
      : subscribers_max_{config.subscribers_max}, unacked_max_{config.unacked_max} {}

  /// Adds a subscriber, and its snapshot to `out`. For a repeat: sends a new snapshot, as
  /// soon as the subscriber has room for it. ec::already_exists: it is subscribed to another
  /// pattern. ec::busy: there are `subscribers_max` subscribers.
  [[nodiscard]] error
  add(subscriber_id id, const pattern& wanted, const view& now, std::vector<push>& out);

  /// Removes a subscriber, if known. Returns its pattern if no other subscriber wants that.
  std::optional<pattern> remove(subscriber_id id);

  /// Appends pushes of `changes` to `out` for their subscribers. Update the view first.
  void publish(const std::vector<view_change>& changes, std::vector<push>& out);

  /// The subscriber has processed all pushes up to `number`. If it had missed changes and is
  /// ready now, adds a snapshot to `out`. ec::invalid_argument: no such push was sent.
  /// ec::not_found: no such subscriber.
  [[nodiscard]] error
  acked(subscriber_id id, std::uint64_t number, const view& now, std::vector<push>& out);

  [[nodiscard]] std::size_t size() const { return subscribers_.size(); }

  void check_invariants() const;

private:
  struct subscriber {
    pattern wanted;
    std::uint64_t sent = 0;
    std::uint64_t acked = 0;
    bool lagging = false; ///< It has missed changes, and will receive a snapshot.
  };
  [[nodiscard]] bool full(const subscriber& x) const {
    return x.sent - x.acked >= unacked_max_;
  }

  using shared_changes = std::shared_ptr<const std::vector<view_change>>;

  [[nodiscard]] static push
  snapshot_for(subscriber_id id, subscriber& x, const view& now);
  void publish_to(
    const pattern& wanted, const shared_changes& changes, std::vector<push>& out);

  std::size_t subscribers_max_;
  std::size_t unacked_max_;
  std::map<subscriber_id, subscriber> subscribers_;
  std::map<pattern, std::set<subscriber_id>> by_pattern_;
};

} // namespace troupe::registry
