#include "router/zookeeper/port/watches.hpp"

#include "actors/base/containers.hpp"
#include "router/zookeeper/protocol/path.hpp"
#include "router/zookeeper/tree/znodes.hpp"

#include <algorithm>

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
  std::ranges::sort(result);
  result.erase(std::unique(result.begin(), result.end()), result.end());
  return result;
}

} // namespace troupe::zookeeper
