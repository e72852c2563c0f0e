#include "apps/node/effective_sizes.hpp"

#include "actors/engine/asio_loop.hpp"
#include "actors/engine/engine_config.hpp"
#include "actors/limits/limits_config.hpp"
#include "actors/limits/posix_memory.hpp"
#include "storage/shards/storage_config.hpp"
#include "storage/store/store_config.hpp"

#include <cstdint>
#include <utility>

namespace troupe::apps {

void show_effective_sizes(
  const parts::environment& in, const storage::memory_plan& plan) {
  const auto loop_count = in.loops->all().size();
  const auto data_count = in.loops->data_count();
  const auto memory
    = actors::memory_budget_bytes(in.config_of<actors::limits_config>().memory.bytes);
  const auto rows
    = in.config_of<storage::storage_config>().following(plan).row_table_bytes;
  const auto stores = in.config_of<storage::store_config>().following(plan);
  const auto in_mib = [](std::uint64_t bytes) { return bytes / mib(1).bytes; };
  in.context.log.info(
    "loops and caches", "loops", loop_count, "data_loops", data_count, "memory_mib",
    in_mib(memory), "row_table_mib", in_mib(rows), "block_cache_mib",
    in_mib(stores.block_cache_bytes), "write_buffer_mib",
    in_mib(stores.write_buffer_bytes));
  // No error, because earlier versions accept it, and one file may serve machines of all sizes.
  if (const auto wanted = in.config_of<actors::engine_config>().data_loop_count;
      wanted > data_count)
    in.context.log.warn(
      "there are too few loops for engine.data_loops", "wanted", wanted, "data_loops",
      data_count, "remedy",
      "set engine.loops higher than engine.data_loops, because the app keeps one loop");

  const auto show =
    [&](const char* name, const char* help, std::uint64_t value, metric_labels of = {}) {
      in.context.metrics->make_gauge(name, help, std::move(of))
        .set(static_cast<double>(value));
    };
  show("troupe_limits_loops", "Threads that execute actors.", loop_count);
  show(
    "troupe_limits_data_loops", "Loops that run replicas and Redis clients.", data_count);
  show("troupe_limits_memory_max_bytes", "Memory from which the caches follow.", memory);
  for (const auto& [cache, bytes] :
       {std::pair{"row_table", rows}, std::pair{"block_cache", stores.block_cache_bytes},
        std::pair{"write_buffer", stores.write_buffer_bytes}})
    show(
      "troupe_limits_cache_max_bytes", "Memory that a cache may take.", bytes,
      {{"cache", cache}});
}

} // namespace troupe::apps
