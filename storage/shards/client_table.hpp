/// The clients that wait for an answer of a replica, and the answers on their way to them.
///
/// The replica's Raft state machine knows a waiting client only by a number, its *ticket*. Answers
/// are collected while an event is handled, and delivered at its end in one batch per caller.
#pragma once

#include "actors/base/numbered_table.hpp"
#include "storage/model/data.hpp"
#include "storage/replica/state.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace troupe::storage {

struct waiting_client {
  std::shared_ptr<answer_sink> to; ///< Receives the answer.
  std::uint64_t id = 0;            ///< The caller's number for the request.
  time_point since;                ///< When the request arrived.
  bool is_read = false;
};

class client_table {
public:
  /// Registers a client, and returns the ticket to put into its request to the state machine.
  ticket add(waiting_client x);

  /// Removes and returns the client of a ticket; none if it was answered already.
  [[nodiscard]] std::optional<waiting_client> take(ticket x);
  [[nodiscard]] std::size_t size() const { return clients_.size(); }

private:
  numbered_table<waiting_client, 16> clients_; // By ticket.
};

class answer_batches {
public:
  void add(const std::shared_ptr<answer_sink>& to, data_answer&& x);

  /// A capacity hint: `count` answers are coming, probably for one caller.
  void expect(std::size_t count) { expected_count_ = count; }

  /// Delivers all answers, to each caller in the order in which they were added.
  void deliver(shard_id from);

private:
  struct batch {
    std::shared_ptr<answer_sink> to;
    std::vector<data_answer> answers;
  };
  std::vector<batch> batches_; // Few: an event answers few callers.
  std::size_t expected_count_ = 0;
};

/// Clients that wait until enough slaves (Raft followers) have a log record: Redis's WAIT.
class replication_waits {
public:
  struct wait {
    position at; ///< The awaited record. {0, 0} counts as present on all slaves.
    std::uint32_t replica_count = 0; ///< Slaves that must have the record.
    time_point deadline;
  };
  struct ended {
    ticket who;
    bool at_master = true;         ///< False if this replica is not the master.
    std::uint32_t replica_count{}; ///< Slaves that have the record.
  };

  void add(ticket who, const wait& x) { waits_.emplace(who, x); }

  /// Removes and returns the waits that are met or overdue, or all if this replica is not the
  /// master (leader). Call it after each event, and at `next_deadline`. O(waits * replicas).
  [[nodiscard]] std::vector<ended> take_ended(const replica_state& s, time_point now);

  [[nodiscard]] time_point next_deadline() const;

private:
  std::map<ticket, wait> waits_;
};

} // namespace troupe::storage
