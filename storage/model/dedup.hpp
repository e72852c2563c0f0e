/// Deduplicates a shard's writes: remembers executed requests and their replies, for retries.
///
/// Every replica builds the table from the Raft log alone, so all have equal tables, and a new
/// master (leader) knows the replies that the old one gave. A client is one connection of one
/// incarnation (process start) of a node. Its row is removed when the connection closes or the node
/// restarts. Later requests of that client are refused and never executed.
///
/// The bytes of all replies are bounded. A dropped reply leaves its request marked as
/// executed. Each master writes the limits into the log (`reply_limits`), so all replicas
/// drop the same replies.
///
/// Cost: O(log clients) per record, and one copy of each client's row that a batch
/// changes. Closing connections is O(clients of the node).
#pragma once

#include "storage/model/record_view.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <boost/container/flat_map.hpp>

namespace troupe::storage {

/// Limits of the table. Only the master applies the two counts, before it executes a request.
struct dedup_limits {
  /// Clients remembered. New clients beyond them are answered with Busy. A client costs
  /// about 200 bytes.
  std::size_t client_count_max = 100'000;

  /// Requests of one client that it has not confirmed. More are answered with Busy.
  std::size_t reply_count_max = 1'024;

  /// The limits that a replica writes into the log when it becomes master.
  reply_limits replies{
    .client_bytes_max = std::uint64_t{1} << 20, .bytes_max = std::uint64_t{16} << 20};
};

/// Shorter replies do not count towards `reply_limits` and are never dropped. Most
/// replies are short, and counting them would cost more than keeping them. All replicas
/// must use the same number, so a change needs a new format.
inline constexpr std::size_t short_reply_bytes = 64;

/// The reply to an executed request.
struct kept_reply {
  std::string bytes;    ///< Empty if dropped.
  lsn at{};             ///< Its log index if the reply counts towards the limits, else 0.
  bool dropped = false; ///< There was no room for the reply.
  slot in{};            ///< The hash slot that the request wrote to.

  friend bool operator==(const kept_reply&, const kept_reply&) = default;
};

/// The deduplication state of a client. It has confirmed all replies below `answered_below`.
struct client_row {
  std::uint64_t answered_below = 0;
  /// By request, from `answered_below` on. They come and go in ascending order, so an array
  /// holds them without an allocation for each.
  boost::container::flat_map<std::uint64_t, kept_reply> replies;

  friend bool operator==(const client_row&, const client_row&) = default;
};

/// The closed connections of a node.
struct node_row {
  troupe::incarnation incarnation; ///< All earlier incarnations have ended.
  std::uint64_t closed_below = 0; ///< Lower connection numbers are closed, unless `open`.
  std::set<std::uint64_t> open;

  [[nodiscard]] bool is_closed(const client_id& client) const;
  friend bool operator==(const node_row&, const node_row&) = default;
};

/// The rows that a batch of records has changed. The replica's database writes them with the batch.
struct dedup_changes {
  std::map<client_id, std::optional<client_row>> clients; ///< None: the row is removed.
  std::map<node_id, node_row> nodes;
  std::optional<reply_limits> limits;
};

class dedup_table {
public:
  enum class verdict {
    fresh,    ///< Not executed yet.
    stored,   ///< Executed; `reply` has the reply.
    dropped,  ///< Executed, but the reply was dropped.
    answered, ///< Executed, and the client has confirmed the reply.
    expired,  ///< The connection is closed.
    full,     ///< No room for the client or for another request of it.
  };
  struct answer {
    verdict what;
    std::string reply;
    bool is_latest = true; ///< For `fresh`: the client has no reply with a higher number.
  };

  /// Returns whether `request` was executed, or may be now. The master asks before each write.
  [[nodiscard]] answer
  look_up(const request_id& request, const dedup_limits& limits) const;

  /// Whether `request` was executed, or its client has given it up.
  [[nodiscard]] bool has_ended(const request_id& request) const;

  /// Whether a later request of the same client was executed in this slot. Cost: O(its replies).
  [[nodiscard]] bool has_later(const request_id& request, slot in) const;

  /// Applies records in their order, and returns the rows that they have changed.
  [[nodiscard]] dedup_changes apply(std::span<const record_ptr> records);

  /// Receives a client with its replies. Returns whether to continue.
  using client_visitor = std::function<bool(moved_client)>;

  /// For a slot migration: visits the clients from `first` on, with their replies to writes to
  /// `slots`. Clients without any matter too: a late copy of an answered write must not run.
  void export_clients(
    const slot_range& slots, const client_id& first, const client_visitor& visit) const;

  /// Returns which connections are closed.
  [[nodiscard]] std::vector<dedup_trim_record> export_closed() const;

  /// These refill the table from the replica's database when that is opened.
  void restore(const client_id& client, client_row row);
  void restore(const node_id& node, node_row row) { nodes_[node] = std::move(row); }
  void restore(const reply_limits& limits) { limits_ = limits; }

  [[nodiscard]] std::size_t client_count() const { return clients_.size(); }

  /// Bytes of the replies that count towards the limits.
  [[nodiscard]] std::uint64_t reply_bytes() const { return reply_bytes_; }

  friend bool operator==(const dedup_table&, const dedup_table&) = default;

private:
  struct remembered_client {
    client_row row;
    std::uint64_t reply_bytes = 0; // Size of those that count towards the limits.
    bool is_touched = false;       // By the batch that is being applied.

    friend bool operator==(const remembered_client&, const remembered_client&) = default;
  };
  using client_map = std::map<client_id, remembered_client>;
  using client_entry = client_map::value_type;

  /// What the records of a batch have changed so far.
  struct touched_rows {
    std::vector<client_id> clients; // Some may be there twice.
    std::set<node_id> nodes;
    bool limits = false;
    client_entry* last = nullptr; // The last writer, which often writes again.
  };

  void apply(const record& x, touched_rows& touched);
  void apply_write(const write_view& x, lsn at, touched_rows& touched);
  void apply_trim(const dedup_trim_record& x, touched_rows& touched);
  void apply_moved(const moved_client& x, lsn at, touched_rows& touched);
  /// Returns the row of the client, or null if its connection is closed.
  client_entry*
  enter_client(const client_id& id, std::uint64_t answered_below, touched_rows& touched);
  node_row& enter_incarnation(
    const node_id& node, troupe::incarnation incarnation, touched_rows& touched);
  client_map::iterator erase(client_map::iterator which, touched_rows& touched);
  static void touch(client_entry& x, touched_rows& touched);
  void forget_answered(client_entry& of);
  void keep(client_entry& of, std::uint64_t number, kept_reply reply);
  void drop_oldest(touched_rows& touched);
  void count(client_entry& of, std::uint64_t number, const kept_reply& reply);
  void discount(client_entry& of, std::uint64_t number, const kept_reply& reply);

  client_map clients_;
  std::map<node_id, node_row> nodes_;
  reply_limits limits_;
  std::uint64_t reply_bytes_ = 0;
  std::set<std::pair<lsn, request_id>> by_age_; // The replies that count, oldest first.
};

} // namespace troupe::storage
