// Exports databases to an RDB file.
//
// The nodes do only what they do for a backup: they hand out copies of their shards as of one
// cut. This process reads the keys from those. The copies and the growing file are in a scratch
// directory beside the result, so one rename completes the export, and a failure leaves nothing.
#include "actors/base/iso_time.hpp"
#include "actors/os/posix_disk.hpp"
#include "apps/backup/files.hpp"
#include "apps/backup/orders.hpp"
#include "apps/backup/shard_copies.hpp"
#include "apps/base/connection.hpp"
#include "apps/redis/import_run.hpp"
#include "apps/redis/options.hpp"
#include "apps/redis/rdb_writer.hpp"
#include "router/redis/commands/import_commands.hpp"
#include "router/redis/databases/admin.pb.h"
#include "router/redis/databases/database_list.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/catalog/rows.hpp"
#include "storage/store/rocksdb_copy.hpp"

#include <filesystem>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::apps::redis {

namespace {

error check_export_name(const options& x) {
  auto ignored = std::error_code{}; // The first write reports it.
  const auto found = std::filesystem::symlink_status(x.file, ignored);
  if (!std::filesystem::exists(found))
    return {};
  if (!std::filesystem::is_regular_file(found))
    return fail(ec::invalid_argument, x.file + " is no regular file; name a new file");
  if (!x.replace)
    return fail(
      ec::invalid_argument, x.file + " exists; name a new file, or add --replace");
  return {};
}

/// Finds a mistyped set before all shards are fetched.
error check_export_sets(const options& x) {
  auto unknown = std::set<std::string>{};
  for (const auto number : x.databases.named_sources())
    if (const auto set = x.databases.target_of(number)->value().set;
        !set.empty() && set != router::redis::standalone_set)
      unknown.insert(set);
  if (unknown.empty())
    return {};
  auto client = connection{};
  if (auto why = client.connect(x.address(), x.deadline))
    return why;
  const auto reply
    = backup::ask_patiently(client, router::v1::RedisSetsQuery{}, x.deadline);
  if (!reply)
    return reply.error();
  for (const auto& each : reply->sets())
    unknown.erase(each.name());
  if (unknown.empty())
    return {};
  return fail(
    ec::invalid_argument,
    fmt::format(
      "the cluster has no set '{}'; 'redis sets' in the shell lists them",
      *unknown.begin()));
}

class file_export {
public:
  file_export(const options& what, std::string scratch, backup::fetched_cut cut)
      : options_{what}, scratch_{std::move(scratch)}, cut_{std::move(cut)} {}

  error write(data_file& file) {
    auto why = read_list();
    if (!why)
      why = find_used();
    if (!why)
      why = choose();
    if (!why)
      why = warn_of_open_imports();
    auto writer = rdb_writer{file};
    if (!why)
      why = for_each_share(
        [&](const stored_database& x) { return write_share(x, writer); });
    return why ? why : writer.finish();
  }

  void report() const {
    auto total = std::uint64_t{0};
    for (const auto& [id, x] : used_) {
      total += x.key_count;
      if (x.number)
        backup::say(fmt::format(
          "database {} of the file has the {} keys of database {}", *x.number,
          x.key_count, to_string(name_of_id(id))));
    }
    if (!left_out_.empty())
      backup::warn(fmt::format(
        "these have keys too, and are not in the file: {}", fmt::join(left_out_, ", ")));
    backup::say(fmt::format(
      "exported {} keys as of {}", total,
      iso_time(wall_point{std::chrono::milliseconds{cut_.time_ms}})));
  }

private:
  struct used_database {
    std::optional<std::uint32_t> number; ///< In the file. None: it is left out.
    std::uint64_t key_count = 0;
  };
  using share_visitor = std::function<error(const stored_database&)>;

  [[nodiscard]] database_name name_of_id(std::uint32_t id) const {
    return {
      list_.sets().at(id / router::redis::databases_per_set),
      id % router::redis::databases_per_set};
  }

  error read_list() {
    const auto path = backup::shard_path(scratch_, storage::catalog_shard);
    return storage::with_rows_of_copy(path, [this](const storage::row_view& rows) {
      const auto entry = rows.get(
        storage::catalog_slot,
        storage::entry_row(router::redis::database_list::document));
      auto list = router::redis::database_list::parse(entry ? entry->bytes : "");
      if (!list)
        return list.error();
      list_ = std::move(*list);
      return error{};
    });
  }

  /// Visits each database that may have keys in each slot.
  [[nodiscard]] error for_each_share(const share_visitor& each) const {
    auto shares = std::map<shard_id, std::vector<stored_database>>{};
    const auto add = [&](slot in, std::uint32_t id) {
      shares[cut_.sources.at(in.value()).value()].push_back(
        {nullptr, in, id, cut_.time_ms});
    };
    for (auto in = slot{0}; in < slot{storage::slot_count}; in = in.next())
      add(in, 0);
    for (auto id = 1U; id < list_.sets().size() * router::redis::databases_per_set; ++id)
      add(router::redis::slot_of_database(id), id);
    for (auto& shard : shares) {
      const auto visit = [&](const storage::row_view& rows) {
        for (auto& x : shard.second) {
          x.stored = &rows;
          if (auto why = each(x))
            return why;
        }
        return error{};
      };
      if (
        auto why
        = storage::with_rows_of_copy(backup::shard_path(scratch_, shard.first), visit))
        return why;
    }
    return {};
  }

