#include "router/zookeeper/port/reads.hpp"

#include "actors/base/containers.hpp"
#include "router/zookeeper/protocol/path.hpp"

#include <algorithm>
#include <array>

namespace troupe::zookeeper {

bool watch_table::add(std::int64_t connection, const std::string& path, watch_kind kind) {
  if (find(connection, path) == 0) {
    auto& who = watchers_[connection];
    const auto bytes = entry_bytes + path.size();
    if (bytes_ + bytes > bytes_max_ || who.bytes + bytes > bytes_max_ / 4)
      return false;
    who.paths.insert(by_path_.try_emplace(path).first->first);
    who.bytes += bytes;
    bytes_ += bytes;
    ++count_;
  }
  by_path_[path][connection] |= mask_of(kind);
  return true;
}

watch_mask watch_table::find(std::int64_t connection, std::string_view path) const {
  const auto* all = find_or_null(by_path_, path);
  if (all == nullptr)
    return 0;
  const auto* found = find_or_null(*all, connection);
  return found == nullptr ? 0 : *found;
}

void watch_table::remove(
  std::int64_t connection, std::string_view path, watch_mask kinds) {
  const auto all = by_path_.find(path);
  if (all == by_path_.end())
    return;
  const auto found = all->second.find(connection);
  if (found == all->second.end() || (found->second &= ~kinds) != 0)
    return;
  auto& who = watchers_.at(connection);
  who.paths.erase(path);
  who.bytes -= entry_bytes + path.size();
  bytes_ -= entry_bytes + path.size();
  --count_;
  all->second.erase(found);
  if (all->second.empty())
    by_path_.erase(all);
}

void watch_table::forget(std::int64_t connection) {
  for (const auto& paths = watchers_[connection].paths; !paths.empty();)
    remove(connection, *paths.begin(), ~watch_mask{0});
  watchers_.erase(connection);
}

std::vector<std::int64_t> watch_table::fire(event_kind kind, std::string_view path) {
  auto result = std::vector<std::int64_t>{};
  const auto collect = [&](std::string_view at, watch_mask kinds) {
    if (const auto* all = find_or_null(by_path_, at))
      for (const auto& [connection, mask] : *all)
        if ((mask & kinds) != 0)
          result.push_back(connection);
  };
  const auto is_of_children = kind == event_kind::children_changed;
  auto once = is_of_children ? 0 : mask_of(watch_kind::data);
  if (is_of_children || kind == event_kind::deleted)
    once |= mask_of(watch_kind::children);
  collect(path, once | mask_of(watch_kind::persistent));
  for (const auto connection : result)
    remove(connection, path, once);
  if (is_of_children)
    return result;
  for (auto at = path; at != "/"; at = parent_of(at))
    collect(at, mask_of(watch_kind::recursive));
  collect("/", mask_of(watch_kind::recursive));
  if (!std::ranges::is_sorted(result))
    std::ranges::sort(result);
  result.erase(std::unique(result.begin(), result.end()), result.end());
  return result;
}

read_result
tree_reader::read(const znode_tree& tree, std::int64_t connection, const operation& x) {
  if (
    x.code == opcode::add_watch || x.code == opcode::check_watches
    || x.code == opcode::remove_watches)
    return change_watches(connection, x);
  const auto* node = tree.find(x.path);
  const auto lists = x.code == opcode::get_children || x.code == opcode::get_children2;
  if (
    x.watches && (node != nullptr || x.code == opcode::exists)
    && !watches_.add(connection, x.path, lists ? watch_kind::children : watch_kind::data))
    return {status::quota_exceeded};
  if (node == nullptr)
    return {status::no_node};
  auto out = jute_writer{};
  if (x.code == opcode::get_data)
    out.data(node->data);
  if (x.code != opcode::get_children)
    write_stat(*node, out);
  return {status::ok, out.take(), lists ? list(x.path, *node) : nullptr};
}

read_result tree_reader::change_watches(std::int64_t connection, const operation& x) {
  if (x.code == opcode::add_watch) {
    if (x.mode != 0 && x.mode != 1)
      return {status::bad_arguments};
    if (!watches_.add(
          connection, x.path,
          x.mode == 0 ? watch_kind::persistent : watch_kind::recursive))
      return {status::quota_exceeded};
    return {status::ok, jute_writer{}.code(status::ok).take()};
  }
  // By ZooKeeper's WatcherType, which begins at 1.
  constexpr auto masks = std::array{
    mask_of(watch_kind::children), mask_of(watch_kind::data), ~watch_mask{0},
    mask_of(watch_kind::persistent), mask_of(watch_kind::recursive)};
  if (x.mode < 1 || x.mode > std::ssize(masks))
    return {status::bad_arguments};
  const auto kinds = masks.at(static_cast<std::size_t>(x.mode) - 1);
  if ((watches_.find(connection, x.path) & kinds) == 0)
    return {status::no_watcher};
  if (x.code == opcode::remove_watches)
    watches_.remove(connection, x.path, kinds);
  return {};
}

shared_bytes tree_reader::list(const std::string& path, const znode& x) {
  if (const auto* found = find_or_null(lists_, path))
    return *found;
  auto out = jute_writer{};
  out.count(x.children.size());
  for (const auto name : x.children)
    out.text(name);
  auto result = std::make_shared<const std::string>(out.take());
  if (!x.children.empty()) // So no entry outlives its znode.
    lists_.emplace(path, result);
  return result;
}

std::optional<event_kind> missed_event(
  const znode_tree& tree, watch_kind kind, std::string_view path,
  std::int64_t seen_zxid) {
  if (kind == watch_kind::persistent || kind == watch_kind::recursive)
    return std::nullopt;
  const auto* node = tree.find(path);
  if (kind == watch_kind::absent)
    return node != nullptr ? std::optional{event_kind::created} : std::nullopt;
  if (node == nullptr)
    return event_kind::deleted;
  const auto is_of_data = kind == watch_kind::data;
  if (std::max(is_of_data ? node->mzxid : node->pzxid, tree.restored_zxid) <= seen_zxid)
    return std::nullopt;
  return is_of_data ? event_kind::data_changed : event_kind::children_changed;
}

} // namespace troupe::zookeeper
