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

/// Returns the number of cores from which the loops follow.
[[nodiscard]] std::size_t core_count_of(const actors::engine_config& threads);

[[nodiscard]] storage::memory_plan plan_caches(const actors::limits_config& x);

/// Says why the node may run out of memory with these settings, if it may.
[[nodiscard]] std::optional<std::string> doubt_about_memory(const config_set& config);

/// Logs the numbers of loops and the sizes of caches, and sets their metrics.
/// @pre `in.loops` is not null.
void show_effective_sizes(const parts::environment& in, const storage::memory_plan& plan);

} // namespace troupe::apps
