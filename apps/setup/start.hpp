/// The last step of `init` and `join`: starts the node of this machine, and waits until it is
/// ready.
#pragma once

#include "actors/base/time.hpp"
#include "apps/base/connection.hpp"
#include "apps/setup/machine.hpp"

#include <chrono>
#include <functional>
#include <memory>

namespace troupe::apps {

inline constexpr auto setup_answer_deadline = duration{std::chrono::seconds{10}};

/// Whether the same request may succeed in a moment.
[[nodiscard]] bool may_pass(const error& why);

/// Calls `step` until it succeeds, fails for good, or `deadline` has passed. Says on stderr what
/// it waits for, if that takes long.
[[nodiscard]] error keep_trying(duration deadline, const std::function<error()>& step);

/// Writes the files for clients, and starts the node unless it runs. Returns a connection to it
/// when it is ready, and has said so.
/// @pre the config file and the cluster key exist.
[[nodiscard]] expected<std::unique_ptr<connection>> bring_up(const machine& x);

} // namespace troupe::apps
