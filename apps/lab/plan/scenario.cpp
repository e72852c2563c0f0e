#include "apps/lab/plan/scenario.hpp"

#include "actors/base/config.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"
#include "actors/os/read_text.hpp"
#include "actors/toml/reader.hpp"
#include "apps/inject/injected_fault.hpp"
#include "apps/lab/plan/words.hpp"
#include "storage/shards/storage_config.hpp"

#include <algorithm>
#include <filesystem>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto descriptors_max = std::int64_t{1} << 20U;
constexpr auto count_max = std::int64_t{1'000};
constexpr auto length_max = duration{24h};
constexpr auto value_bytes_max = std::uint64_t{32} << 10U;

void allow_keys(const toml_entry& table, const toml_entry::names& known) {
  if (const auto x = table.find_unknown(known))
    x->reject_key(unknown_word("key", x->key(), known));
}

/// A choice, in any letter case.
std::string plain_word(std::string_view text) { return lower_case(without_spaces(text)); }

// In these functions, an absent key leaves `result` as it is.

template <class T>
void take_count(
  const toml_entry& table, std::string_view key, std::int64_t low, std::int64_t high,
  T& result) {
  if (const auto x = table.find(key))
    result = static_cast<T>(x->whole_number(low, high));
}

// An empty text counts as absent.
template <class T, class Parse>
void take_parsed(const toml_entry& table, std::string_view key, Parse parse, T& result) {
  if (const auto x = table.find(key); x && !x->text().empty())
    result = x->accept(parse(x->text()));
}

template <class T, class Parse>
void take_all_parsed(
  const toml_entry& table, std::string_view key, Parse parse, std::vector<T>& result) {
  if (const auto x = table.find(key)) {
    result.clear();
    for (const auto& word : x->texts())
      result.push_back(x->accept(parse(word)));
  }
}

void take_time(
  const toml_entry& table, std::string_view key, duration low, duration high,
  duration& result) {
  const auto parse = [&](const std::string& word) -> expected<duration> {
    auto value = parse_duration(word);
    if (value)
      if (auto failure = check_range(key, *value, low, high))
        return failure;
    return value;
  };
  take_parsed(table, key, parse, result);
}

class scenario_reader {
public:
  explicit scenario_reader(const scenario_words& words) : words_{words} {}

  void read(const toml_entry& root, scenario& result) const {
    allow_keys(root, {"cluster", "clients", "run", "fault", "nemesis", "expect"});
    for (const auto& x : root.tables("cluster"))
      take_cluster(x, result.cluster);
    for (const auto& x : root.tables("clients"))
      take_clients(x, result.clients);
    for (const auto& x : root.tables("run"))
      take_run(x, result);
    for (const auto& x : root.tables("fault"))
      take_fault(x, result);
    for (const auto& x : root.tables("nemesis"))
      take_nemesis(x, result);
    for (const auto& x : root.tables("expect"))
      take_expect(x, result);
  }

private:
  static void take_cluster(const toml_entry& x, scenario_cluster& result) {
    allow_keys(x, {"nodes", "shards", "replicas", "ack"});
    take_count(x, "nodes", 1, count_max, result.node_count);
    take_count(x, "shards", 1, count_max, result.shard_count);
    take_count(x, "replicas", 1, count_max, result.replica_count);
    take_parsed(x, "ack", parse_ack, result.ack);
    x.check(
      "replicas", result.replica_count <= result.node_count,
      "must not be more than nodes, which is " + std::to_string(result.node_count));
  }

  static expected<storage::ack_mode> parse_ack(const std::string& text) {
    auto result = storage::ack_mode{};
    if (storage::parse(plain_word(text), result))
      return result;
    return fail(ec::invalid_config, R"(must be "async", "semi" or "quorum")");
  }

  static void take_clients(const toml_entry& x, scenario_clients& result) {
    allow_keys(x, {"count", "readonly", "keys", "timeout", "mix", "pause", "value_size"});
    take_count(x, "count", 1, count_max, result.count);
    take_count(x, "readonly", 0, count_max, result.readonly_count);
    take_count(x, "keys", 1, count_max, result.key_count);
    take_time(x, "timeout", 10ms, 1min, result.timeout);
    take_time(x, "pause", 0s, 1s, result.pause);
    take_parsed(x, "value_size", parse_size, result.value_size);
    x.check(
      "value_size", result.value_size.bytes <= value_bytes_max, "must be at most 32 KiB");
    for (const auto& mix : x.tables("mix"))
      take_mix(mix, result.mix);
    x.check("mix", result.mix.sum() > 0, "must not be all zero");
    x.check(
      "readonly", result.readonly_count <= result.count,
      "must not be more than count, which is " + std::to_string(result.count));
  }

  static void take_mix(const toml_entry& x, operation_mix& result) {
    allow_keys(x, {"read", "write", "swap", "append", "add"});
    result = {0, 0, 0, 0, 0}; // Operations that are not named do not occur.
    take_count(x, "read", 0, count_max, result.read);
    take_count(x, "write", 0, count_max, result.write);
    take_count(x, "swap", 0, count_max, result.swap);
    take_count(x, "append", 0, count_max, result.append);
    take_count(x, "add", 0, count_max, result.add);
  }

  static void take_run(const toml_entry& x, scenario& result) {
    allow_keys(x, {"seconds", "seed"});
    constexpr auto seed_max = std::int64_t{1} << 53U; // As JSON and TOML carry it.
    auto seconds = static_cast<std::uint64_t>(result.length / 1s);
    take_count(x, "seconds", 1, length_max / 1s, seconds);
    take_count(x, "seed", 0, seed_max, result.seed);
    result.length = std::chrono::seconds{seconds};
  }

  void take_fault(const toml_entry& x, scenario& result) const {
    allow_keys(x, {"at", "kind", "target", "for", "value"});
    for (const auto* key : {"at", "kind", "for", "value"})
      x.check(
        key, !x.has(key) || !x.need(key).text().empty(), "is empty; give it a value");
    auto fault = planned_fault{};
    x.check("at", x.has("at"), "is missing");
    take_time(x, "at", 0s, length_max, fault.at);
    x.check(
      "at", fault.at < result.length,
      "must be before the end of the run, which is after "
        + std::to_string(result.length / 1s) + " s");
    x.check("kind", x.has("kind"), "is missing");
    take_parsed(
      x, "kind", [this](const auto& name) { return known_fault(name); }, fault.kind);
    const auto target
      = x.has("target") ? plain_word(x.need("target").text()) : std::string{};
    const auto& cluster = result.cluster;
    x.check(
      "target", target.empty() || is_target(target, cluster),
      R"(must be a node, "n1" to "n)" + std::to_string(cluster.node_count)
        + R"(", or the master of a shard, "master:1" to "master:)"
        + std::to_string(cluster.shard_count) + "\"");
    if (!target.empty()) {
      fault.target = target;
      result.target_lines.try_emplace(target, x.need("target").place().line);
    }
    auto length = duration{};
    take_time(x, "for", 0s, length_max, length);
    if (x.has("for"))
      fault.length = length;
    take_value(x, fault);
    fault.is_silent = fault.kind == fault_kind::power_loss;
    result.faults.push_back(std::move(fault));
  }

  static void take_value(const toml_entry& x, planned_fault& fault) {
    using enum fault_kind;
    if (!x.has("value"))
      return;
    x.check(
      "value", has_element(fault_kinds{delay, slow_disk, starve}, fault.kind),
      "is only for the kinds delay, slow_disk and starve");
    const auto longest
      = fault.kind == starve ? apps::starve_stop_max : duration{apps::injected_delay_max};
    take_time(x, "value", 1ms, longest, fault.value.emplace());
  }

  static void take_progress(const toml_entry& x, progress_bounds& result) {
    allow_keys(x, {"after", "slowdown", "alert_within"});
    take_time(x, "after", 0s, length_max, result.after);
    take_count(x, "slowdown", 1, count_max, result.slowdown_max);
    take_time(x, "alert_within", 0s, length_max, result.alert_within);
  }

  /// Returns why progress cannot be judged in this scenario, or an empty text.
  static std::string obstacle_to_progress(const scenario& x) {
    using enum fault_kind;
    const auto of_one_node
      = fault_kinds{slow_disk, stall_disk, delay, single_link, wrong_mtu,
                    starve,    power_loss, kill,  pause,       isolate};
    if (x.faults.size() != 1 || x.nemesis)
      return "needs exactly one [[fault]], and no [nemesis]";
    const auto& fault = x.faults.front();
    if (!has_element(of_one_node, fault.kind))
      return "needs a fault of one node: " + join(names_of(of_one_node), ", ");
    if (fault.kind == delay && !fault.value)
      return "needs a delay with a value, which only slows the links of its target";
    if (fault.at < 2s)
      return "needs 2 s or more before the fault, to measure the usual latency";
    if (
      !fault.length || *fault.length <= x.progress->after
      || *fault.length < x.progress->alert_within)
      return "needs a fault whose 'for' is more than after, which is "
             + to_text(x.progress->after) + ", and at least alert_within, which is "
             + to_text(x.progress->alert_within);
    if (fault.at + *fault.length > x.length)
      return "needs a run that lasts until the fault ends; raise run.seconds";
    if (x.clients.count < x.cluster.node_count)
      return "needs a client for each node; raise clients.count";
    return {};
  }

  [[nodiscard]] expected<fault_kind> known_fault(const std::string& name) const {
    return apps::find_fault(plain_word(name), words_.faults);
  }

  void take_nemesis(const toml_entry& x, scenario& result) const {
    allow_keys(x, {"kinds", "between"});
    auto nemesis = scenario_nemesis{};
    x.check("kinds", x.has("kinds"), "is missing");
    const auto parse_kind = [this](const auto& name) { return known_fault(name); };
    take_all_parsed(x, "kinds", parse_kind, nemesis.kinds);
    auto between = std::vector<duration>{nemesis.between_min, nemesis.between_max};
    take_all_parsed(x, "between", parse_duration, between);
    const auto is_range = between.size() == 2 && 1ms <= between.front()
                          && between.front() <= between.back()
                          && between.back() <= length_max;
    x.check("between", is_range, R"(must be the least and the most: ["1 s", "4 s"])");
    nemesis.between_min = between.front();
    nemesis.between_max = between.back();
    result.nemesis = std::move(nemesis);
  }

  void take_expect(const toml_entry& x, scenario& result) const {
    allow_keys(x, {"properties", "lag", "more_descriptors", "more_memory", "progress"});
    auto properties = std::vector<std::string>{};
    take_all_parsed(
      x, "properties", [this](const auto& name) { return known_property(name); },
      properties);
    if (x.has("properties"))
      result.properties = std::move(properties);
    take_time(x, "lag", 0s, length_max, result.lag_max);
    take_count(x, "more_descriptors", 0, descriptors_max, result.growth.descriptor_count);
    take_parsed(x, "more_memory", parse_size, result.growth.memory);
    for (const auto& progress : x.tables("progress")) {
      take_progress(progress, result.progress.emplace());
      const auto obstacle = obstacle_to_progress(result);
      x.check("progress", obstacle.empty(), obstacle);
    }
  }

  [[nodiscard]] expected<std::string> known_property(const std::string& name) const {
    const auto& known = words_.properties;
    if (const auto found = std::ranges::find(known, plain_word(name));
        found != known.end())
      return *found;
    return fail(ec::invalid_config, unknown_word("property", name, known));
  }

  const scenario_words& words_;
};

