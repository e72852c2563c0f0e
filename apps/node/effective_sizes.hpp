/// Reports a node's actual number of event loops and its cache sizes. By default they depend on the
/// machine, so the settings do not show them.
#pragma once

#include "actors/engine/engine_config.hpp"
#include "actors/limits/limits_config.hpp"
#include "actors/parts/part.hpp"
#include "storage/store/store_config.hpp"

#include <cstddef>
#include <optional>
#include <string>

namespace troupe::apps {

/// Returns the number of CPU cores from which the number of event loops is derived.
[[nodiscard]] std::size_t core_count_of(const actors::engine_config& threads);

/// Divides the node's memory limit among its storage caches.
[[nodiscard]] storage::memory_plan plan_caches(const actors::limits_config& x);

/// Returns a warning if the node may run out of memory with these settings.
[[nodiscard]] std::optional<std::string> doubt_about_memory(const config_set& config);

/// Logs the numbers of loops and the sizes of caches, and sets their metrics.
/// @pre `in.loops` is not null.
void show_effective_sizes(const parts::environment& in, const storage::memory_plan& plan);

} // namespace troupe::apps
