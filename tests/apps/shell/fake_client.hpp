/// A client of nodes that answer what a test says. Shell commands run as on a real node.
#pragma once

#include "actors/parts/shell_wire.hpp"
#include "apps/base/admin_client.hpp"
#include "apps/node/parts.hpp"
#include "cluster/membership/admin.pb.h"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps {

inline node_id id_of(std::uint64_t number) { return node_id{uuid{0, number}}; }

/// What a node is asked, and what it answers.
struct fake_node {
  /// Answers each request of this type with `x`.
  template <class Query>
  void answer(const typename Query::Reply& x) {
    answer_by<Query>([x](const Query&) { return x; });
  }

  template <class Query>
  void answer_by(std::function<expected<typename Query::Reply>(const Query&)> give) {
    answers[parts::method_of(Query::descriptor())] = [give](const std::string& body) {
      auto query = Query{};
      REQUIRE(parts::parse(body, query));
      const auto reply = give(query);
      return reply ? expected<std::string>{parts::serialize(*reply)} : reply.error();
    };
  }

  cluster::peer_identity self;
  std::map<std::string, std::function<expected<std::string>(const std::string&)>> answers;
  error failure; ///< When set, every request fails with it.
};

/// Nodes by their address. Clients that `at` returns share them.
struct fake_cluster {
  fake_node& add(const std::string& address, const std::string& name, std::uint64_t id) {
    auto& result = nodes[address];
    result.self = {id_of(id), node_name{name}, incarnation{1}, cluster::link_role::node};
    auto& row = *members.add_members();
    row.set_name(name);
    row.set_id(to_string(id_of(id)));
    row.set_state("alive");
    row.set_incarnation(1);
    row.set_link(address);
    result.answer_by<cluster::v1::MembersQuery>(
      [this](const cluster::v1::MembersQuery&) { return members; });
    return result;
  }

  void kill(const std::string& address) {
    nodes[address].failure = fail(ec::link_lost, "the link to " + address + " broke");
  }

  std::map<std::string, fake_node> nodes;
  cluster::v1::MembersQuery::Reply members;
  std::vector<std::string> dialled; ///< In order.
};

class fake_client final : public admin_client {
public:
  explicit fake_client(std::shared_ptr<fake_cluster> nodes)
      : cluster_{std::move(nodes)} {}

  [[nodiscard]] cluster::peer_identity node() const override { return current_->self; }

  /// Without an address: the first node that lives, unless the current one does.
  [[nodiscard]] error connect(const std::string& address, duration) override {
    if (address.empty() && current_ != nullptr && !current_->failure)
      return {};
    for (auto& [where, node] : cluster_->nodes)
      if (address.empty() || where == address) {
        cluster_->dialled.push_back(where);
        if (!node.failure) {
          current_ = &node;
          return {};
        }
      }
    return fail(ec::unreachable, "nobody listens at " + address);
  }

  [[nodiscard]] expected<std::unique_ptr<admin_client>>
  at(const std::string& address, duration deadline) const override {
    auto result = std::make_unique<fake_client>(cluster_);
    if (auto failure = result->connect(address, deadline))
      return failure;
    return {std::move(result)};
  }

private:
  expected<std::string>
  exchange(const std::string& method, const std::string& body, duration) override {
    return answer(*current_, method, body);
  }

  static expected<std::string>
  answer(fake_node& node, const std::string& method, const std::string& body) {
    if (node.failure)
      return node.failure;
    if (const auto found = node.answers.find(method); found != node.answers.end())
      return found->second(body);
    auto commands = std::vector<parts::command>{};
    for (const auto& part : node_parts())
      commands.insert(commands.end(), part.commands.begin(), part.commands.end());
    auto result = expected<std::string>{fail(ec::not_found, "no answer to " + method)};
    const auto in = parts::rpc_context{
      nullptr,
      nullptr,
      {},
      [&node](
        const std::string& other, const std::string& query,
        const parts::receiver<std::string>& done) { done(answer(node, other, query)); }};
    for (const auto& x : parts::shell_rpcs(commands, {}))
      if (x.method == method)
        x.run(in, body, [&](expected<std::string> y) { result = std::move(y); });
    return result;
  }

  std::shared_ptr<fake_cluster> cluster_;
  fake_node* current_ = nullptr;
};

} // namespace troupe::apps
