/// The last step of `troupe init` and `join`: starts this machine's node, and awaits its readiness.
#pragma once

#include "actors/base/time.hpp"
#include "apps/base/connection.hpp"
#include "apps/setup/machine.hpp"

#include <chrono>
#include <functional>
#include <memory>

namespace troupe::apps {

/// The timeout of each request to a node during the setup.
inline constexpr auto setup_answer_deadline = duration{std::chrono::seconds{10}};

/// Whether the error is transient, so that a retry may succeed.
[[nodiscard]] bool may_pass(const error& why);

/// Calls `step` until it succeeds, fails for good, or `deadline` has passed. Says on stderr what
/// it waits for, if that takes long. Retries the errors that `may_pass`; returns the last one.
[[nodiscard]] error keep_trying(duration deadline, const std::function<error()>& step);

/// Writes the admin key and the root certificate for clients, and starts the node unless it runs.
/// Returns a connection to the node once it reports that it is ready.
/// @pre the config file and the cluster key (the nodes' shared secret) exist.
[[nodiscard]] expected<std::unique_ptr<connection>> bring_up(const machine& x);

} // namespace troupe::apps
