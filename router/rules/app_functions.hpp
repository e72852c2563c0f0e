/// Extension points of service calls: cluster modes, routing rules and filters that an application
/// registers by name. A *provider* is a node that offers the called service.
#pragma once

#include "actors/base/error.hpp"
#include "router/rules/call_info.hpp"
#include "router/rules/choice_table.hpp"
#include "router/rules/rule.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

struct failed_attempt {
  const error& why;
  std::uint32_t attempts = 0; ///< Includes this one.
  bool may_have_run = false;  ///< The provider may have executed the call.
  bool idempotent = false;
};

enum class next_step : std::uint8_t {
  fail,        ///< Fail with the error of this attempt.
  retry,       ///< Try another provider, unless the call could then be executed twice.
  reply_empty, ///< Hide the failure, and return an empty reply.
};

/// A cluster mode is a retry policy for failed attempts. The call setting `cluster` selects one.
/// Called from several threads at once, and perhaps twice for the same attempt. Must not block.
using app_mode = std::function<next_step(const failed_attempt&)>;

/// The most attempts of one call, whatever the mode says.
inline constexpr auto app_attempts_max = std::uint32_t{100};

/// Registers a cluster mode, replacing one with the same name. Thread-safe.
/// @pre troupe has no mode with this name.
void add_cluster_mode(const std::string& name, app_mode decide);

/// Returns the cluster mode registered as `name`, or null.
[[nodiscard]] std::shared_ptr<const app_mode> find_app_mode(std::string_view name);

/// The input of an app's routing rule, which decides about one provider.
struct app_rule_call {
  const call_info& call;
  const call_side& caller;
  const call_side& provider;
  const std::string& argument; ///< The text in the rule.
};

/// Returns true to keep the provider. Runs concurrently, for each call and provider. Must not
/// block.
using app_rule_type = std::function<bool(const app_rule_call&)>;

/// Registers a type of routing rules, replacing one with the same name. Thread-safe.
void add_rule_type(const std::string& name, app_rule_type keeps);

/// Returns whether the rule keeps each provider. Fails with ec::not_found for an unknown rule type.
[[nodiscard]] expected<std::vector<bool>> run_app_rule(
  const app_rule& what, const call_info& call, const call_side& caller,
  const std::vector<route_provider>& providers);

struct filtered_call {
  std::string_view service;
  std::string_view method;
  std::string_view caller; ///< The service, person or program that calls; empty: unknown.
  std::string_view node;   ///< The calling node.
  const std::map<std::string, std::string, std::less<>>& attachments;
};

/// A filter sees each call before it is executed. The setting `filters` names it. Returns why the
/// call is refused; none: it is executed. Called from several threads at once. Must not block.
using call_filter = std::function<error(const filtered_call&)>;

/// Lets settings use `check` by this name. Replaces a filter with the same name. Thread-safe.
void add_filter(const std::string& name, call_filter check);

/// Returns the filter registered as `name`, or null.
[[nodiscard]] std::shared_ptr<const call_filter> find_filter(std::string_view name);

} // namespace troupe::router
