/// Converts the operations of a chaos run's clients to Redis commands, and replies to outcomes.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/random.hpp"
#include "apps/lab/check/history.hpp"
#include "apps/lab/plan/scenario.hpp"
#include "router/redis/protocol/read_reply.hpp"

#include <string>
#include <vector>

namespace troupe::lab {

/// @pre mix.sum() > 0
[[nodiscard]] operation_call draw_call(const operation_mix& mix, random_source& random);

/// The kind of key that `call` needs. Reads work on any kind: it is drawn.
[[nodiscard]] key_kind kind_used_by(operation_call call, random_source& random);

/// The value that `x` writes. It is unique in the run, because it has client and request.
[[nodiscard]] std::string argument_of(const recorded_operation& x);

[[nodiscard]] std::vector<std::string> words_of(const recorded_operation& x);

[[nodiscard]] bool is_ok(const router::redis::resp_value& reply);

/// Sets outcome and value of `x`. The outcome is `refused` only if the reply states that
/// nothing was done (docs/redis/using.md). After any other error it is `unknown`.
void take_reply(const expected<router::redis::resp_value>& reply, recorded_operation& x);

} // namespace troupe::lab
