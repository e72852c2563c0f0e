/// Logging, metrics and settings for the code of a user's service, provided by the node it runs on.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <map>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe {

/// Key-value metadata that follows a request through all the calls that it causes.
using attachments = std::map<std::string, std::string, std::less<>>;

namespace detail {

enum class log_severity : std::uint8_t { debug, info, warning, error };
enum class measurement : std::uint8_t { count, level, time }; ///< Counter, gauge, timing.

using log_pairs = std::vector<std::pair<std::string, std::string>>;

/// The node's implementation of the three public classes below.
class node_access {
public:
  node_access() = default;
  node_access(const node_access&) = delete;
  node_access& operator=(const node_access&) = delete;

  virtual void log(log_severity how, std::string_view text, const log_pairs& pairs) = 0;
  virtual void measure(measurement what, const std::string& name, double value) = 0;

  /// Returns the text of the app's setting `name`, or null if it is not set.
  [[nodiscard]] virtual const std::string* setting(const std::string& name) const = 0;

protected:
  ~node_access() = default;
};

template <class T>
std::string text_of(const T& x) {
  auto out = std::ostringstream{};
  out << std::boolalpha << x;
  return std::move(out).str();
}

/// Parse `text`, the value of the setting `name`. Throw std::invalid_argument for a wrong type.
void read_setting(const std::string& name, const std::string& text, bool& result);
void read_setting(const std::string& name, const std::string& text, std::int64_t& result);
void read_setting(const std::string& name, const std::string& text, double& result);
void read_setting(
  const std::string& name, const std::string& text, std::chrono::milliseconds& result);
void read_setting(const std::string& name, const std::string& text, std::string& result);

template <class T>
T narrowed(const std::string& name, std::int64_t x) {
  if (!std::in_range<T>(x))
    throw std::invalid_argument{
      "the setting " + name + " is " + std::to_string(x) + ", which is out of range"};
  return static_cast<T>(x);
}

} // namespace detail

/// Writes to the log of the node. Names and values can follow the text:
///
///     log().info("an order was refused", "item", request.item(), "left", left);
class service_log {
public:
  /// `service::log` creates it. Not for apps.
  explicit service_log(detail::node_access& node) : node_{node} {}

  /// Each writes one line with its severity. `pairs` alternate between a name and a value, which
  /// can have any type that `<<` prints.
  template <class... Pairs>
  void debug(std::string_view text, const Pairs&... pairs) const {
    write(detail::log_severity::debug, text, pairs...);
  }
  template <class... Pairs>
  void info(std::string_view text, const Pairs&... pairs) const {
    write(detail::log_severity::info, text, pairs...);
  }
  template <class... Pairs>
  void warning(std::string_view text, const Pairs&... pairs) const {
    write(detail::log_severity::warning, text, pairs...);
  }
  template <class... Pairs>
  void error(std::string_view text, const Pairs&... pairs) const {
    write(detail::log_severity::error, text, pairs...);
  }

private:
  template <class... Pairs>
  void
  write(detail::log_severity how, std::string_view text, const Pairs&... pairs) const {
    static_assert(sizeof...(Pairs) % 2 == 0, "every name needs a value");
    auto all = detail::log_pairs{};
    add(all, pairs...);
    node_.log(how, text, all);
  }

  static void add(detail::log_pairs& /*all*/) {}
  template <class Value, class... Pairs>
  static void add(
    detail::log_pairs& all, std::string_view name, const Value& value,
    const Pairs&... pairs) {
    all.emplace_back(name, detail::text_of(value));
    add(all, pairs...);
  }

  detail::node_access& node_;
};

/// Metrics of a service. The node shows them at `/metrics`, with the prefix `troupe_app_` and
/// the label `service`. Names consist of a-z, 0-9 and _. Those of counters end with `_total`,
/// and those of durations with `_seconds`; the functions throw std::invalid_argument for others.
/// Each name is kept until the node ends, so do not make names from requests.
class service_metrics {
public:
  /// `service::metrics` creates it. Not for apps.
  explicit service_metrics(detail::node_access& node) : node_{node} {}

  /// Adds `events` to the counter `name`.
  void count(const std::string& name, std::uint64_t events = 1) const {
    node_.measure(detail::measurement::count, name, static_cast<double>(events));
  }

  /// Sets the gauge `name`, a value that goes up and down.
  void set(const std::string& name, double value) const {
    node_.measure(detail::measurement::level, name, value);
  }

  /// Adds a sample to the durations `name`. The node shows their percentiles.
  void record(const std::string& name, std::chrono::nanoseconds took) const {
    node_.measure(
      detail::measurement::time, name, std::chrono::duration<double>{took}.count());
  }

private:
  detail::node_access& node_;
};

/// The settings of the app, from the section `[app.NAME]` of the node's `troupe.toml`, where
/// NAME is that of the `troupe::app`:
///
///     [app.shop]
///     items_max = 20
///     pause = "250 ms"
class service_settings {
public:
  /// `service::settings` creates it. Not for apps.
  explicit service_settings(detail::node_access& node) : node_{node} {}

  /// Returns the setting `name`, or `otherwise` if it is missing. `T` is bool, a number,
  /// std::chrono::milliseconds or std::string. Throws std::invalid_argument if the setting has
  /// another type. In a service's constructor, that prevents the start, and the log says why.
  template <class T>
  [[nodiscard]] auto get(const std::string& name, T otherwise) const {
    if constexpr (std::same_as<T, bool>)
      return read<bool>(name, otherwise);
    else if constexpr (std::integral<T>)
      return detail::narrowed<T>(
        name, read<std::int64_t>(name, static_cast<std::int64_t>(otherwise)));
    else if constexpr (std::floating_point<T>)
      return read<double>(name, otherwise);
    else if constexpr (std::convertible_to<T, std::chrono::milliseconds>)
      return read<std::chrono::milliseconds>(name, otherwise);
    else
      return read<std::string>(name, otherwise);
  }

private:
  template <class T>
  [[nodiscard]] T read(const std::string& name, T otherwise) const {
    if (const auto* text = node_.setting(name))
      detail::read_setting(name, *text, otherwise);
    return otherwise;
  }

  detail::node_access& node_;
};

} // namespace troupe
