/// Lets a call wait for the result of a flow, without holding up the entity's other calls.
///
/// The method fails with `flow_running_code` until the flow has ended. It runs again after each
/// stored change of the entity, and once a second, because this node does not hear of what other
/// nodes write. Shortly before its deadline, the call gets that failure; a message gets ec::busy.
/// Each run is an idempotent call of its own, so no reply is stored. Not thread-safe.
#pragma once

#include "router/calls/service.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace troupe::router {

class result_waits : public std::enable_shared_from_this<result_waits> {
public:
  /// Further calls fail with ec::busy.
  static constexpr auto count_max = std::size_t{10'000};

  explicit result_waits(service_runtime& runtime) : runtime_{runtime} {}

  /// Makes the calls of `method` wait. `key_of` returns the key of the entity that a call names.
  /// @pre a `std::shared_ptr` owns this object.
  void
  serve(method_definition& method, std::function<std::string(const invocation&)> key_of);

  /// Schedules the calls for the entity `key` after a stored change. Runs no app code itself.
  void changed(const std::string& key);

private:
  class waiting_call;
  using call_name
    = std::pair<std::string, std::uint64_t>; // The entity's key, and a number.

  service_runtime& runtime_;
  std::map<call_name, std::shared_ptr<waiting_call>> calls_;
  std::uint64_t last_number_ = 0;
};

} // namespace troupe::router
