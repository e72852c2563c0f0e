#include "router/zookeeper/tree/rows.hpp"

#include "actors/base/containers.hpp"
#include "router/zookeeper/protocol/path.hpp"

namespace troupe::zookeeper {

namespace {

constexpr auto rows_version = 1;

// Data has its own row, so that a new child does not write the data of its parent again.
constexpr auto stat_mark = "zn";
constexpr auto data_mark = "zd";
constexpr auto session_mark = "zs";
constexpr auto mark_bytes = std::size_t{2};

std::string session_key(std::int64_t id) {
  return jute_writer{}.raw(session_mark).int64(id).take();
}

std::string stat_row(const znode& x) {
  auto out = jute_writer{};
  out.int64(x.czxid)
    .int64(x.mzxid)
    .int64(x.pzxid)
    .int64(x.created_ms)
    .int64(x.modified_ms);
  return out.int32(x.version)
    .int32(x.sequence)
    .int64(x.owner)
    .flag(x.is_container)
    .take();
}

std::string data_row(const znode& x) { return jute_writer{}.data(x.data).take(); }

std::string session_row(const session& x) {
  return jute_writer{}.int32(x.timeout_ms).text(x.password).text(x.client).take();
}

} // namespace

std::vector<std::string> keys_of(const change& x) {
  if (x.kind == change_kind::open_session || x.kind == change_kind::close_session)
    return {session_key(x.session)};
  auto result = std::vector{stat_mark + x.path, data_mark + x.path};
  if (x.kind != change_kind::set_data)
    result.push_back(stat_mark + std::string{parent_of(x.path)});
  return result;
}

std::optional<storage::row> row_of(const znode_tree& tree, std::string_view key) {
  const auto name = key.substr(mark_bytes);
  if (key.starts_with(session_mark)) {
    const auto* found = find_or_null(tree.sessions(), jute_reader{name}.int64());
    if (found == nullptr)
      return std::nullopt;
    return storage::row{transient_type, 0, 0, session_row(*found)};
  }
  const auto* x = tree.find(name);
  if (x == nullptr)
    return std::nullopt;
  return storage::row{
    x->owner != 0 ? transient_type : std::uint8_t{0}, 0, 0,
    key.starts_with(stat_mark) ? stat_row(*x) : data_row(*x)};
}

std::string head_of(const znode_tree& tree, std::uint64_t term) {
  return jute_writer{}
    .int32(rows_version)
    .int64(tree.zxid)
    .int64(tree.restored_zxid)
    .int64(static_cast<std::int64_t>(term))
    .take();
}

std::string visit_rows(
  const znode_tree& tree, std::string_view from,
  const std::function<bool(std::string_view, std::string_view)>& visit) {
  auto goes_on = true;
  for (auto at = tree.znodes().lower_bound(from); at != tree.znodes().end(); ++at) {
    if (!goes_on)
      return at->first;
    visit(stat_mark + at->first, stat_row(at->second));
    goes_on = visit(data_mark + at->first, data_row(at->second));
  }
  for (const auto& [id, x] : tree.sessions())
    visit(session_key(id), session_row(x));
  visit(head_key, head_of(tree, 0));
  return {};
}

bool tree_loader::add(std::string_view key, std::string_view bytes) {
  auto in = jute_reader{bytes};
  const auto name = key.substr(std::min(mark_bytes, key.size()));
  if (key == head_key) {
    if (in.int32() != rows_version)
      return bytes.empty();
    tree_.zxid = std::max(tree_.zxid, in.int64());
    tree_.restored_zxid = in.int64();
  } else if (key.starts_with(session_mark) && name.size() == sizeof(std::int64_t)) {
    tree_.load_session(
      jute_reader{name}.int64(),
      session{in.int32(), std::string{in.text()}, std::string{in.text()}});
  } else if (key.starts_with(data_mark) && is_valid_path(name)) {
    tree_.load_data(name, in.data());
  } else if (key.starts_with(stat_mark) && is_valid_path(name)) {
    tree_.load_stat(
      name, znode{
              in.int64(), in.int64(), in.int64(), in.int64(), in.int64(), in.int32(),
              in.int32(), in.int64(), in.flag()});
  } else {
    return false;
  }
  return in.is_good();
}

} // namespace troupe::zookeeper
