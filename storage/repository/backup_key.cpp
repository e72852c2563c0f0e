#include "storage/repository/backup_key.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "actors/toml/reader.hpp"
#include "storage/objects/s3_place.hpp"
#include "storage/objects/sha256.hpp"
#include "storage/repository/cipher.hpp"

#include <vector>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

constexpr auto backup_key_mark = std::string_view{"troupe-backup-key-"};

} // namespace

std::string backup_key::id() const {
  return to_hex(keyed_hash(*this, "id").substr(0, 4));
}

backup_key new_backup_key() { return {secret{unpredictable_bytes(backup_key_bytes)}}; }

std::string file_text_of(const backup_key& x) {
  return fmt::format("{}{}-{}\n", backup_key_mark, x.id(), to_hex(x.bytes.reveal()));
}

expected<backup_key> parse_backup_key(std::string_view text) {
  const auto clean = checked_text(text, {.path = "the key"});
  if (!clean)
    return clean.error();
  auto lines = std::vector<std::string>{};
  for (const auto& raw : split(*clean, '\n'))
    if (const auto line = bare_value(raw); !line.empty() && !line.starts_with('#'))
      lines.push_back(lower_case(line));
  if (lines.size() != 1 || !lines.front().starts_with(backup_key_mark))
    return fail(
      ec::invalid_config,
      "it is no backup key, which is one line and differs from the "
      "cluster's key; name the file that 'troupe backup key' has made");
  const auto parts = split(lines.front().substr(backup_key_mark.size()), '-');
  auto bytes = std::string{};
  if (parts.size() == 2 && is_hex_digits(parts[1], 2 * backup_key_bytes))
    bytes = from_hex(parts[1]).value_or("");
  auto result = backup_key{secret{bytes}};
  if (bytes.empty() || result.id() != parts[0])
    return fail(ec::invalid_config, "the backup key is incomplete or mistyped");
  return result;
}

} // namespace troupe::storage
