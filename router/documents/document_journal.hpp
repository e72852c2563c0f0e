/// Tells the journal who has changed a text in the catalog, and what.
#pragma once

#include "actors/parts/document.hpp"
#include "actors/parts/rpc.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router {

/// Records a text that was just written. Reads the former version from the catalog.
void record_document(
  const parts::rpc_context& in, const parts::document& what, const std::string& author);

/// "service, version 812: -a timeout=1s; +a timeout=2s". Shows the first changed lines.
[[nodiscard]] std::string summary_of_change(
  const std::string& name, std::uint64_t version, std::string_view before,
  std::string_view after);

} // namespace troupe::router
