#include "actors/limits/limits_config.hpp"

#include <string_view>

namespace troupe::actors {

namespace {

/// Returns the key of a size that is 0 or auto, for the default, or in the range.
config_key zero_or_size(
  std::string_view name, byte_size limits_config::*member, value_range<byte_size> allowed,
  std::string_view about) {
  auto result = config_section<limits_config>{"limits"}(name, member, allowed, about);
  result.range = "0, auto, or " + result.range;
  result.read = [read = result.read](config_set& all, std::string_view text) {
    return read(all, text == "auto" ? "0 B" : text);
  };
  result.check = [member, full = result.full(), range = result.range,
                  check = result.check](const config_set& all) {
    const auto value = all.of<limits_config>().*member;
    return value.bytes == 0 || !check(all)
             ? error{}
             : invalid_setting(full, "is " + to_text(value) + "; allowed is " + range);
  };
  return result;
}

} // namespace

const std::vector<config_key>& limits_config::keys() {
  using c = limits_config;
  constexpr auto key = config_section<c>{"limits"};
  static const auto result = std::vector{
    zero_or_size(
      "memory", &c::memory, {mib(256), gib(4'096)},
      "Memory of the node, such as \"4 GiB\", from which the sizes of its caches follow. "
      "0 or auto is half of the "
      "machine's memory, or the limit of the node's cgroup if that is less. Larger answers "
      "more reads from memory; smaller leaves more to other programs."),
    key(
      "client_memory", &c::client_memory, {mib(64), gib(1'024)},
      "Memory for the requests and replies of the clients of all ports together. Larger "
      "lets more clients move large values at the same time; smaller closes clients that "
      "do not read sooner."),
    zero_or_size(
      "disk_reserve", &c::disk_reserve, {mib(8), gib(1'024)},
      "Free disk space below which writes that add data are refused. 0 or auto is a quarter of "
      "the disk, and 1 GiB at most. Larger leaves more room for merging files and for "
      "other programs; smaller lets the data take more of the disk.")};
  return result;
}

} // namespace troupe::actors
