/// Reads the pages of `troupe::rows` and `troupe::table` for a service.
#pragma once

#include "actors/base/time.hpp"
#include "apps/kit/row_callbacks.hpp"
#include "router/calls/service.hpp"
#include "router/entities/entity_call.hpp"

#include <map>
#include <optional>
#include <string>

#include <troupe/service.hpp>

namespace troupe::apps {

/// Rows of an entity by their names, which the shard may lack. None: the row is deleted.
using unsaved_rows = std::map<std::string, std::optional<std::string>>;

/// Calls `done` on behalf of the call that `host` answers now, and not after the end of
/// `callbacks`.
struct page_source {
  detail::host& host;
  router::service_runtime& runtime;
  row_callbacks& callbacks;
  duration time_left;

  void list_table(
    const std::string& table, const detail::page_request& which,
    detail::page_receiver done) const;

  /// Lists the `troupe::rows` with this name.
  void list_rows(
    const router::entity_name& of, const std::string& name,
    const detail::page_request& which, const unsaved_rows& unsaved,
    detail::page_receiver done) const;
};

} // namespace troupe::apps
