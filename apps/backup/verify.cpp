#include "apps/backup/verify.hpp"

#include "actors/os/read_text.hpp"
#include "actors/parts/readable.hpp"
#include "apps/backup/files.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/shards/restore_gate.hpp"
#include "storage/store/rocksdb_copy.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps::backup {

namespace {

error damaged(const std::string& path, const std::string& how) {
  return fail(ec::corrupt, parts::printable(fmt::format("{} {}", path, how)));
}

error check_files(const std::string& path, const listed_shard& x, progress& shown) {
  const auto found = files_in(path);
  if (!found)
    return found.error();
  // RocksDB would read a file that is named like one of its own.
  for (const auto& file : *found)
    if (std::ranges::find(x.files, file.name, &listed_file::name) == x.files.end())
      return damaged(
        fmt::format("{}/{}", path, file.name), "does not belong to the backup");
  for (const auto& file : x.files) {
    const auto name = fmt::format("{}/{}", path, file.name);
    const auto there = std::ranges::find(*found, file.name, &listed_file::name);
    if (there == found->end())
      return damaged(name, "is missing");
    if (there->bytes != file.bytes)
      return damaged(name, fmt::format("has {} bytes, not {}", there->bytes, file.bytes));
    const auto checksum = sha256_of_file(name, shown);
    if (!checksum)
      return checksum.error();
    if (*checksum != file.sha256)
      return damaged(name, "has a wrong checksum");
  }
  return {};
}

error check_shard_list(const std::string& directory, const manifest& x) {
  const auto names = names_in(directory);
  if (!names)
    return names.error();
  auto unlisted = std::vector<std::string>{};
  for (const auto& name : *names)
    if (name.starts_with("shard-"))
      unlisted.push_back(fmt::format("{}/{}", directory, name));
  for (const auto& shard : x.shards)
    if (const auto path = shard_path(directory, shard.shard);
        std::erase(unlisted, path) == 0)
      return damaged(path, "is missing");
  if (!unlisted.empty())
    return damaged(unlisted.front(), "is not listed in " + manifest_path(directory));
  if (!x.partial && !x.has(storage::catalog_shard))
    return damaged(manifest_path(directory), "does not list the catalog, shard 0");
  return {};
}

error check_shard(const std::string& path, const listed_shard& x, shard_contents& out) {
  const auto at = storage::check_copy(path);
  if (!at)
    return at.error();
  if (*at != x.at)
    return damaged(
      path,
      fmt::format(
        "is as of record {}, but backup.json says {}: its MANIFEST is damaged, or it "
        "is of another backup",
        to_string(*at), to_string(x.at)));
  if (x.shard == storage::catalog_shard)
    return {}; // Its slot is not the one of that number for clients' keys.
  auto slots = storage::slots_of_copy(path);
  if (!slots)
    return slots.error();
  const auto look = [&](const storage::row_view& rows) {
    out.is_half_restored |= storage::restore_in(rows, *slots).has_value();
    return error{};
  };
  if (auto why = storage::with_rows_of_copy(path, look))
    return why;
  out.ownerships.emplace(x.shard, std::move(*slots));
  return {};
}

} // namespace

slot_sources sources_of(const std::map<shard_id, storage::slot_ownership>& ownerships) {
  auto result = slot_sources(storage::slot_count);
  auto bases = std::vector<std::uint64_t>(storage::slot_count);
  for (const auto& [shard, ownership] : ownerships)
    for (const auto& range : ownership.owned)
      for (auto i = std::size_t{range.first.value()}; i <= range.last.value(); ++i)
        if (!result.at(i) || range.version_base > bases[i]) {
          result[i] = shard;
          bases[i] = range.version_base;
        }
  return result;
}

std::vector<storage::slot_range> slots_without(const slot_sources& x) {
  auto result = std::vector<storage::slot_range>{};
  for (auto each = slot{0}; each < slot{storage::slot_count}; each = each.next()) {
    if (x[each.value()])
      continue;
    if (!result.empty() && result.back().last.next() == each)
      result.back().last = each;
    else
      result.push_back({each, each});
  }
  return result;
}

expected<shard_contents>
check_shards(const std::string& directory, const std::vector<listed_shard>& listed) {
  auto result = shard_contents{};
  auto shown = progress{"checking the databases", listed.size()};
  for (const auto& x : listed) {
    if (auto why = check_shard(shard_path(directory, x.shard), x, result))
      return why;
    shown.add(1);
  }
  return result;
}

expected<verified_backup> verify(const std::string& directory) {
  if (auto failure = std::error_code{};
      std::filesystem::is_regular_file(directory, failure))
    return fail(
      ec::invalid_argument,
      fmt::format(
        "{} is a file; name the directory of the backup, which has backup.json{}",
        directory,
        directory.ends_with(".rdb") ? ". A dump of Redis needs 'troupe redis import'"
                                    : ""));
  const auto path = manifest_path(directory);
  const auto text = actors::read_text("the manifest of the backup", path);
  if (!text)
    return text.error();
  auto listed = parse_manifest(*text);
  if (!listed)
    return fail(
      code_of(listed.error()), fmt::format("{}: {}", path, sentence_of(listed.error())));
  if (auto why = check_shard_list(directory, *listed))
    return why;
  auto shown = progress{"comparing checksums", listed->bytes()};
  if (listed->format > 1)
    for (const auto& x : listed->shards)
      if (auto why = check_files(shard_path(directory, x.shard), x, shown))
        return why;
  const auto contents = check_shards(directory, listed->shards);
  if (!contents)
    return contents.error();
  auto sources = sources_of(contents->ownerships);
  if (const auto missing = slots_without(sources); missing != listed->missing_slots)
    return damaged(
      path, fmt::format(
              "does not match its shards, which lack {}",
              missing.empty() ? "no slots" : "the slots " + slots_text(missing)));
  auto origin = full_path(directory) + (listed->partial ? " (partial)" : "");
  return verified_backup{
    std::move(*listed), sha256_of(*text), std::move(sources), directory,
    std::move(origin)};
}

void warn_of_limits(const manifest& x) {
  if (x.format == 1)
    warn("format 1 lists no checksums; those within the databases were compared");
  if (!x.one_cut)
    warn(
      "the shards of this backup are not of one moment: a message that was on its way may "
      "be lost or executed twice");
  if (!x.has(storage::catalog_shard))
    warn("this backup lacks the catalog: rules, permissions and other settings are lost");
  if (!x.missing_slots.empty())
    warn("this backup lacks all keys of the slots " + slots_text(x.missing_slots));
}

} // namespace troupe::apps::backup
