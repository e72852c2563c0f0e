/// The documents that say how calls are made.
#pragma once

#include "registry/provider_controls.hpp"
#include "router/documents/document_commands.hpp"
#include "router/rules/call_settings.hpp"

namespace troupe::router {

inline constexpr auto rules_document
  = catalog_document{"rules", "rules for calls", "'rules set FILE' writes them", true};
inline constexpr auto service_document = catalog_document{
  settings_changes::document, "settings of services",
  "'service set SERVICE NAME=VALUE' adds one"};
inline constexpr auto provider_document = catalog_document{
  registry::provider_controls::document, "settings of providers",
  "'help provider' says how to add one"};

} // namespace troupe::router
