/// Turns a service's use of `troupe::table`, a replicated key-value table, into shard requests.
#pragma once

#include "actors/base/time.hpp"
#include "apps/kit/row_callbacks.hpp"
#include "router/actors/entities/entity_call.hpp"
#include "router/calls/service.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <troupe/service.hpp>

namespace troupe::apps {

/// The pending row changes of an entity (a persistent service object), by name. None: deleted.
using unsaved_rows = std::map<std::string, std::optional<std::string>>;

/// Reads the pages of `troupe::rows` and `troupe::table`. Calls `done` on behalf of the call that
/// `host` answers now, and not after the end of `callbacks`.
struct page_source {
  detail::host& host;
  router::service_runtime& runtime;
  row_callbacks& callbacks;
  duration time_left; ///< The time limit of the listing.

  void list_table(
    const std::string& table, const detail::page_request& which,
    detail::page_receiver done) const;

  /// Lists the entity's own collection (`troupe::rows`) `name`, with `unsaved` applied on top.
  void list_rows(
    const router::entity_name& of, const std::string& name,
    const detail::page_request& which, const unsaved_rows& unsaved,
    detail::page_receiver done) const;
};

/// The storage behind all tables of one service. `host` is the service's interface to its actor,
/// and `runtime` sends the requests. `put` yields false if its condition does not hold.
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
