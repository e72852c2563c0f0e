#include "actors/engine/engine_config.hpp"

#include <algorithm>

namespace troupe::actors {

using namespace std::chrono_literals;

namespace {

// More have not been measured. Links, and the log of all shards, limit what they could gain.
constexpr auto default_data_loops_max = std::size_t{8};

// This value applies instead if `engine.loops` is set: those who set it want loops for their app.
constexpr auto chosen_data_loops_max = std::size_t{4};

} // namespace

std::size_t
engine_config::cores_for(std::size_t machine_count, std::size_t usable_count) const {
  return std::max(
    usable_count, std::min(machine_count, std::size_t{data_loop_count} + 1));
}

std::size_t engine_config::loops_for(std::size_t core_count) const {
  return loop_count > 0 ? loop_count : std::max<std::size_t>(core_count, 2);
}

std::size_t engine_config::data_loops_for(std::size_t core_count) const {
  const auto all = loops_for(core_count);
  const auto half
    = std::min(all / 2, loop_count > 0 ? chosen_data_loops_max : default_data_loops_max);
  const auto wanted = data_loop_count > 0 ? std::size_t{data_loop_count} : half;
  return std::max<std::size_t>(std::min(wanted, all - 1), 1);
}

const std::vector<config_key>& engine_config::keys() {
  using c = engine_config;
  constexpr auto key = config_section<c>{"engine"};
  static const auto result = std::vector{
    key(
      "loops", &c::loop_count, {0, 1'024},
      "Number of threads that execute actors. Some of them run the node itself "
      "(engine.data_loops). The others run the services of the app. 0 means one per core "
      "within the CPU limit of the control group, and at least 2. With 1, a service that computes for long delays the node.")
      .with_flag("--loops"),
    key(
      "data_loops", &c::data_loop_count, {0, 1'024},
      "How many of engine.loops run replicas and the connections of Redis clients. The "
      "first one also runs the rest of the node. Larger uses more cores for data, but more "
      "writes pass from one thread to another, and fewer loops remain for the app. The "
      "app keeps at least one, unless there is only one: the node lowers a number that is too "
      "large, and logs a warning. 0 means half of the loops: at most 8, or at most 4 if "
      "engine.loops is set."),
    key(
      "turn_max", &c::turn_max, {10ms, 1min},
      "An actor that computes for longer than this without a pause is named in the log, "
      "because all others of its thread have to wait. Smaller wakes the idle node more "
      "often."),
    key(
      "hang_max", &c::hang_max, {2s, 24h},
      "If a loop of the node runs nothing else for so long, the process prints the stacks of its "
      "threads and exits, so that a service manager starts it again. A loop of the app only "
      "makes /health fail.")};
  return result;
}

} // namespace troupe::actors
