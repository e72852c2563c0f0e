/// The troubles of one kind that an actor reports, one for each service.
#pragma once

#include "actors/parts/alerts.hpp"

#include <map>
#include <memory>
#include <string>
#include <utility>

namespace troupe::router {

/// They end with the object. Not thread-safe.
class service_alerts {
public:
  service_alerts(std::shared_ptr<parts::alerts> to, std::string condition)
      : to_{std::move(to)}, condition_{std::move(condition)} {}
  service_alerts(const service_alerts&) = delete;
  service_alerts& operator=(const service_alerts&) = delete;
  ~service_alerts() {
    for (const auto& [service, text] : texts_)
      to_->end(condition_, service);
  }

  /// Raises these, and ends all others.
  void show(const std::map<std::string, std::string>& texts) {
    for (const auto& [service, text] : texts_)
      if (!texts.contains(service))
        to_->end(condition_, service);
    for (const auto& [service, text] : texts)
      to_->raise({condition_, service, text});
    texts_ = texts;
  }

private:
  std::shared_ptr<parts::alerts> to_;
  std::string condition_;
  std::map<std::string, std::string> texts_;
};

} // namespace troupe::router
