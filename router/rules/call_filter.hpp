/// Filters of apps: functions that look at each call of a service before it is executed, and can
/// refuse it. The setting `filters` of a service or method names them.
#pragma once

#include "actors/base/error.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::router {

struct filtered_call {
  std::string_view service;
  std::string_view method;
  std::string_view caller; ///< The service, person or program that calls; empty: unknown.
  std::string_view node;   ///< That calls.
  const std::map<std::string, std::string, std::less<>>& attachments;
};

/// Returns why the call is refused; none: it is executed. Called from several threads at once.
/// Must not block.
using call_filter = std::function<error(const filtered_call&)>;

/// Lets settings use `check` by this name. Replaces a filter with the same name. Thread-safe.
void add_filter(const std::string& name, call_filter check);

/// Null if there is none.
[[nodiscard]] std::shared_ptr<const call_filter> find_filter(std::string_view name);

} // namespace troupe::router
