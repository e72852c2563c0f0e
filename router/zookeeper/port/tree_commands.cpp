#include "actors/base/text.hpp"
#include "actors/parts/readable.hpp"
#include "actors/parts/rights_of.hpp"
#include "router/zookeeper/port/access.hpp"
#include "router/zookeeper/port/admin.pb.h"
#include "router/zookeeper/port/hub_actor.hpp"
#include "router/zookeeper/port/parts.hpp"
#include "router/zookeeper/protocol/path.hpp"

#include <fmt/format.h>

namespace troupe::zookeeper {

namespace {

constexpr auto listed_count_max = 10'000;
constexpr auto listed_bytes_max = std::size_t{1} << 20;

std::string as_utf8(std::string_view bytes) {
  auto result = std::string{};
  while (!bytes.empty()) {
    const auto size = utf8_size(bytes);
    result += size > 0
                ? std::string{bytes.substr(0, size)}
                : fmt::format("\\x{:02x}", static_cast<unsigned char>(bytes.front()));
    bytes.remove_prefix(std::max(size, std::size_t{1}));
  }
  return result;
}

template <class Query>
void answer_from_tree(
  const parts::rpc_context& in, const parts::answer<Query>& to,
  const std::function<expected<typename Query::Reply>(const znode_tree&)>& look) {
  const auto reply
    = std::make_shared<expected<typename Query::Reply>>(typename Query::Reply{});
  const auto fill = [look, reply](const znode_tree& tree) {
    *reply = look(tree);
    return found_znodes{};
  };
  in.request<hub_actor>(
    to, look_at_tree{fill, in.deadline / 2}, [to, reply](const found_znodes&) {
      return *reply ? to(std::move(**reply)) : to.fail(reply->error());
    });
}

void describe(const std::string& path, const znode& x, v1::Znode& out) {
  out.set_path(path);
  out.set_kind(x.owner != 0 ? "ephemeral" : x.is_container ? "container" : "persistent");
  out.set_session(x.owner != 0 ? fmt::format("{:#x}", x.owner) : "");
  out.set_version(x.version);
  out.set_children(x.children.size());
  out.set_bytes(size_of(x.data));
  out.set_modified_ms(x.modified_ms);
}

void answer_znodes(
  const parts::rpc_context& in, const v1::ZnodesQuery& x,
  const parts::answer<v1::ZnodesQuery>& to) {
  if (!is_valid_path(x.path()))
    return to.fail(fail(
      ec::invalid_argument,
      "a path begins with / and has no empty segment, as /dubbo/config"));
  const auto rights = parts::rights_of(in.who, in.node->locator);
  answer_from_tree(
    in, to, [x, rights](const znode_tree& tree) -> expected<v1::ZnodesQuery::Reply> {
      if (!has_substring(x.path(), "*") && tree.find(x.path()) == nullptr)
        return fail(ec::not_found, "there is no znode " + x.path());
      auto reply = v1::ZnodesQuery::Reply{};
      auto bytes = std::size_t{0};
      tree.match(
        x.children() ? child_of(x.path(), "*") : x.path(),
        [&](const std::string& path, const znode& node) {
          reply.set_has_more(
            bytes > listed_bytes_max || reply.znodes_size() == listed_count_max);
          if (reply.has_more() || !may_read(rights, path))
            return !reply.has_more();
          auto& row = *reply.add_znodes();
          describe(path, node, row);
          if (!x.children() && node.data)
            row.set_data(as_utf8(*node.data));
          bytes += path.size() + row.data().size();
          return true;
        });
      return reply;
    });
}

void answer_sessions(
  const parts::rpc_context& in, const v1::SessionsQuery&,
  const parts::answer<v1::SessionsQuery>& to) {
  answer_from_tree(in, to, [](const znode_tree& tree) {
    auto reply = v1::SessionsQuery::Reply{};
    for (const auto& [id, x] : tree.sessions()) {
      reply.set_has_more(reply.sessions_size() == listed_count_max);
      if (reply.has_more())
        break;
      auto& row = *reply.add_sessions();
      row.set_id(fmt::format("{:#x}", id));
      row.set_client(x.client);
      row.set_timeout_ms(x.timeout_ms);
      row.set_ephemerals(
        tree.ephemerals().contains(id) ? tree.ephemerals().at(id).size() : 0);
    }
    return reply;
  });
}

expected<v1::ZnodesQuery> ask_znodes(const parts::invocation& x) {
  const auto action = x.first_argument();
  if (!action.empty() && action != "ls" && (action != "get" || x.arguments.size() < 2))
    return fail(
      ec::invalid_argument,
      "use zookeeper ls [PATH], zookeeper get PATH or zookeeper sessions");
  auto result = v1::ZnodesQuery{};
  result.set_path(x.arguments.size() > 1 ? x.arguments[1] : "/");
  result.set_children(action != "get");
  return result;
}

parts::shown view_znodes(const v1::ZnodesQuery::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table("no znodes");
  for (const auto& each : x.znodes()) {
    text.add(
      {{"KIND", each.kind()},
       {"SESSION", each.session()},
       {"VERSION", each.version()},
       {"CHILDREN", each.children()},
       {"BYTES", each.bytes()},
       {"PATH", each.path()}});
    if (each.data().empty())
      continue;
    if (x.znodes_size() > 1)
      text.notes.push_back({each.path() + ":", parts::tone::faint});
    for (const auto& line : split(each.data(), '\n'))
      text.notes.push_back({parts::printable(line)});
  }
  if (x.has_more())
    text.notes.push_back({"(and more)", parts::tone::faint});
  return {parts::to_json(x), std::move(text)};
}

parts::shown view_sessions(const v1::SessionsQuery::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table("no sessions");
  for (const auto& each : x.sessions())
    text.add(
      {{"SESSION", each.id()},
       {"CLIENT", each.client()},
       {">TIMEOUT", parts::readable_seconds(each.timeout_ms() / 1e3)},
       {"EPHEMERALS", each.ephemerals()}});
  if (x.has_more())
    text.notes.push_back({"(and more)", parts::tone::faint});
  return {parts::to_json(x), std::move(text)};
}

error run_tree_command(
  const parts::rpc_context& in, const parts::invocation& x,
  parts::receiver<parts::shown> done) {
  const auto run = x.arguments == std::vector<std::string>{"sessions"}
                     ? parts::showing<v1::SessionsQuery>(view_sessions)
                     : parts::showing(ask_znodes, view_znodes);
  return run(in, x, std::move(done));
}

} // namespace

std::vector<parts::rpc> tree_rpcs() {
  return {
    parts::using_services(parts::answering(answer_znodes)),
    parts::for_viewers(parts::answering(answer_sessions))};
}

parts::command tree_command() {
  return {
    .name = "zookeeper",
    .parameters = {{"ACTION"}, {"PATH"}},
    .about = "show the znodes and sessions of the ZooKeeper port",
    .details
    = "'zookeeper ls PATH' lists the children of a znode, and 'zookeeper get PATH' "
      "shows its data. A whole segment of PATH may be *. 'zookeeper sessions' "
      "lists the sessions of the cluster. Any node answers, also one without the "
      "port.",
    .run = run_tree_command};
}

} // namespace troupe::zookeeper
