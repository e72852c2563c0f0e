#include "apps/kit/service_node.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <stdexcept>
#include <vector>

namespace troupe {

namespace {

[[noreturn]] void
refuse(const std::string& name, const std::string& text, const std::string& kind) {
  throw std::invalid_argument{
    "the setting " + name + " is '" + text + "', but must be " + kind};
}

template <class T>
void read_as(
  const std::string& name, const std::string& text, const std::string& kind, T& result) {
  if (read_value(text, result))
    refuse(name, text, kind);
}

} // namespace

void detail::read_setting(
  const std::string& name, const std::string& text, bool& result) {
  read_as(name, text, "true or false", result);
}

void detail::read_setting(
  const std::string& name, const std::string& text, std::int64_t& result) {
  if (const auto number = parse_number<std::int64_t>(text))
    result = *number;
  else
    refuse(name, text, "a whole number");
}

void detail::read_setting(
  const std::string& name, const std::string& text, double& result) {
  read_as(name, text, "a number", result);
}

void detail::read_setting(
  const std::string& name, const std::string& text, std::chrono::milliseconds& result) {
  read_as(name, text, "a time, such as \"250 ms\"", result);
}

void detail::read_setting(
  const std::string& /*name*/, const std::string& text, std::string& result) {
  result = text;
}

namespace apps {

const std::string* service_node::setting(const std::string& name) const {
  return find_or_null(place_.settings, name);
}

void service_node::log(
  detail::log_severity how, std::string_view text, const detail::log_pairs& pairs) const {
  constexpr auto levels
    = std::array{log_level::debug, log_level::info, log_level::warn, log_level::error};
  auto fields = std::vector<log_field>{{"service", service_}};
  for (const auto& [name, value] : pairs)
    fields.push_back({name, value});
  place_.context->log.write_line(levels.at(static_cast<std::size_t>(how)), text, fields);
}

namespace {

// All services of a process share the names. A name has one kind of values.
void check_metric(detail::measurement what, const std::string& name) {
  static auto mutex = std::mutex{};
  static auto kinds = std::map<std::string, detail::measurement>{};
  const auto is_allowed
    = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_'; };
  const auto is_count = what == detail::measurement::count;
  if (
    name.empty() || !std::ranges::all_of(name, is_allowed)
    || name.ends_with("_total") != is_count
    || (what == detail::measurement::time && !name.ends_with("_seconds")))
    throw std::invalid_argument{
      "a metric cannot have the name '" + name
      + "'; use a-z, 0-9 and _, and end counters with _total, durations with _seconds"};
  const auto lock = std::lock_guard{mutex};
  if (kinds.try_emplace(name, what).first->second != what)
    throw std::invalid_argument{"the metric '" + name + "' has values of another kind"};
}

} // namespace

void service_node::measure(
  detail::measurement what, const std::string& name, double value) {
  constexpr auto help = "Measured by a service of the app.";
  auto& registry = *place_.context->metrics;
  const auto full = "troupe_app_" + name;
  switch (what) {
    case detail::measurement::count: {
      auto& known = counters_[name];
      if (known == nullptr) {
        check_metric(what, name);
        known = &registry.make_counter(full, help, labels());
      }
      known->add(static_cast<std::uint64_t>(value));
      break;
    }
    case detail::measurement::level: {
      auto& known = gauges_[name];
      if (known == nullptr) {
        check_metric(what, name);
        known = &registry.make_gauge(full, help, labels());
      }
      known->set(value);
      break;
    }
    case detail::measurement::time: {
      auto& known = histograms_[name];
      if (known == nullptr) {
        check_metric(what, name);
        known = &registry.make_histogram(full, help, labels());
      }
      known->record(
        std::chrono::duration_cast<duration>(std::chrono::duration<double>{value}));
      break;
    }
  }
}

} // namespace apps

} // namespace troupe
