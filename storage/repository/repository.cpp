// Begins, commits, verifies and prunes backups. `pruner` says why the order of the steps matters.
#include "storage/repository/repository.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/sip_hash.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/objects/sha256.hpp"
#include "storage/repository/series.hpp"

#include <algorithm>
#include <map>
#include <set>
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

// -- reads backups back from the store, so that no pruning leaves only damaged ones

class series_verifier {
public:
  series_verifier(const repository& in, const backup_run& run)
      : own_{in, run.cluster_id}, new_{run.name, run.cluster_id} {}

  expected<series_damage> run(const std::vector<stored_shard>& shards) {
    for (const auto& x : shards)
      if (auto why = note(new_.name, check_new(x)))
        return why;
    const auto lists = own_.lists();
    if (!lists)
      return lists.error();
    const auto& listed = lists->complete;
    if (!listed.empty()) { // A name has a random part.
      const auto& sample = listed[sip_hash({}, new_.name) % listed.size()].text;
      if (auto why = note(sample, check_listed(sample)))
        return why;
    }
    if (damaged_.empty() && lists->damaged.empty())
      return series_damage{};
    for (const auto& x : listed)
      if (auto why = note(x.text, check_listed(x.text)))
        return why;
    return update_marks(listed);
  }

private:
  /// Remembers damage, and returns other errors. A backup of a later version cannot be judged.
  error note(const std::string& backup, const error& why) {
    if (why == ec::corrupt)
      damaged_.emplace(backup, why);
    return is_damage(why) ? error{} : why;
  }

  error check_new(const stored_shard& x) {
    const auto index = own_.read_index(new_.name, x);
    if (auto why = index ? verify_shard(own_.in(), new_, x) : index.error())
      return why;
    for (const auto& piece : own_.pieces_of(*index, x.shard))
      pieces_.emplace(piece.first, error{});
    return {};
  }

  error check_listed(const std::string& backup) {
    const auto list = own_.read_list(backup);
    if (!list)
      return list.error();
    for (const auto& x : list->shards) {
      const auto index = own_.read_index(backup, x);
      if (!index)
        return index.error();
      for (const auto& piece : own_.pieces_of(*index, x.shard))
        if (auto why = check_piece(piece.first))
          return why;
    }
    return {};
  }

  error check_piece(const std::string& name) {
    if (!pieces_.contains(name)) {
      const auto content = own_.read(name);
      pieces_[name] = content ? error{} : content.error();
    }
    return pieces_.at(name);
  }

  expected<series_damage> update_marks(const std::vector<backup_name>& checked) {
    const auto lists = own_.lists(); // A backup that was pruned meanwhile is not damaged.
    if (!lists)
      return lists.error();
    auto result = series_damage{.spoils_run = damaged_.contains(new_.name)};
    if (result.spoils_run)
      result.first = damaged_.at(new_.name);
    for (const auto& x : checked) {
      const auto is_damaged
        = damaged_.contains(x.text) && has_name(lists->complete, x.text);
      if (is_damaged != has_name(lists->damaged, x.text))
        if (auto why = set_mark(x.text, is_damaged))
          return why;
      if (is_damaged)
        result.backups.push_back(x.text);
      if (is_damaged && !result.first)
        result.first = damaged_.at(x.text);
    }
    return result;
  }

  [[nodiscard]] error set_mark(const std::string& backup, bool is_damaged) const {
    if (!is_damaged)
      return own_.in().store->remove(own_.damaged_mark_of(backup));
    const auto written = own_.write(own_.damaged_mark_of(backup), {});
    return written ? error{} : written.error();
  }

  series own_;
  backup_list new_;
  std::map<std::string, error> pieces_;  // Those that were read. Backups share most.
  std::map<std::string, error> damaged_; // By backup.
};

// Removes old backups and the objects that nothing needs, without a lock.
//
// A pruning looks at (1) the lists, (2) the objects, (3) the running backups, (4) the lists again.
// It removes only lists of (1) and objects of (2). That harms no other backup:
//
// - One that has ended before (3) is in (4), and its objects count as needed.
// - One in (3) keeps its own folder of objects, and its parent, whose number is one below its own.
// - One that begins after (3) has no object in (2). Its parent is at least as new as the newest
//   lists of (1), which stay, and it uses only old objects that its parent uses.

class pruner {
public:
  pruner(const repository& in, const backup_run& done, backup_name name)
      : own_{in, done.cluster_id}, done_{std::move(name)} {}

