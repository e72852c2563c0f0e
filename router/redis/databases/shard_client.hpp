/// How Redis commands on whole databases, such as SCAN, send requests to shards and report errors.
#pragma once

#include "actors/access/rights.hpp"
#include "storage/model/evaluator.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::router::redis {

struct shard_request {
  slot in;               ///< The hash slot, which selects the shard.
  storage::command what; ///< The encoded Redis command.
  bool writes = false;
};

/// Gets the replies in the order of the requests, or the error of one of them. A reply that is an
/// error of Redis becomes ec::app_failed.
using shard_replies = std::function<void(expected<std::vector<std::string>>)>;

/// Sends requests to the shards' masters (leaders) in parallel. Calls back later, in the same
/// thread.
using shard_client = std::function<void(std::vector<shard_request>, shard_replies)>;

/// Converts a RESP error reply to ec::app_failed. Returns no error for any other reply.
[[nodiscard]] error error_in_reply(const std::string& reply);

/// Returns the text of an error for a Redis client, which begins with its code.
[[nodiscard]] std::string redis_error_of(const error& why);

[[nodiscard]] inline bool
covers_all_keys(const actors::rights_ptr& rights, actors::right x) {
  return actors::permits(rights, x, "*"); // Only a pattern of stars matches a star.
}

/// The NOPERM reply to a client that may not write all keys.
[[nodiscard]] std::string no_right_to_all_keys();

} // namespace troupe::router::redis
