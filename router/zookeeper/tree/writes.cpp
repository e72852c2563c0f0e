#include "router/zookeeper/tree/writes.hpp"

#include "actors/base/assert.hpp"
#include "router/zookeeper/protocol/path.hpp"

#include <fmt/format.h>

namespace troupe::zookeeper {

namespace {

/// Checks operations against the tree as the earlier ones would leave it.
class write_plan {
public:
  write_plan(const znode_tree& tree, const write_terms& terms)
      : tree_{tree}, terms_{terms}, bytes_{tree.bytes()} {}

  status add(const operation& x) {
    if (x.creates())
      return create(x);
    if (
      !is_valid_path(x.path)
      || (x.code == opcode::remove && (x.path == "/" || is_reserved(x.path))))
      return status::bad_arguments;
    auto& node = draft_of(x.path);
    if (!node.exists)
      return status::no_node;
    if (x.version != -1 && x.version != node.version)
      return status::bad_version;
    if (x.code == opcode::remove)
      return remove(x, node);
    return x.code == opcode::set_data ? set_data(x, node) : status::ok;
  }

  std::vector<change> changes; // One for each operation that writes.

private:
  struct draft {
    bool exists = false;
    bool is_ephemeral = false;
    std::size_t data_bytes = 0;
    std::size_t child_count = 0;
    std::int32_t version = 0;
    std::int32_t sequence = 0;
  };

  draft& draft_of(std::string_view path) {
    const auto [at, is_new] = drafts_.emplace(path, draft{});
    if (const auto* x = is_new ? tree_.find(path) : nullptr)
      at->second = {true,       x->owner != 0, size_of(x->data), x->children.size(),
                    x->version, x->sequence};
    return at->second;
  }

  bool resize(std::size_t from, std::size_t to) {
    bytes_ = bytes_ - from + to;
    return to <= from || bytes_ <= terms_.tree_bytes_max;
  }

  status create(const operation& x) {
    if (
      x.mode < 0 || create_mode{x.mode} > create_mode::container
      || !x.path.starts_with('/') || x.path.find('\0') != std::string::npos)
      return status::bad_arguments;
    if (!x.has_plain_acl)
      return status::invalid_acl;
    auto& parent = draft_of(parent_of(x.path));
    if (!parent.exists)
      return status::no_node;
    auto path = x.path;
    if (x.is(create_mode::sequential) || x.is(create_mode::ephemeral_sequential))
      path += fmt::format("{:010}", parent.sequence);
    if (!is_valid_path(path))
      return status::bad_arguments;
    auto& node = draft_of(path);
    if (node.exists)
      return status::node_exists;
    if (is_reserved(path))
      return status::no_auth;
    if (parent.is_ephemeral)
      return status::ephemeral_parent;
    if (!resize(0, entry_bytes + path.size() + size_of(x.data)))
      return status::quota_exceeded;
    node = {
      true, x.is(create_mode::ephemeral) || x.is(create_mode::ephemeral_sequential),
      size_of(x.data)};
    ++parent.child_count;
    parent.sequence = successor(parent.sequence);
    changes.push_back(
      {x.is(create_mode::container) ? change_kind::create_container : change_kind::create,
       std::move(path), x.data, node.is_ephemeral ? terms_.session : 0});
    return status::ok;
  }

  status remove(const operation& x, draft& node) {
    if (node.child_count > 0)
      return status::not_empty;
    resize(entry_bytes + x.path.size() + node.data_bytes, 0);
    node = {};
    --draft_of(parent_of(x.path)).child_count;
    changes.push_back({change_kind::remove, x.path});
    return status::ok;
  }

  status set_data(const operation& x, draft& node) {
    if (is_reserved(x.path))
      return status::no_auth;
    if (!resize(node.data_bytes, size_of(x.data)))
      return status::quota_exceeded;
    node.data_bytes = size_of(x.data);
    node.version = successor(node.version);
    changes.push_back({change_kind::set_data, x.path, x.data});
    return status::ok;
  }

  const znode_tree& tree_;
  const write_terms& terms_;
  std::size_t bytes_;
  std::map<std::string, draft> drafts_;
};

void end_multi(jute_writer& out) { out.int32(-1).flag(true).int32(-1); }

} // namespace

write_result failed_write(const request& x, std::size_t index, status why) {
  if (x.code != opcode::multi)
    return {why};
  auto out = jute_writer{};
  for (std::size_t i = 0; i < x.operations.size(); ++i) {
    const auto code = i < index ? status::ok : i == index ? why : status::not_tried;
    out.code(opcode::failure).flag(false).code(code).code(code);
  }
  end_multi(out);
  return {status::ok, out.take()};
}

write_result execute_write(znode_tree& tree, const request& x, const write_terms& terms) {
  auto plan = write_plan{tree, terms};
  plan.changes.reserve(x.operations.size());
  for (std::size_t i = 0; i < x.operations.size(); ++i)
    if (const auto why = plan.add(x.operations[i]); why != status::ok)
      return failed_write(x, i, why);
  if (!plan.changes.empty())
    ++tree.zxid;
  auto out = jute_writer{};
  auto next = plan.changes.begin();
  for (const auto& each : x.operations) {
    const auto code = each.code == opcode::create_container ? opcode::create2 : each.code;
    if (x.code == opcode::multi)
      out.code(code).flag(false).code(status::ok);
    if (!each.writes())
      continue;
    const auto& done = *next++;
    const auto fits = tree.apply(done, terms.wall_ms);
    TROUPE_ASSERT(fits);
    if (each.creates())
      out.text(done.path);
    if (code == opcode::create2 || code == opcode::set_data)
      write_stat(*tree.find(done.path), out);
  }
  if (x.code == opcode::multi)
    end_multi(out);
  return {status::ok, out.take(), std::move(plan.changes)};
}

} // namespace troupe::zookeeper
