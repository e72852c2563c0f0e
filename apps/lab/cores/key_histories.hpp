/// Records the operations of simulated clients by key, and checks that they are linearizable.
#pragma once

#include "apps/lab/check/linearizability.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace troupe::lab {

class key_histories {
public:
  /// Adds an operation that was acknowledged, or whose result is unknown.
  void add(const std::string& key, register_operation x) {
    seen_[key].push_back(std::move(x));
  }

  /// Adds a write that all replicas refused. It must have no effect. If a read shows its
  /// value, the report lists it.
  void add_refused(const std::string& key, register_operation x) {
    refused_[key].push_back(std::move(x));
  }

  /// Whether the check would take too long with more operations on `key`.
  [[nodiscard]] bool is_full(const std::string& key) const;

  /// Checks that the history of each key is linearizable. Calls `count` with the name of
  /// each verdict. Throws `property_violated`.
  void check(const std::function<void(const std::string&)>& count) const;

private:
  using history = std::vector<register_operation>;

  [[nodiscard]] std::string refused_writes(const std::string& key) const;

  std::map<std::string, history> seen_;
  std::map<std::string, history> refused_;
};

} // namespace troupe::lab
