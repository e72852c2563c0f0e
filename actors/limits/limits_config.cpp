#include "actors/limits/limits_config.hpp"

namespace troupe::actors {

const std::vector<config_key>& limits_config::keys() {
  using c = limits_config;
  constexpr auto key = config_section<c>{"limits"};
  static const auto result = std::vector{
    key(
      "memory", &c::memory, {byte_size{}, gib(4'096)},
      "Memory of the node, from which the sizes of its caches follow. 0 is half of the "
      "machine's memory, or the limit of the node's cgroup if that is less. Larger answers "
      "more reads from memory; smaller leaves more to other programs."),
    key(
      "client_memory", &c::client_memory, {mib(64), gib(1'024)},
      "Memory for the requests and replies of the clients of all ports together. Larger "
      "lets more clients move large values at the same time; smaller closes clients that "
      "do not read sooner."),
    key(
      "disk_reserve", &c::disk_reserve, {byte_size{}, gib(1'024)},
      "Free disk space below which writes that add data are refused. 0 is a quarter of "
      "the disk, and 1 GiB at most. Larger leaves more room for merging files and for "
      "other programs; smaller lets the data take more of the disk.")};
  return result;
}

error limits_config::validate() const {
  if (disk_reserve.bytes > 0 && disk_reserve < mib(8))
    return invalid_setting(
      "limits.disk_reserve",
      "is " + to_text(disk_reserve) + "; it must be 0, or at least 8 MiB");
  if (memory.bytes > 0 && memory < mib(256))
    return invalid_setting(
      "limits.memory", "is " + to_text(memory) + "; it must be 0, or at least 256 MiB");
  return check_ranges(keys(), *this);
}

} // namespace troupe::actors
