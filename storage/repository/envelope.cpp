#include "storage/repository/envelope.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/bytes.hpp"
#include "storage/objects/object_store.hpp"
#include "storage/objects/sha256.hpp"
#include "storage/repository/cipher.hpp"

#include <array>

#include <fmt/format.h>
#include <zstd.h>

namespace troupe::storage {

namespace {

// The header is [mark:4][key id:8][hash of the name:8][size of the object: u32 LE]. The tag alone
// would find each fault, but not tell which it is.
constexpr auto envelope_mark = std::string_view{"trb1"};
constexpr auto key_id_at = std::size_t{4};
constexpr auto name_hash_at = std::size_t{12};
constexpr auto object_size_at = std::size_t{20};
constexpr auto envelope_header_bytes = std::size_t{24};

/// Leaves room for what compression and encryption can add.
constexpr auto content_bytes_max = object_bytes_max - (std::size_t{1} << 20);

std::string header_of(const backup_key& key, const std::string& name, std::size_t bytes) {
  auto size = std::array<std::byte, 4>{};
  store_u32(size.data(), static_cast<std::uint32_t>(bytes));
  return fmt::format(
    "{}{}{}{}", envelope_mark, key.id(), sha256_of(name).substr(0, 8), as_text(size));
}

error check_header(
  const backup_key& key, const std::string& name, std::string_view object) {
  if (object.size() < envelope_header_bytes)
    return fail(ec::corrupt, fmt::format("is truncated: it has {} bytes", object.size()));
  if (!object.starts_with(envelope_mark))
    return fail(ec::corrupt, "is damaged, or a later version has written it");
  const auto size = std::size_t{load_u32(as_bytes(object).data() + object_size_at)};
  const auto wanted = header_of(key, name, size);
  if (object.size() != size)
    return fail(
      ec::corrupt,
      fmt::format(
        "is {}: it has {} bytes, not {}", object.size() < size ? "truncated" : "damaged",
        object.size(), size));
  if (object.substr(key_id_at, 8) != wanted.substr(key_id_at, 8))
    return fail(ec::corrupt, "was encrypted with another key");
  if (object.substr(name_hash_at, 8) != wanted.substr(name_hash_at, 8))
    return fail(
      ec::corrupt, "has the content of another object: it was renamed or swapped");
  return {};
}

} // namespace

expected<std::string>
into_envelope(const backup_key& key, const std::string& name, std::string_view content) {
  constexpr auto level = 1; // Nodes serve clients meanwhile.
  if (content.size() > content_bytes_max)
    return fail(
      ec::too_large, fmt::format("{} would have {} bytes", name, content.size()));
  auto packed = std::string(ZSTD_compressBound(content.size()), '\0');
  const auto size
    = ZSTD_compress(packed.data(), packed.size(), content.data(), content.size(), level);
  TROUPE_ASSERT(ZSTD_isError(size) == 0);
  packed.resize(size);
  const auto header = header_of(
    key, name, envelope_header_bytes + gcm_nonce_bytes + size + gcm_tag_bytes);
  return header + encrypt_text(key, header + name, packed);
}

expected<std::string>
out_of_envelope(const backup_key& key, const std::string& name, std::string_view object) {
  if (auto why = check_header(key, name, object))
    return why;
  const auto packed = decrypt_text(
    key, std::string{object.substr(0, envelope_header_bytes)} + name,
    object.substr(envelope_header_bytes));
  if (!packed)
    return fail(ec::corrupt, "is damaged: its bytes have changed");
  const auto size = ZSTD_getFrameContentSize(packed->data(), packed->size());
  auto result = std::string(size <= content_bytes_max ? size : 0, '\0');
  if (
    size > content_bytes_max
    || ZSTD_decompress(result.data(), result.size(), packed->data(), packed->size())
         != size)
    return fail(ec::corrupt, "is damaged: it cannot be decompressed");
  return result;
}

} // namespace troupe::storage
