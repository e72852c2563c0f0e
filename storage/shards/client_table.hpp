/// The clients that wait for an answer of a replica, and the answers on their way to
/// them.
///
/// The core knows a waiting client only by its ticket. Answers are collected while an
/// event is handled, and delivered at its end in one batch per asker.
#pragma once

#include "actors/base/numbered_table.hpp"
#include "storage/model/data.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace troupe::storage {

struct waiting_client {
  std::shared_ptr<answer_sink> to;
  std::uint64_t id = 0; ///< The asker's number for the request.
  time_point since;
  bool is_read = false;
};

class client_table {
public:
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

  /// So many answers are coming, probably for one asker.
  void expect(std::size_t count) { expected_count_ = count; }

  /// Delivers all answers, to each asker in the order in which they were added.
  void deliver(shard_id from);

private:
  struct batch {
    std::shared_ptr<answer_sink> to;
    std::vector<data_answer> answers;
  };
  std::vector<batch> batches_; // Few: an event answers few askers.
  std::size_t expected_count_ = 0;
};

} // namespace troupe::storage
