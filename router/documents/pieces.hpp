/// Compresses and splits a document (configuration text) that is too large for one entry of the
/// catalog, the cluster's configuration store. The document's own entry then holds a *head*, which
/// lists the keys of the pieces (docs/internals/formats/catalog.md). Does no I/O.
#pragma once

#include "storage/catalog/catalog.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

inline constexpr auto document_bytes_max = std::size_t{1} << 20;

/// How the keys of a document's pieces begin.
[[nodiscard]] std::string piece_prefix(std::string_view document);

/// Whether the named document may be split: `entry_kinds` must list its `piece_prefix`.
[[nodiscard]] bool may_have_pieces(std::string_view document);

/// Compresses `text`, in up to half a second. Fails with ec::too_large for too many pieces.
[[nodiscard]] expected<std::string> packed_document(std::string_view text);

struct cut_document {
  std::string head; ///< The value for the document's own entry.
  std::vector<storage::catalog_put> pieces;
};

/// Splits the result of `packed_document`. Uses the lowest keys that are not `present`, because the
/// catalog keeps a history for each key. `stamp` tells apart two writes of the same text.
/// Pass the wall time. Write the pieces first, then the head, and then delete the former pieces.
[[nodiscard]] cut_document cut_into_pieces(
  std::string_view document, std::string_view packed, std::int64_t stamp,
  const std::vector<storage::catalog_entry>& present);

/// Returns the keys that the head `value` names; none if `value` is the text itself.
[[nodiscard]] std::vector<std::string> keys_of_pieces(std::string_view value);

/// Joins the pieces of the head `value`, still compressed. ec::malformed if `known` lacks a piece.
[[nodiscard]] expected<std::string>
joined_pieces(const std::string& value, const std::vector<storage::catalog_entry>& known);

/// The text that the value of a document's entry stands for. `known` may have other entries, and
/// former values. Fails with ec::malformed if a piece is missing or damaged.
[[nodiscard]] expected<std::string> whole_document(
  const std::string& value, const std::vector<storage::catalog_entry>& known);

} // namespace troupe::router
