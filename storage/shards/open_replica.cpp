#include "storage/shards/open_replica.hpp"

#include "storage/store/directory.hpp"
#include "storage/store/memory_store.hpp"

#include <iterator>
#include <utility>

namespace troupe::storage {

namespace {

constexpr auto read_bytes = std::size_t{1} << 20;

/// Reads what the log has. Of the records, only those that the store has not applied.
error read_log(opened_replica& result) {
  const auto& files = *result.files;
  const auto& records = files.records();
  result.found.hard = files.durable_hard();
  result.found.history = records.history();
  result.found.durable = files.durable();
  const auto applied = result.found.applied.at.seq;
  if (applied < records.base().seq)
    return {}; // The core reports the damage.
  auto& tail = result.found.tail;
  for (auto next = applied.next(); next <= records.end().seq;) {
    auto some = files.read(next, read_bytes);
    if (!some)
      return std::move(some.error());
    next = some->back()->at.seq.next();
    tail.insert(
      tail.end(), std::make_move_iterator(some->begin()),
      std::make_move_iterator(some->end()));
  }
  return {};
}

error open_rows(
  opened_replica& result, const std::string& directory, const store_opener& open_store) {
  auto rows = open_store(directory, result.files->store());
  if (!rows)
    return std::move(rows.error());
  auto applied = (*rows)->load();
  if (!applied)
    return std::move(applied.error());
  result.rows = std::move(*rows);
  result.found.applied = std::move(*applied);
  return {};
}

/// Removes what an earlier start has left beside the store.
error remove_leftovers(
  disk& files, const std::string& directory, const opened_replica& opened) {
  const auto current = current_store(files, directory, opened.files->store());
  if (!current)
    return current.error();
  return remove_other_stores(files, directory, current->value_or(""));
}

expected<opened_replica> result_of(opened_replica&& opened, const error& why) {
  if (!why)
    return std::move(opened);
  if (code_of(why) == ec::corrupt)
    return damaged_replica(why);
  return why;
}

} // namespace

opened_replica damaged_replica(const error& why) {
  auto result = opened_replica{};
  result.found.damage = sentence_of(why);
  result.rows = std::make_shared<memory_store>();
  return result;
}

expected<opened_replica> open_replica(
  disk& files, const node_log_ptr& log, const std::string& shards_folder,
  const identity& who, const store_opener& open_store) {
  auto result = opened_replica{};
  auto opened = replica_files::open(files, log, shards_folder, who);
  if (!opened)
    return result_of({}, opened.error());
  result.files = std::move(*opened);
  const auto directory = replica_directory(shards_folder, who);
  auto why = open_rows(result, directory, open_store);
  if (!why)
    why = remove_leftovers(files, directory, result);
  if (!why)
    why = read_log(result);
  return result_of(std::move(result), why);
}

expected<opened_replica> create_without_rows(
  disk& files, const node_log_ptr& log, const std::string& shards_folder,
  const node_id& node, const identity& who, const std::optional<founding>& with) {
  if (auto why = create_replica(files, log, shards_folder, node, who, with))
    return result_of({}, why);
  auto result = opened_replica{};
  auto opened = replica_files::open(files, log, shards_folder, who);
  if (!opened)
    return result_of({}, opened.error());
  result.files = std::move(*opened);
  const auto why = read_log(result);
  return result_of(std::move(result), why);
}

expected<opened_replica> add_rows(
  opened_replica created, const std::string& directory, const store_opener& open_store) {
  if (created.found.damage)
    return created;
  const auto why = open_rows(created, directory, open_store);
  return result_of(std::move(created), why);
}

} // namespace troupe::storage
