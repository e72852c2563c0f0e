#include "apps/node/retired_keys.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace troupe::apps {

namespace {

config_key
retired_key(std::string_view section, std::string_view name, std::string_view about) {
  auto result = config_key{};
  result.section = section;
  result.name = name;
  result.kind = key_kind::number;
  result.about = about;
  result.read = [full = result.full()](config_set& all, std::string_view text) {
    all.of<retired_settings>().keys.push_back(full);
    auto value = std::uint64_t{};
    return read_value(text, value);
  };
  result.print = [](const config_set&) { return std::string{}; };
  return result;
}

} // namespace

const std::vector<config_key>& retired_keys() {
  static const auto result = std::vector{
    retired_key("node", "threads", "Has no effect; see engine.loops.")
      .with_flag("--threads"),
    retired_key("door", "threads", "Has no effect; see engine.data_loops."),
    retired_key("storage", "sync_threads", "Has no effect: all shards share one log."),
    retired_key(
      "service", "callers_max", "Has no effect; see service.result_bytes_max.")};
  return result;
}

bool is_retired(const config_key& key) {
  return std::ranges::count(retired_keys(), key.full(), &config_key::full) > 0;
}

} // namespace troupe::apps
