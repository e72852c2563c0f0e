// Begins, commits, abandons and finds backups. pruning.cpp says why the order of the steps matters.
#include "storage/repository/repository.hpp"

#include "storage/catalog/placement.hpp"
#include "storage/objects/sha256.hpp"
#include "storage/repository/series.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

bool is_cluster_id(std::string_view text) {
  return !text.empty()
         && text.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz-")
              == std::string_view::npos;
}

/// @pre The shards are ascending.
error check_shards_of(const backup_list& x) {
  const auto& shards = x.shards;
  if (std::ranges::adjacent_find(shards, {}, &stored_shard::shard) != shards.end())
    return fail(ec::invalid_argument, "the backup has a shard twice");
  if (shards.empty() || (!x.partial && shards.front().shard != catalog_shard))
    return fail(ec::wrong_state, "the backup lacks the catalog");
  if (const auto missing = x.missing_slots(); !x.partial && !missing.empty())
    return fail(
      ec::wrong_state,
      "no shard of the backup has the slots " + to_string(missing.front()));
  return {};
}

error check_objects_of(const series& own, const backup_list& list) {
  const auto present = own.sizes_in(own.pieces_folder());
  if (!present)
    return present.error();
  for (const auto& x : list.shards) {
    const auto index = own.read_index(list.name, x);
    if (
      auto why = index ? own.check_present(own.pieces_of(*index, x.shard), *present)
                       : index.error())
      return why;
  }
  return {};
}

std::string parent_in(const series_lists& x, bool is_full) {
  return is_full || x.complete.empty() || has_name(x.damaged, x.complete.back().text)
           ? ""
           : x.complete.back().text;
}

error add_backups_of(
  const repository& in, const std::string& cluster_id, const std::string& key_id,
  std::vector<found_backup>& out) {
  const auto each = series{in, cluster_id, key_id};
  const auto names = each.lists();
  if (!names)
    return names.error();
  for (const auto& name : names->complete) {
    auto found = found_backup{name.text, cluster_id, key_id};
    found.is_damaged = has_name(names->damaged, name.text);
    if (key_id != in.key.id())
      found.failure = fail(
        ec::unauthorized,
        fmt::format(
          "the backup {} was encrypted with the key {}, but this key is {}", name.text,
          key_id, in.key.id()));
    else if (auto list = each.read_list(name.text))
      found.list = std::move(*list);
    else if (is_damage(list.error()))
      found.failure = list.error();
    else
      return list.error();
    out.push_back(std::move(found));
  }
  return {};
}

} // namespace

expected<repository> open_repository(
  const object_store_settings& where, const std::string& key_file,
  actors::cancellation is_cancelled) {
  if (auto why = check_form(where))
    return why;
  auto key = read_backup_key(key_file);
  if (!key)
    return key.error();
  auto store = open_object_store(where, is_cancelled);
  if (!store)
    return store.error();
  return repository{std::move(*store), std::move(*key), std::move(is_cancelled)};
}

expected<backup_run> begin_backup(
  const repository& in, const std::string& cluster_id, wall_point now,
  std::uint32_t unique, bool is_full) {
  constexpr auto attempts_max = 5;
  if (!is_cluster_id(cluster_id))
    return fail(ec::invalid_argument, "a backup needs the id of its cluster");
  const auto own = series{in, cluster_id};
  auto before = own.lists();
  for (auto attempt = 0; before && attempt < attempts_max; ++attempt) {
    const auto number = before->newest_number();
    const auto name = make_backup_name(number + 1, now, unique).text;
    if (!parse_backup_name(name))
      return fail(ec::wrong_state, "the clock of this machine is wrong: " + name);
    if (const auto mark = own.write(own.running_mark_of(name), {}); !mark)
      return mark.error();
    // The mark protects the parent only if that was still the newest when the mark was there.
    before = own.lists();
    if (before && before->newest_number() == number)
      return backup_run{cluster_id, name, parent_in(*before, is_full)};
    if (auto why = in.store->remove(own.running_mark_of(name)))
      return why;
  }
  return before ? fail(ec::busy, "other backups keep ending; try again") : before.error();
}

expected<backup_run> resume_backup(
  const repository& in, const backup_run& failed, wall_point now, std::uint32_t unique,
  bool is_full) {
  const auto own = series{in, failed.cluster_id};
  const auto lists = own.lists();
  if (!lists)
    return lists.error();
  // Its mark protects only the parent whose number is one below its own.
  if (const auto name = parse_backup_name(failed.name);
      name && name->number == lists->newest_number() + 1
      && now < name->begun_at + running_time_max) {
    const auto why = own.check_running(failed.name);
    if (!why)
      return backup_run{failed.cluster_id, failed.name, parent_in(*lists, is_full)};
    if (why != ec::not_found)
      return why;
  }
  static_cast<void>(abandon_backup(in, failed)); // If that fails, its mark expires later.
  return begin_backup(in, failed.cluster_id, now, unique, is_full);
}

error commit_backup(const repository& in, const backup_run& run, backup_list list) {
  const auto own = series{in, run.cluster_id};
  list.name = run.name;
  list.cluster_id = run.cluster_id;
  std::ranges::sort(list.shards, {}, &stored_shard::shard);
  if (auto why = check_shards_of(list))
    return why;
  if (auto why = own.check_running(run.name)) {
    const auto lists = own.lists(); // An earlier call may have succeeded.
    return lists && has_name(lists->complete, run.name) ? error{} : why;
  }
  if (auto why = check_objects_of(own, list))
    return why;
  if (const auto written = own.write(own.list_of(run.name), to_text(list)); !written)
    return written.error();
  if (auto why = own.check_running(run.name)) {
    // Who has removed the mark may have failed before it could declare the backup abandoned.
    if (why == ec::not_found && check_objects_of(own, list) == ec::corrupt)
      static_cast<void>(own.write(own.abandoned_mark_of(run.name), {}));
    return why;
  }
  // The backup exists. A mark that stays is removed together with it.
  static_cast<void>(in.store->remove(own.running_mark_of(run.name)));
  return {};
}

error abandon_backup(const repository& in, const backup_run& run) {
  const auto own = series{in, run.cluster_id};
  const auto name = parse_backup_name(run.name);
  if (!name)
    return fail(ec::invalid_argument, "that is no name of a backup");
  if (auto why = own.check_running(run.name))
    return why == ec::not_found ? error{} : why;
  const auto lists = own.withdraw(run.name);
  if (!lists)
    return lists.error();
  // If it was committed after all, later backups may need its objects. A pruning finds that out.
  if (has_name(lists->complete, run.name) || lists->newest_number() > name->number)
    return {};
  const auto objects = own.sizes_in(own.pieces_folder(run.name));
  if (!objects)
    return objects.error();
  for (const auto& x : *objects) {
    if (auto why = own.check_wanted())
      return why;
    if (auto why = in.store->remove(x.first))
      return why;
  }
  return {};
}

expected<std::vector<found_backup>>
find_backups(const repository& in, const std::string& cluster_id) {
  auto result = std::vector<found_backup>{};
  const auto folders = in.store->top_folders();
  if (!folders)
    return folders.error();
  for (const auto& folder : *folders) {
    const auto dash = folder.rfind('-');
    if (dash == std::string::npos)
      continue;
    const auto cluster = folder.substr(0, dash);
    const auto key_id = folder.substr(dash + 1);
    if (
      is_cluster_id(cluster) && is_hex_digits(key_id, 8)
      && (cluster_id.empty() || cluster == cluster_id))
      if (auto why = add_backups_of(in, cluster, key_id, result))
        return why;
  }
  return result;
}

} // namespace troupe::storage
