/// A second shard, to which slots of the simulated one move. It has a single replica, whose
/// disk is slow but never fails.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/check/slot_checker.hpp"
#include "apps/lab/cores/append_evaluator.hpp"
#include "apps/lab/plan/event_queue.hpp"
#include "storage/replica/replica.hpp"
#include "storage/store/memory_store.hpp"

#include <functional>

namespace troupe::lab {

class partner_shard {
public:
  static constexpr auto id = shard_id{6};

  struct environment {
    event_queue* events = nullptr;
    random_source* random = nullptr;
    slot_checker* slots = nullptr;
    std::function<void(const storage::answer&)> answer;
  };

  explicit partner_shard(environment in);

  using event = std::function<storage::replica_output(storage::replica&, time_point)>;
  void handle(const event& what);

private:
  void soon(event what);

  environment in_;
  append_evaluator commands_;
  storage::memory_store store_;
  storage::replica core_;
  time_point wake_at_ = time_point::max();
};

} // namespace troupe::lab
