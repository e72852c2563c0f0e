/// The stored form of the journal; docs/internals/formats/catalog.md describes it.
#pragma once

#include "actors/base/error.hpp"
#include "monitor/journal/event.hpp"

#include <string>
#include <string_view>

namespace troupe::monitor {

[[nodiscard]] std::string encode(const journal_page& x);

/// Fails with ec::corrupt.
[[nodiscard]] expected<journal_page> decode_journal_page(std::string_view bytes);

} // namespace troupe::monitor
