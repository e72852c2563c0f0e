/// Decides which masters must be told that sessions of this node are closed.
///
/// A statement covers all earlier ones. A master may step down before it has logged the
/// statement, so a new master is told again, and every master when another session
/// closes. Pure.
#pragma once

#include "router/data/map.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace troupe::router {

class session_closings {
public:
  /// Returns the shards whose masters have not confirmed `version` of the session book.
  [[nodiscard]] std::vector<shard_id>
  due(const data_map& map, std::uint64_t version) const;

  /// Records that the master of `shard` in epoch `at` is being told `version`. Returns a
  /// number for `confirmed`.
  [[nodiscard]] std::uint64_t told(shard_id shard, epoch at, std::uint64_t version);

  /// Records the answer to the statement with this number. Ignored if the shard was told
  /// again since, because that may have been another master.
  void confirmed(shard_id shard, std::uint64_t number);

private:
  struct word {
    epoch at;
    std::uint64_t version = 0;

    friend bool operator==(const word&, const word&) = default;
  };
  struct telling {
    std::uint64_t number = 0;
    word what;
  };

  std::uint64_t last_number_ = 0;
  std::map<shard_id, telling> told_; // The latest statement to each shard.
  std::map<shard_id, word> confirmed_;
};

} // namespace troupe::router
