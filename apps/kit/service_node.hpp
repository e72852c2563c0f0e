/// The log, metrics and settings of a node, as the services of an app see them.
#pragma once

#include "actors/base/metrics.hpp"
#include "actors/base/random.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/parts/locator.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include <troupe/environment.hpp>

namespace troupe::detail {

/// What `troupe::sessions`, the web sessions of an app, uses of its node.
struct session_access {
  const parts::locator* locator = nullptr; ///< Finds the node's session actor.
  bool simulated = false;                  ///< Session ids follow from the seed.
};

} // namespace troupe::detail

namespace troupe::apps {

/// The random source of an app on one node. Thread-safe. It outlives the app's objects, so a
/// restarted object draws other numbers.
class shared_random {
public:
  explicit shared_random(std::uint64_t seed) : source_{seed} {}

  [[nodiscard]] std::uint64_t draw() {
    const auto lock = std::lock_guard{mutex_};
    return source_();
  }

private:
  std::mutex mutex_;
  random_source source_;
};

class app_actors;

/// The environment of a service, or of an app's actor: its node and what the node provides.
struct service_place {
  std::string node;                               ///< The node's name.
  const actors::actor_context* context = nullptr; ///< Outlives the service.
  std::map<std::string, std::string> settings{};  ///< The app's settings.
  std::string served_as{}; ///< "group/name:version". Empty: no group or version.
  std::shared_ptr<shared_random> random = std::make_shared<shared_random>(0);
  bool simulated = false;
  app_actors* actors = nullptr; ///< Outlives the service.
  std::string actor_name{};     ///< Empty for a service.
  detail::session_access sessions{};
};

/// Writes log lines and metrics labelled with the service's name, and looks up settings (null if
/// unset). Each object of a service has one. Not thread-safe.
class service_node {
public:
  service_node(std::string service, service_place place)
      : service_{std::move(service)}, place_{std::move(place)} {}

  [[nodiscard]] const service_place& place() const { return place_; }
  [[nodiscard]] const std::string& name() const { return place_.node; }
  [[nodiscard]] const actors::actor_context* context() const { return place_.context; }
  [[nodiscard]] const std::string* setting(const std::string& name) const;
  void log(
    detail::log_severity how, std::string_view text,
    const detail::log_pairs& pairs) const;
  /// Updates the metric `troupe_app_<name>`; times are in seconds. Throws std::invalid_argument
  /// unless `name` has only a-z, 0-9 and _, and ends in `_total` for counts (and only for those) or
  /// `_seconds` for times. Also throws if the process has used `name` for another kind.
  void measure(detail::measurement what, const std::string& name, double value);

private:
  [[nodiscard]] metric_labels labels() const { return {{"service", service_}}; }

  std::string service_;
  service_place place_;
  std::map<std::string, counter*> counters_;
  std::map<std::string, gauge*> gauges_;
  std::map<std::string, histogram*> histograms_;
};

} // namespace troupe::apps
