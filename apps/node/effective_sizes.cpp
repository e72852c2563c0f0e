#include "apps/node/effective_sizes.hpp"

#include "actors/engine/asio_loop.hpp"
#include "actors/engine/posix_cores.hpp"
#include "actors/limits/posix_resources.hpp"
#include "router/actors/entities/config.hpp"
#include "storage/shards/storage_config.hpp"

#include <cstdint>
#include <thread>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

std::uint64_t in_mib(std::uint64_t bytes) { return bytes / mib(1).bytes; }

} // namespace

std::size_t core_count_of(const actors::engine_config& threads) {
  return threads.cores_for(
    std::thread::hardware_concurrency(), actors::usable_core_count());
}

storage::memory_plan plan_caches(const actors::limits_config& x) {
  return storage::plan_memory(
    actors::memory_budget_bytes(x.memory.bytes), x.client_memory.bytes);
}

std::optional<std::string> doubt_about_memory(const config_set& config) {
  const auto& limits = config.of<actors::limits_config>();
  const auto budget = actors::memory_budget_bytes(limits.memory.bytes);
  if (const auto usable = actors::usable_memory_bytes(); budget > usable)
    return fmt::format(
      "limits.memory is {} MiB, but the machine or the cgroup has only {} MiB",
      in_mib(budget), in_mib(usable));
  const auto plan = plan_caches(limits);
  const auto stores = config.of<storage::store_config>().following(plan);
  const auto shards = config.of<storage::storage_config>().following(plan);
  const auto caches
    = shards.row_table_bytes + stores.block_cache_bytes + stores.write_buffer_bytes;
  // Records and their rows.
  const auto backlog
    = 2 * shards.unapplied_share(shards.shard_count) * shards.shard_count;
  const auto entities = config.of<router::entity_config>().bytes_in(plan);
  if (
    caches + entities + backlog + limits.client_memory.bytes + storage::program_bytes
    <= budget)
    return std::nullopt;
  return fmt::format(
    "limits.memory is {} MiB, but the caches may take {} MiB, entities {} MiB "
    "(entity.bytes_max), waiting writes {} MiB (storage.unapplied_bytes_max), "
    "limits.client_memory {} MiB, and the program {} MiB",
    in_mib(budget), in_mib(caches), in_mib(entities), in_mib(backlog),
    in_mib(limits.client_memory.bytes), in_mib(storage::program_bytes));
}

void show_effective_sizes(
  const parts::environment& in, const storage::memory_plan& plan) {
  const auto loop_count = in.loops->all().size();
  const auto data_count = in.loops->data_count();
  const auto memory
    = actors::memory_budget_bytes(in.config_of<actors::limits_config>().memory.bytes);
  const auto rows
    = in.config_of<storage::storage_config>().following(plan).row_table_bytes;
  const auto stores = in.config_of<storage::store_config>().following(plan);
  const auto entities = in.config_of<router::entity_config>().bytes_in(plan);
  in.context.log.info(
    "loops and caches", "loops", loop_count, "data_loops", data_count, "memory_mib",
    in_mib(memory), "row_table_mib", in_mib(rows), "block_cache_mib",
    in_mib(stores.block_cache_bytes), "write_buffer_mib",
    in_mib(stores.write_buffer_bytes), "entities_mib", in_mib(entities));
  // No error, because earlier versions accept it, and one file may serve machines of all sizes.
  if (const auto wanted = in.config_of<actors::engine_config>().data_loop_count;
      wanted > data_count)
    in.context.log.warn(
      "there are too few loops for engine.data_loops", "wanted", wanted, "data_loops",
      data_count, "remedy",
      "set engine.loops higher than engine.data_loops, because the app keeps one loop");
  if (const auto doubt = doubt_about_memory(*in.config))
    in.context.log.warn("the node may run out of memory", "why", *doubt);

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
        std::pair{"write_buffer", stores.write_buffer_bytes},
        std::pair{"entities", entities}})
    show(
      "troupe_limits_cache_max_bytes", "Memory that a cache may take.", bytes,
      {{"cache", cache}});
}

} // namespace troupe::apps