  expected<pruning> run(std::size_t keep) {
    const auto first = own_.lists();
    if (!first)
      return first.error();
    if (!has_name(first->complete, done_.text))
      return fail(
        ec::wrong_state, "nothing was pruned, because " + done_.text + " is not listed");
    auto objects = own_.sizes_in(own_.pieces_folder());
    if (!objects)
      return objects.error();
    unneeded_ = std::move(*objects);
    if (auto why = find_running(*first))
      return why;
    const auto second = own_.lists();
    if (!second)
      return second.error();
    if (auto why = choose_old(*first, keep))
      return why;
    auto damage = error{};
    for (const auto& x : second->complete) {
      auto why = has_name(old_, x.text) ? error{} : spare_objects_of(x.text);
      if (why && !is_damage(why))
        return why;
      if (why)
        damage = std::move(why);
    }
    result_.kept_count
      = second->complete.size() - std::min(old_.size(), second->complete.size());
    if (auto why = remove_lists(*second))
      return why;
    if (damage)
      return fail(
        ec::corrupt,
        sentence_of(damage) + "; no objects are pruned while that backup is kept");
    if (auto why = remove_objects())
      return why;
    return result_;
  }

private:
  [[nodiscard]] bool is_long_ago(const backup_name& x) const {
    return x.begun_at + running_time_max < done_.begun_at;
  }

  error find_running(const series_lists& first) {
    auto marked = own_.running();
    if (!marked)
      return marked.error();
    marked_ = std::move(*marked);
    for (const auto& x : marked_) {
      if (has_name(first.complete, x.text))
        continue;
      if (is_long_ago(x)) {
        if (const auto lists = own_.withdraw(x.text); !lists)
          return lists.error();
        continue;
      }
      parent_numbers_.insert(x.number - 1);
      const auto folder = own_.pieces_folder(x.text) + "/";
      std::erase_if(
        unneeded_, [&](const auto& y) { return y.first.starts_with(folder); });
    }
    return {};
  }

  /// A backup that is partial or damaged does not count among those to keep.
  error choose_old(const series_lists& first, std::size_t keep) {
    auto kept_count = std::size_t{0};
    for (auto i = first.complete.rbegin(); i != first.complete.rend(); ++i) {
      if (kept_count < keep) {
        const auto list = own_.read_list(i->text);
        if (!list && !is_damage(list.error()))
          return list.error();
        kept_count
          += list && !list->partial && !has_name(first.damaged, i->text) ? 1U : 0U;
      } else if (
        i->number != first.newest_number() && i->text != done_.text
        && !parent_numbers_.contains(i->number)) {
        old_.insert(old_.begin(), *i);
      }
    }
    return {};
  }

  error spare_objects_of(const std::string& backup) {
    const auto list = own_.read_list(backup);
    if (!list)
      return list.error();
    for (const auto& x : list->shards) {
      const auto index = own_.read_index(backup, x);
      if (!index)
        return index.error();
      unneeded_.erase(own_.piece_of(backup, x.shard, x.index_sha256));
      for (const auto& piece : own_.pieces_of(*index, x.shard))
        unneeded_.erase(piece.first);
    }
    return {};
  }

  [[nodiscard]] error remove(const std::string& name) const {
    auto why = own_.check_wanted();
    return why ? why : own_.in().store->remove(name);
  }

  error remove_lists(const series_lists& present) {
    for (const auto& x : old_) {
      if (
        auto why
        = has_name(marked_, x.text) ? remove(own_.running_mark_of(x.text)) : error{})
        return why;
      if (auto why = remove(own_.list_of(x.text)))
        return why;
      result_.removed_backups.push_back(x.text);
    }
    for (const auto& x : present.damaged)
      if (has_name(old_, x.text) || !has_name(present.complete, x.text))
        if (auto why = remove(own_.damaged_mark_of(x.text)))
          return why;
    for (const auto& x : present.abandoned)
      // A backup that was withdrawn just now may still run, so its mark stays until the next time.
      if (is_long_ago(x) && !has_name(marked_, x.text))
        for (const auto& name : {own_.list_of(x.text), own_.abandoned_mark_of(x.text)})
          if (auto why = remove(name))
            return why;
    return {};
  }

  error remove_objects() {
    for (const auto& [name, bytes] : unneeded_) {
      if (auto why = remove(name))
        return why;
      result_.freed_bytes += bytes;
    }
    return {};
  }

  series own_;
  backup_name done_;
  object_sizes unneeded_;
  std::vector<backup_name> marked_;
  std::set<std::uint64_t> parent_numbers_;
  std::vector<backup_name> old_;
  pruning result_;
};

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

expected<series_damage> verify_series(
  const repository& in, const backup_run& run, const std::vector<stored_shard>& shards) {
  return series_verifier{in, run}.run(shards);
}

expected<pruning>
prune_backups(const repository& in, const backup_run& done, std::size_t keep) {
  TROUPE_ASSERT(keep >= 1);
  const auto name = parse_backup_name(done.name);
  if (!name)
    return fail(ec::invalid_argument, "that is no name of a backup");
  return pruner{in, done, *name}.run(keep);
}

} // namespace troupe::storage
