/// A service locator: the parts (modules) of a node share values through it, one of each type.
/// A part publishes the handles of its actors here, and other values that later parts
/// need. Values are found by type, so there is no common struct that lists them all.
/// Thread-safe: readers get copies.
#pragma once

#include <any>
#include <map>
#include <mutex>
#include <typeindex>
#include <utility>

namespace troupe::parts {

class locator {
public:
  /// Publishes `value`. Replaces an earlier value of the same type.
  template <class T>
  void put(T value) {
    auto guard = std::lock_guard{mutex_};
    values_[typeid(T)] = std::move(value);
  }

  /// Returns the value of type `T`, or `T{}` (a null handle or pointer) if there is none yet.
  template <class T>
  [[nodiscard]] T get() const {
    auto guard = std::lock_guard{mutex_};
    const auto found = values_.find(typeid(T));
    return found == values_.end() ? T{} : *std::any_cast<T>(&found->second);
  }

  /// Removes all values. Call it in time: actor handles must not outlive the actor system.
  void clear() {
    auto guard = std::lock_guard{mutex_};
    values_.clear();
  }

private:
  mutable std::mutex mutex_;
  std::map<std::type_index, std::any> values_;
};

} // namespace troupe::parts
