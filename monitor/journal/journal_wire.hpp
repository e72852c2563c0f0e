/// Encodes pages (numbered batches of events) of the journal, the cluster's event log, as Protobuf
/// for storage. docs/internals/formats/catalog.md describes the format.
#pragma once

#include "actors/base/error.hpp"
#include "monitor/journal/event.hpp"

#include <string>
#include <string_view>

namespace troupe::monitor {

[[nodiscard]] std::string encode(const journal_page& x);

/// Parses what `encode` has written. Fails with ec::corrupt.
[[nodiscard]] expected<journal_page> decode_journal_page(std::string_view bytes);

} // namespace troupe::monitor