void number_by_time(fault_plan& faults) {
  std::ranges::stable_sort(faults, {}, &planned_fault::at);
  for (std::size_t i = 0; i < faults.size(); ++i)
    faults[i].number = i + 1;
}

} // namespace

expected<scenario> parse_scenario(
  std::string_view text, const std::string& path, const scenario_words& words) {
  auto result = scenario{};
  result.name = std::filesystem::path{path}.stem().string();
  const auto reader = scenario_reader{words};
  const auto failure = read_toml(
    text, {.path = path}, [&](const toml_entry& root) { reader.read(root, result); });
  if (failure)
    return failure;
  number_by_time(result.faults);
  return result;
}

expected<scenario> read_scenario(const std::string& path, const scenario_words& words) {
  const auto text = actors::read_text("the scenario", path);
  return text ? parse_scenario(*text, path, words) : text.error();
}

bool is_target(const std::string& text, const scenario_cluster& cluster) {
  const auto one_of = [&text](const std::string& prefix, std::uint32_t count) {
    for (std::uint32_t i = 1; i <= count; ++i)
      if (text == prefix + std::to_string(i))
        return true;
    return false;
  };
  return one_of("n", cluster.node_count) || one_of("master:", cluster.shard_count);
}

sim_request request_of(const scenario& x, std::uint64_t seed) {
  auto result = sim_request{};
  result.seed = seed;
  result.node_count = x.cluster.node_count;
  result.shard_count = x.cluster.shard_count;
  result.replica_count = x.cluster.replica_count;
  result.client_count = x.clients.count;
  result.length = x.length;
  result.plan = plan_of(x, seed);
  result.progress = x.progress;
  if (x.progress)
    result.focus = {std::string{sick_focus_name}};
  const auto kinds = switched_on(x);
  result.fault_kinds = {kinds.begin(), kinds.end()};
  return result;
}

std::set<fault_kind> switched_on(const scenario& x) {
  auto result = std::set<fault_kind>{};
  for (const auto& fault : x.faults)
    result.insert(fault.kind);
  if (x.nemesis)
    result.insert(x.nemesis->kinds.begin(), x.nemesis->kinds.end());
  return result;
}

fault_plan plan_of(const scenario& x, std::uint64_t seed) {
  auto random = random_source{seed};
  auto result = x.faults;
  for (auto& fault : result)
    fault.seed = random();
  if (x.nemesis) {
    auto drawn = draw_plan(
      {.kinds = x.nemesis->kinds,
       .length = x.length,
       .between_min = x.nemesis->between_min,
       .between_max = x.nemesis->between_max},
      random);
    result.insert(result.end(), drawn.begin(), drawn.end());
  }
  number_by_time(result);
  return result;
}

} // namespace troupe::lab
