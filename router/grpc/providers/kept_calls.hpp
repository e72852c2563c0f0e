/// Keeps the keyed calls of each server beyond its hosts. A server gets a new host after each
/// failure, which is when clients repeat their calls. Not thread-safe.
#pragma once

#include "router/calls/keyed_calls.hpp"

#include <map>
#include <memory>
#include <string>

namespace troupe::router::grpc {

class kept_calls {
public:
  [[nodiscard]] std::shared_ptr<keyed_calls>
  of(const std::string& provider, const service_host_config& config) {
    auto& result = all_[provider];
    if (!result)
      result = std::make_shared<keyed_calls>(config);
    return result;
  }

  void tick(time_point now) {
    std::erase_if(all_, [now](const auto& x) {
      x.second->tick(now);
      return x.second.use_count() == 1 && x.second->size() == 0;
    });
  }

  [[nodiscard]] bool empty() const { return all_.empty(); }

private:
  std::map<std::string, std::shared_ptr<keyed_calls>> all_;
};

} // namespace troupe::router::grpc
