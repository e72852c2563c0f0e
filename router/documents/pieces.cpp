#include "router/documents/pieces.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/bytes.hpp"
#include "actors/base/text.hpp"
#include "router/data/entry_kinds.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <zstd.h>

namespace troupe::router {

namespace {

// This is no TOML. A release that knows no pieces must not take the head for an empty file.
constexpr auto head_mark = std::string_view{"troupe pieces 1 "};

constexpr auto piece_bytes = std::size_t{47} << 10;

// The catalog has 900 KiB, and needs room for two versions during a write.
constexpr auto piece_count_max = std::size_t{5};

} // namespace

std::string piece_prefix(std::string_view document) {
  return fmt::format("pieces/{}/", document);
}

bool may_have_pieces(std::string_view document) {
  return kind_of_entry(piece_prefix(document)) != nullptr;
}

expected<std::string> packed_document(std::string_view text) {
  constexpr auto level = 15;
  auto result = std::string(ZSTD_compressBound(text.size()), '\0');
  const auto size
    = ZSTD_compress(result.data(), result.size(), text.data(), text.size(), level);
  TROUPE_ASSERT(ZSTD_isError(size) == 0);
  if (size > piece_count_max * piece_bytes)
    return fail(
      ec::too_large,
      fmt::format(
        "the file has {} bytes when it is compressed, at most {} are allowed", size,
        piece_count_max * piece_bytes));
  result.resize(size);
  return result;
}

cut_document cut_into_pieces(
  std::string_view document, std::string_view packed, std::int64_t stamp,
  const std::vector<storage::catalog_entry>& present) {
  const auto first_line
    = fmt::format("{}{:x}-{:x}", head_mark, stamp, crc32c(as_bytes(packed)));
  auto result = cut_document{first_line, {}};
  for (auto number = 0; !packed.empty(); ++number) {
    const auto key = piece_prefix(document) + std::to_string(number);
    if (std::ranges::count(present, key, &storage::catalog_entry::key) > 0)
      continue;
    const auto piece = packed.substr(0, piece_bytes);
    packed.remove_prefix(piece.size());
    result.head.append("\n").append(key);
    result.pieces.push_back(
      {key, fmt::format("{}\n{}", first_line, piece), storage::is_absent{}});
  }
  return result;
}

std::vector<std::string> keys_of_pieces(std::string_view value) {
  if (!value.starts_with(head_mark))
    return {};
  return split(value.substr(value.find('\n') + 1), '\n');
}

expected<std::string> joined_pieces(
  const std::string& value, const std::vector<storage::catalog_entry>& known) {
  const auto first_line = value.substr(0, value.find('\n') + 1);
  auto packed = std::string{};
  for (const auto& key : keys_of_pieces(value)) {
    const auto found = std::ranges::find_if(known, [&](const auto& x) {
      return x.key == key && x.value.starts_with(first_line);
    });
    if (found == known.end())
      return fail(
        ec::malformed,
        "the catalog lacks the piece " + key + " of this text; set the file again");
    packed.append(found->value, first_line.size());
  }
  return packed;
}

expected<std::string> whole_document(
  const std::string& value, const std::vector<storage::catalog_entry>& known) {
  if (!value.starts_with(head_mark))
    return value;
  const auto joined = joined_pieces(value, known);
  if (!joined)
    return joined.error();
  const auto& packed = *joined;
  // The line with the author comes on top of the largest text.
  const auto size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  auto result = std::string(size <= 2 * document_bytes_max ? size : 0, '\0');
  if (
    result.empty()
    || ZSTD_decompress(result.data(), result.size(), packed.data(), packed.size())
         != size)
    return fail(ec::malformed, "the pieces of this text are damaged; set the file again");
  return result;
}

} // namespace troupe::router
