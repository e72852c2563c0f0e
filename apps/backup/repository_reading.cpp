// Lists, verifies and downloads the backups of a repository.
#include "actors/base/iso_time.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/readable.hpp"
#include "apps/backup/files.hpp"
#include "apps/backup/repositories.hpp"
#include "apps/backup/target_checks.hpp"
#include "apps/shell/text_table.hpp"

#include <iostream>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace troupe::apps::backup {

namespace {

using found_backups = std::vector<storage::found_backup>;

/// Without files.
manifest manifest_of(const storage::backup_list& x) {
  auto result = manifest{
    .time = iso_time(wall_point{std::chrono::milliseconds{x.time_ms}}),
    .cluster_name = x.cluster_name,
    .cluster_id = x.cluster_id,
    .version = x.version,
    .one_cut = x.one_cut,
    .partial = x.partial,
    .missing_slots = x.missing_slots(),
    .cluster_key = x.cluster_key};
  for (const auto& shard : x.shards)
    result.shards.push_back({shard.shard, shard.at});
  return result;
}

void say_intact(const storage::backup_list& x) {
  const auto listed = manifest_of(x);
  say(parts::printable(fmt::format(
    "the backup {} is intact: {} shards with {}, of the cluster '{}' at {}", x.name,
    x.shards.size(), parts::readable_bytes(static_cast<double>(x.bytes())),
    x.cluster_name, listed.time)));
  warn_of_limits(listed);
}

std::string list_as_json(const found_backups& found) {
  auto result = nlohmann::ordered_json::array();
  for (const auto& x : found) {
    auto each = nlohmann::ordered_json{
      {"name", x.name},
      {"cluster_id", x.cluster_id},
      {"key_id", x.key_id},
      {"damaged", x.is_damaged}};
    if (x.list) {
      each["cluster"] = x.list->cluster_name;
      each["cluster_key"] = x.list->cluster_key;
      each["time"] = manifest_of(*x.list).time;
      each["version"] = x.list->version;
      each["one_cut"] = x.list->one_cut;
      each["partial"] = x.list->partial;
      each["shards"] = x.list->shards.size();
      each["bytes"] = x.list->bytes();
      each["uploaded_bytes"] = x.list->uploaded_bytes();
    } else {
      each["trouble"] = sentence_of(x.failure);
    }
    result.push_back(std::move(each));
  }
  return result.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace)
         + '\n';
}

std::string note_on(const storage::found_backup& x) {
  if (!x.list)
    return x.failure == ec::unauthorized ? "has the key " + x.key_id : "unreadable";
  if (x.is_damaged)
    return "damaged";
  if (x.list->partial)
    return "partial";
  return x.list->one_cut ? "" : "not one cut";
}

std::string list_as_table(const found_backups& found) {
  auto table = parts::text_table{};
  table.columns = {{"NAME"},       {"TIME"},           {"CLUSTER"}, {"CLUSTER ID"},
                   {"SIZE", true}, {"UPLOADED", true}, {"NOTE"}};
  table.when_empty = "there are no backups";
  for (const auto& x : found) {
    auto& row = table.rows.emplace_back(table.columns.size());
    row[0].text = x.name;
    row[3].text = x.cluster_id;
    row[6].text = note_on(x);
    if (!x.list)
      continue;
    row[1].text = manifest_of(*x.list).time;
    row[2].text = x.list->cluster_name;
    row[4].text = parts::readable_bytes(static_cast<double>(x.list->bytes()));
    row[5].text = parts::readable_bytes(static_cast<double>(x.list->uploaded_bytes()));
  }
  return shell::render_table(table, false);
}

expected<found_backups> chosen_in(const storage::repository& in, const order& x) {
  auto found = storage::find_backups(in);
  if (!found)
    return found;
  return choose_backups(std::move(*found), x.repository, in.store->location());
}

error verify_one(const storage::repository& in, const storage::found_backup& x) {
  if (!x.list)
    return x.failure;
  auto shown = progress{"verifying", x.list->bytes()};
  for (const auto& shard : x.list->shards)
    if (auto why = storage::verify_shard(in, *x.list, shard, [&](auto bytes) {
          shown.add(bytes);
        }))
      return why;
  say_intact(*x.list);
  return {};
}

} // namespace

error list_repository(const order& x) {
  const auto in = repository_of(x);
  if (!in)
    return in.error();
  const auto found = storage::find_backups(*in);
  if (!found)
    return found.error();
  std::cout << (x.repository.json ? list_as_json(*found) : list_as_table(*found));
  return {};
}

error verify_repository(const order& x) {
  const auto in = repository_of(x);
  if (!in)
    return in.error();
  const auto chosen = chosen_in(*in, x);
  if (!chosen)
    return chosen.error();
  auto damaged = std::vector<std::string>{};
  for (const auto& each : *chosen) {
    auto why = verify_one(*in, each);
    if (!why)
      continue;
    if (chosen->size() == 1 || why != ec::corrupt)
      return why;
    warn(fmt::format("the backup {}: {}", each.name, sentence_of(why)));
    damaged.push_back(each.name);
  }
  return damaged.empty()
           ? error{}
           : fail(
             ec::corrupt, fmt::format("damaged backups: {}", fmt::join(damaged, ", ")));
}

expected<verified_backup> download_backup(const order& x, const std::string& directory) {
  const auto from = repository_of(x);
  if (!from)
    return from.error();
  const auto chosen = chosen_in(*from, x);
  if (!chosen)
    return chosen.error();
  const auto& list = chosen->front().list;
  if (!list)
    return chosen->front().failure;
  say(fmt::format("downloading the backup {} to {}", list->name, directory));
  auto shown = progress{"downloading", list->bytes()};
  auto listed = manifest_of(*list);
  for (const auto& shard : list->shards) {
    if (
      auto why = storage::download_copy(
        *from, *list, shard, shard_path(directory, shard.shard),
        [&](auto bytes) { shown.add(bytes); }))
      return why;
    if (shard.shard == list->shards.front().shard) // The catalog, if the backup has one.
      if (auto why = check_cluster_key(x, listed, directory))
        return why;
  }
  const auto contents = check_shards(directory, listed.shards);
  if (!contents)
    return contents.error();
  say_intact(*list);
  const auto location = from->store->location();
  return verified_backup{
    std::move(listed), sha256_of(to_text(*list)), sources_of(contents->ownerships),
    directory,
    fmt::format(
      "{} ({}{})", storage::is_url(location) ? location : full_path(location), list->name,
      list->partial ? ", partial" : "")};
}

} // namespace troupe::apps::backup