  error find_used() {
    const auto stop = [](std::string_view, const storage::row_ref&) {
      return fail(ec::cancelled, "one key is enough");
    };
    return for_each_share([&](const stored_database& x) {
      if (!used_.contains(x.id) && x.for_each_key(stop))
        used_[x.id] = {};
      return error{};
    });
  }

  /// Unless the flags name a set, they mean the only one that has keys.
  [[nodiscard]] expected<database_map> wanted_databases() const {
    if (
      !options_.set.empty() || !options_.databases.anchor().set.empty() || used_.empty())
      return options_.databases;
    auto flags = std::set<std::string>{};
    for (const auto& x : used_) {
      const auto set = name_of_id(x.first).set;
      flags.insert(set.empty() ? "--set - (the common set)" : "--set " + set);
    }
    if (flags.size() > 1)
      return fail(
        ec::invalid_argument, fmt::format(
                                "several sets of databases have keys; choose one with {}",
                                fmt::join(flags, " or ")));
    return database_map::parse(
      options_.into, options_.pairs, name_of_id(used_.begin()->first).set);
  }

  error choose() {
    const auto map = wanted_databases();
    if (!map)
      return map.error();
    for (auto& [id, x] : used_)
      if (x.number = map->source_of(name_of_id(id)); !x.number)
        left_out_.push_back("database " + to_string(name_of_id(id)));
    if (!used_.empty() && left_out_.size() == used_.size())
      return fail(
        ec::invalid_argument, fmt::format(
                                "the chosen databases have no keys, but these have: {}",
                                fmt::join(left_out_, ", ")));
    return {};
  }

  [[nodiscard]] error warn_of_open_imports() const {
    const auto look = [](std::string_view key, const storage::row& value) {
      if (!key.starts_with(router::redis::import_record_prefix))
        return false;
      if (auto x = ImportRecord{};
          parts::parse(value.bytes, x) && x.stage() == ImportRecord::LOADING)
        for (const auto& each : x.databases())
          backup::warn(fmt::format(
            "an import into database {} has not ended, so keys may be missing there",
            to_string(name_of(each))));
      return true;
    };
    const auto shard = cut_.sources.at(router::redis::import_record_slot.value()).value();
    return storage::with_rows_of_copy(
      backup::shard_path(scratch_, shard), [&](const storage::row_view& rows) {
        rows.scan(
          {router::redis::import_record_slot, storage::space::app},
          router::redis::import_record_prefix, look);
        return error{};
      });
  }

  error write_share(const stored_database& from, rdb_writer& to) {
    const auto found = used_.find(from.id);
    if (found == used_.end() || !found->second.number)
      return {};
    const auto name = name_of_id(from.id);
    const auto is_followed = list_.find(name.set, name.number).value().is_followed;
    return from.for_each_key([&](std::string_view key, storage::row_ref value) {
      if (is_followed && value.expire_at_ms > router::redis::held_expiry)
        value.expire_at_ms -= router::redis::held_expiry;
      ++found->second.key_count;
      return to.add(*found->second.number, from, key, value);
    });
  }

  const options& options_;
  std::string scratch_;
  backup::fetched_cut cut_;
  router::redis::database_list list_;
  std::map<std::uint32_t, used_database> used_; // Those with keys, by id.
  std::vector<std::string> left_out_;
};

error export_through(const options& x, const std::string& scratch) {
  if (auto why = check_export_sets(x))
    return why;
  auto cut = backup::fetch_cut(
    {.node = x.node,
     .directory = scratch,
     .deadline = x.deadline,
     .pause_max = x.pause_max,
     .data_directories = {},
     .repository = {}});
  if (!cut)
    return cut.error();
  backup::say("writing " + x.file);
  auto work = file_export{x, scratch, std::move(*cut)};
  auto file = data_file{};
  auto why = file.create(scratch + "/export");
  if (!why)
    why = work.write(file);
  if (!why) // Hours may have passed.
    why = check_export_name(x);
  if (!why)
    why = file.save_as(x.file);
  if (!why)
    work.report();
  return why;
}

} // namespace

error export_file(const options& x) {
  if (auto why = check_export_name(x))
    return why;
  const auto path = std::filesystem::path{x.file};
  const auto folder = path.has_parent_path() ? path.parent_path().string() : ".";
  auto why = backup::with_scratch_directory(
    [&x](const std::string& scratch) { return export_through(x, scratch); }, folder);
  // The directory may be one that this user can write to, but not read.
  static_cast<void>(actors::posix_disk{folder}.sync_directory(""));
  return why;
}

} // namespace troupe::apps::redis
