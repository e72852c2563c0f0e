#include "router/zookeeper/port/reads.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <array>

namespace troupe::zookeeper {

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
