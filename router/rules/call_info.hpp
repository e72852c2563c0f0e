/// The properties of one service call by which routing rules and balancers choose the serving node.
#pragma once

#include "router/balance/balancer.hpp"
#include "router/rules/lua_script.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

namespace troupe::router {

struct call_info {
  std::string_view method;
  std::span<const request_field> fields{}; ///< The request fields that rules may use.
  /// The hash key for the balancer `consistent_hash`; none: the call can go anywhere.
  std::optional<std::uint64_t> key{};
  std::string_view near{}; ///< The node that has the data; see `pick_rendezvous`.
  /// The providers (serving nodes) at which the call has failed. Others are preferred.
  std::span<const std::shared_ptr<target_load>> tried{};
  /// Charges the retry budget. False for a first attempt, or after the loss of a provider.
  bool costs_retry = false;
  balancer how = nullptr; ///< Overrides the configured load balancer, unless null.
  bool pinned = false;    ///< Use what `how` picks, even if it is ejected as unhealthy.
  const attached_texts* attached = nullptr; ///< The call's metadata. Null: none.
};

} // namespace troupe::router
