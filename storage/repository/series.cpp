#include "storage/repository/series.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/bytes.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/iso_time.hpp"
#include "actors/base/text.hpp"
#include "storage/objects/object_store.hpp"
#include "storage/objects/sha256.hpp"
#include "storage/repository/backup_key.hpp"
#include "storage/repository/cipher.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <zstd.h>

namespace troupe::storage {

namespace {

// The form of each object of a repository: compressed, encrypted, and bound to its name.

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

/// Fails with ec::too_large if the result could not be read again.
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

/// The text of an error continues a sentence that begins with the object: "is damaged".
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

constexpr auto list_ending = std::string_view{".list"};
constexpr auto abandoned_ending = std::string_view{".abandoned"};
constexpr auto damaged_ending = std::string_view{".damaged"};

/// Leaves out all other objects, such as the files of writes that were interrupted.
std::vector<backup_name>
names_with(const object_sizes& objects, std::string_view ending) {
  auto result = std::vector<backup_name>{};
  for (const auto& object : objects) {
    const auto file = std::string_view{object.first}.substr(object.first.rfind('/') + 1);
    if (!file.ends_with(ending))
      continue;
    if (auto name = parse_backup_name(file.substr(0, file.size() - ending.size())))
      result.push_back(std::move(*name));
  }
  std::sort(result.begin(), result.end());
  return result;
}

} // namespace

backup_name make_backup_name(std::uint64_t number, wall_point now, std::uint32_t unique) {
  auto time = iso_time(now).substr(0, std::string_view{"2027-01-31T06:00:00"}.size());
  std::erase_if(time, [](char x) { return x == '-' || x == ':'; });
  return {number, now, fmt::format("{:06}-{}Z-{:08x}", number, time, unique)};
}

std::optional<backup_name> parse_backup_name(std::string_view text) {
  const auto parts = split(text, '-');
  if (parts.size() != 3 || parts[1].size() != 16 || !is_hex_digits(parts[2], 8))
    return std::nullopt;
  // What is no number stays 0. Then the name differs from the one that is made below.
  const auto number_in = [](std::string_view digits, int base = 10) {
    return take_number<std::uint32_t>(digits, base).value_or(0);
  };
  const auto field = [&](std::size_t at) { return number_in(parts[1].substr(at, 2)); };
  const auto year = number_in(parts[1].substr(0, 4));
  if (year < 1970 || year > 2200) // A `wall_point` ends in 2262.
    return std::nullopt;
  const auto day = std::chrono::sys_days{
    std::chrono::year{static_cast<int>(year)} / std::chrono::month{field(4)}
    / std::chrono::day{field(6)}};
  const auto time = std::chrono::seconds{3600 * field(9) + 60 * field(11) + field(13)};
  auto result = make_backup_name(
    number_in(parts[0]), wall_point{day.time_since_epoch() + time},
    number_in(parts[2], 16));
  return result.text == text ? std::optional{std::move(result)} : std::nullopt;
}

bool has_name(const std::vector<backup_name>& names, const std::string& text) {
  return std::ranges::find(names, text, &backup_name::text) != names.end();
}

std::string series::list_of(const std::string& backup) const {
  return fmt::format("{}/backups/{}{}", folder_, backup, list_ending);
}

std::string series::abandoned_mark_of(const std::string& backup) const {
  return fmt::format("{}/backups/{}{}", folder_, backup, abandoned_ending);
}

std::string series::damaged_mark_of(const std::string& backup) const {
  return fmt::format("{}/backups/{}{}", folder_, backup, damaged_ending);
}

std::string series::checkpoint_of(const std::string& backup, shard_id shard) const {
  return pieces_folder(backup, shard) + "/checkpoint";
}

std::string series::running_mark_of(const std::string& backup) const {
  return fmt::format("{}/running/{}", folder_, backup);
}

std::string series::pieces_folder(const std::string& backup) const {
  return fmt::format("{}/{}", pieces_folder(), backup);
}

std::string series::pieces_folder(const std::string& backup, shard_id shard) const {
  return fmt::format("{}/{}", pieces_folder(backup), shard.value());
}

std::string series::piece_of(
  const std::string& backup, shard_id shard, const std::string& sha256) const {
  return pieces_folder(backup, shard) + "/"
         + to_hex(keyed_hash(in_->key, "name", sha256).substr(0, 16));
}

object_sizes series::pieces_of(const shard_index& x, shard_id shard) const {
  auto result = object_sizes{};
  for (const auto& layer : x.layers)
    for (const auto* pieces : {&layer.rows, &layer.digests})
      for (const auto& piece : *pieces)
        result[piece_of(layer.backup, shard, piece.sha256)] = piece.bytes;
  return result;
}

error series::about(const std::string& name, const error& why) const {
  return fail(
    code_of(why),
    fmt::format("{}/{} {}", in_->store->location(), name, sentence_of(why)));
}

error series::check_wanted() const {
  return in_->is_cancelled && in_->is_cancelled()
           ? fail(ec::cancelled, "the backup was cancelled")
           : error{};
}

expected<std::uint64_t>
series::write(const std::string& name, std::string_view content) const {
  if (auto why = check_wanted())
    return why;
  const auto object = into_envelope(in_->key, name, content);
  if (auto why = object ? in_->store->put(name, *object) : object.error())
    return why;
  return std::uint64_t{object->size()};
}

expected<std::string> series::read(const std::string& name) const {
  constexpr auto downloads_max = 3; // The bytes may have changed on their way.
  for (auto count = 1;; ++count) {
    auto result = read_once(name);
    if (result)
      return result;
    // A bad sector, or a store that has noticed the damage itself. If that counted as an outage,
    // no further backup would succeed.
    const auto& why = result.error();
    const auto is_unreadable
      = (why == ec::system || why == ec::busy || why == ec::link_lost) && running();
    if (why != ec::corrupt && !is_unreadable)
      return result;
    if (count == downloads_max)
      return fail(ec::corrupt, sentence_of(why));
  }
}

expected<std::string> series::read_once(const std::string& name) const {
  if (auto why = check_wanted())
    return why;
  const auto object = in_->store->get(name);
  if (!object && object.error() == ec::not_found)
    return about(name, fail(ec::corrupt, "is missing"));
  if (!object && object.error() == ec::too_large)
    return about(name, fail(ec::corrupt, "is damaged: it is too large"));
  if (!object)
    return object.error();
  auto result = out_of_envelope(in_->key, name, *object);
  if (!result)
    return about(name, result.error());
  return result;
}

expected<std::string> series::read_piece(
  const std::string& backup, shard_id shard, const std::string& sha256) const {
  const auto name = piece_of(backup, shard, sha256);
  auto result = read(name);
  if (result && sha256_of(*result) != sha256)
    return about(name, fail(ec::corrupt, "has a wrong checksum"));
  return result;
}

expected<backup_list> series::read_list(const std::string& backup) const {
  const auto text = read(list_of(backup));
  if (!text)
    return text.error();
  auto result = parse_backup_list(*text);
  if (!result)
    return about(list_of(backup), result.error());
  return result;
}

expected<shard_index>
series::read_index(const std::string& backup, const stored_shard& x) const {
  const auto text = read_piece(backup, x.shard, x.index_sha256);
  if (!text)
    return text.error();
  auto result = parse_shard_index(*text);
  if (!result)
    return about(piece_of(backup, x.shard, x.index_sha256), result.error());
  return result;
}

expected<object_sizes> series::sizes_in(const std::string& folder) const {
  if (auto why = check_wanted())
    return why;
  auto objects = in_->store->list(folder);
  if (!objects)
    return objects.error();
  auto result = object_sizes{};
  for (auto& x : *objects)
    result.emplace_hint(result.end(), std::move(x.name), x.bytes);
  return result;
}

error series::check_present(
  const object_sizes& needed, const object_sizes& present) const {
  for (const auto& [name, bytes] : needed) {
    const auto found = present.find(name);
    if (found == present.end())
      return about(name, fail(ec::corrupt, "is missing"));
    if (found->second != bytes)
      return about(
        name,
        fail(ec::corrupt, fmt::format("has {} bytes, not {}", found->second, bytes)));
  }
  return {};
}

expected<series_lists> series::lists() const {
  const auto objects = sizes_in(folder_ + "/backups");
  if (!objects)
    return objects.error();
  auto result = series_lists{
    names_with(*objects, list_ending), names_with(*objects, abandoned_ending),
    names_with(*objects, damaged_ending)};
  std::erase_if(result.complete, [&](const backup_name& x) {
    return objects->contains(abandoned_mark_of(x.text));
  });
  return result;
}

expected<std::vector<backup_name>> series::running() const {
  const auto objects = sizes_in(folder_ + "/running");
  if (!objects)
    return objects.error();
  return names_with(*objects, "");
}

error series::check_running(const std::string& backup) const {
  const auto names = running();
  if (!names)
    return names.error();
  if (has_name(*names, backup))
    return {};
  return fail(
    ec::not_found,
    fmt::format("{} has no running backup {}", in_->store->location(), backup));
}

// A commit writes its list, and then looks for its mark. This removes the mark, and then looks for
// the list. So a commit that succeeds is never declared abandoned.
expected<series_lists> series::withdraw(const std::string& backup) const {
  if (auto why = in_->store->remove(running_mark_of(backup)))
    return why;
  auto result = lists();
  if (result && !has_name(result->complete, backup))
    if (const auto mark = write(abandoned_mark_of(backup), {}); !mark)
      return mark.error();
  return result;
}

} // namespace troupe::storage
