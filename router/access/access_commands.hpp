/// The shell commands `rights` and `issuers`, which say who may use the cluster, and how far.
#pragma once

#include "actors/access/rights.hpp"
#include "actors/parts/command.hpp"
#include "router/documents/document_commands.hpp"

namespace troupe::router {

inline constexpr auto rights_document = catalog_document{
  actors::rights_list::document, "rights of single people and programs",
  "'rights set NAME RIGHT=PATTERNS' adds one"};
inline constexpr auto issuers_document = catalog_document{
  "issuers", "issuers of tokens", "'issuers set FILE' writes them", true};

[[nodiscard]] parts::command rights_command();
[[nodiscard]] parts::command issuers_command();

} // namespace troupe::router
