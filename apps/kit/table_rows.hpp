/// Reads and writes the rows of `troupe::table` for a service.
#pragma once

#include "actors/base/time.hpp"
#include "apps/kit/row_callbacks.hpp"
#include "router/calls/service.hpp"

#include <functional>
#include <string>
#include <utility>

#include <troupe/service.hpp>

namespace troupe::apps {

class table_rows final : public detail::row_access {
public:
  /// `time_left` returns how long the call that is being answered may still take.
  /// @pre `host` and `runtime` outlive this object.
  table_rows(
    detail::host& host, router::service_runtime& runtime,
    std::function<duration()> time_left)
      : host_{host}, runtime_{runtime}, time_left_{std::move(time_left)} {}

  void get(
    const std::string& table, const std::string& key, detail::row_recency how_recent,
    std::function<void(detail::found_row)> done) override;
  void put(
    const std::string& table, const std::string& key, detail::row_change what,
    std::function<void(outcome<bool>)> done) override;
  void list(
    const std::string& table, const detail::page_request& which,
    detail::page_receiver done) override;

private:
  detail::host& host_;
  router::service_runtime& runtime_;
  std::function<duration()> time_left_;
  row_callbacks callbacks_;
};

} // namespace troupe::apps
