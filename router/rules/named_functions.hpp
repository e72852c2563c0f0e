/// Functions that apps have added, and that settings and rules name. Thread-safe.
#pragma once

#include "actors/base/containers.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router {

template <class Function>
class named_functions {
public:
  /// Replaces a function with the same name.
  void add(const std::string& name, Function x) {
    const auto guard = std::scoped_lock{mutex_};
    all_[name] = std::make_shared<const Function>(std::move(x));
  }

  /// Null if there is none.
  [[nodiscard]] std::shared_ptr<const Function> find(std::string_view name) {
    const auto guard = std::scoped_lock{mutex_};
    return find_or(all_, name);
  }

private:
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<const Function>, std::less<>> all_;
};

} // namespace troupe::router
