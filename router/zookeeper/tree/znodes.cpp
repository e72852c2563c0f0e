#include "router/zookeeper/tree/znodes.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/zookeeper/protocol/path.hpp"

#include <algorithm>

namespace troupe::zookeeper {

namespace {

/// The number at the end of a sequential name, or 0.
std::int32_t sequence_in(std::string_view path) {
  constexpr auto digit_count = std::size_t{10};
  if (path.size() <= digit_count)
    return 0;
  return parse_number<std::int32_t>(path.substr(path.size() - digit_count)).value_or(0);
}

} // namespace

void write_stat(const znode& x, jute_writer& out) {
  // Creations and deletions of children both count.
  const auto child_version = 2 * static_cast<std::size_t>(x.sequence) - x.children.size();
  out.int64(x.czxid).int64(x.mzxid).int64(x.created_ms).int64(x.modified_ms);
  out.int32(x.version).count(child_version).int32(0).int64(x.owner);
  out.count(size_of(x.data)).count(x.children.size()).int64(x.pzxid);
}

znode_tree::znode_tree() {
  link(*znodes_.try_emplace("/").first);
  find_or_add("/zookeeper/config");
  find_or_add("/zookeeper/quota");
}

void znode_tree::load_stat(std::string_view path, znode x) {
  auto& [key, node] = find_or_add(path);
  disown(key, node);
  x.data = std::move(node.data);
  x.children = std::move(node.children);
  node = std::move(x);
  if (!node.children.empty() || is_reserved(path))
    node.owner = 0;
  if (node.owner != 0)
    ephemerals_[node.owner].insert(key);
  // A restored parent must not repeat the numbers of its younger children: locks need that.
  if (auto& above = parent(path); node.czxid > above.pzxid)
    above.sequence = std::max(above.sequence, successor(sequence_in(path)));
  zxid = std::max({zxid, node.mzxid, node.pzxid});
}

void znode_tree::load_data(std::string_view path, nullable_bytes x) {
  auto& data = find_or_add(path).second.data;
  bytes_ = bytes_ - size_of(data) + size_of(x);
  data = std::move(x);
}

void znode_tree::load_session(std::int64_t id, session x) {
  sessions_[id] = std::move(x);
  zxid = std::max(zxid, id);
}

bool znode_tree::apply(const change& x, std::int64_t wall_ms) {
  switch (x.kind) {
    case change_kind::create:
    case change_kind::create_container:
      return create(x, wall_ms);
    case change_kind::remove:
      return remove(x.path);
    case change_kind::set_data: {
      auto* found = find_or_null(znodes_, x.path);
      if (found == nullptr)
        return false;
      auto& node = *found;
      bytes_ = bytes_ - size_of(node.data) + size_of(x.data);
      node.data.reset(); // An assignment would keep the capacity.
      node.data = x.data;
      node.version = successor(node.version);
      node.mzxid = zxid;
      node.modified_ms = wall_ms;
      return true;
    }
    case change_kind::open_session:
      return sessions_
        .emplace(x.session, session{x.timeout_ms, x.data.value_or(""), x.path})
        .second;
    case change_kind::close_session:
      return sessions_.erase(x.session) > 0;
  }
  return false;
}

const znode* znode_tree::find(std::string_view path) const {
  return find_or_null(znodes_, path);
}

void znode_tree::match(
  std::string_view pattern,
  const std::function<bool(const std::string&, const znode&)>& visit) const {
  auto level = std::vector{znodes_.begin()};
  while (pattern.size() > 1) {
    const auto segment = pattern.substr(1, pattern.find('/', 1) - 1);
    pattern.remove_prefix(1 + segment.size());
    const auto only = std::set{segment};
    for (const auto above : std::exchange(level, {}))
      for (const auto name : segment == "*" ? above->second.children : only)
        if (above->second.children.contains(name))
          level.push_back(znodes_.find(child_of(above->first, name)));
  }
  for (const auto x : level)
    if (!visit(x->first, x->second))
      return;
}

znode_tree::znode_map::value_type& znode_tree::find_or_add(std::string_view path) {
  auto at = znodes_.find(path);
  for (auto above = parent_of(path); at == znodes_.end(); above = parent_of(above))
    at = znodes_.find(above);
  while (at->first.size() < path.size()) {
    disown(at->first, at->second);
    at = znodes_.emplace(path.substr(0, path.find('/', at->first.size() + 1)), znode{})
           .first;
    link(*at);
  }
  return *at;
}

void znode_tree::disown(std::string_view path, znode& x) {
  const auto owned = ephemerals_.find(std::exchange(x.owner, 0));
  if (owned == ephemerals_.end())
    return;
  owned->second.erase(path);
  if (owned->second.empty())
    ephemerals_.erase(owned);
}

void znode_tree::link(const znode_map::value_type& x) {
  const auto& [path, node] = x;
  bytes_ += entry_bytes + path.size() + size_of(node.data);
  if (path != "/")
    parent(path).children.insert(name_of(path));
  if (node.owner != 0)
    ephemerals_[node.owner].insert(path);
}

bool znode_tree::create(const change& x, std::int64_t wall_ms) {
  if (find(x.path) != nullptr || find(parent_of(x.path)) == nullptr)
    return false;
  auto node = znode{
    .czxid = zxid,
    .mzxid = zxid,
    .pzxid = zxid,
    .created_ms = wall_ms,
    .modified_ms = wall_ms,
    .owner = x.session,
    .is_container = x.kind == change_kind::create_container,
    .data = x.data};
  link(*znodes_.emplace(x.path, std::move(node)).first);
  auto& above = parent(x.path);
  above.sequence = successor(above.sequence);
  above.pzxid = zxid;
  return true;
}

bool znode_tree::remove(std::string_view path) {
  const auto found = znodes_.find(path);
  if (found == znodes_.end() || !found->second.children.empty() || is_reserved(path))
    return false;
  auto& above = parent(path);
  above.children.erase(name_of(path));
  above.pzxid = zxid;
  disown(path, found->second);
  bytes_ -= entry_bytes + path.size() + size_of(found->second.data);
  znodes_.erase(found);
  return true;
}

znode& znode_tree::parent(std::string_view path) {
  return znodes_.find(parent_of(path))->second;
}

} // namespace troupe::zookeeper
