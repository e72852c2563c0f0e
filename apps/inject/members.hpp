/// The members of a cluster, for tools that call an rpc on each node over a direct connection.
#pragma once

#include "actors/parts/readable.hpp"
#include "apps/base/admin_client.hpp"
#include "cluster/membership/admin.pb.h"

#include <algorithm>
#include <vector>

namespace troupe::apps {

class members {
public:
  /// Fetches the members that have not left, sorted by name (n2 before n10). Includes dead members,
  /// which may be running behind a network partition. `client` must outlive the result.
  static expected<members> of(admin_client& client, duration deadline) {
    auto reply = client.ask(cluster::v1::MembersQuery{}, deadline);
    if (!reply)
      return reply.error();
    auto result = members{client, deadline};
    for (const auto& row : reply->members())
      if (row.state() != "left" && !row.link().empty())
        result.rows_.push_back(row);
    std::ranges::sort(result.rows_, parts::natural_less, &cluster::v1::MemberRow::name);
    return result;
  }

  [[nodiscard]] const std::vector<cluster::v1::MemberRow>& rows() const { return rows_; }

  /// @pre `rows()` has a member with this name.
  [[nodiscard]] const cluster::v1::MemberRow& find(const node_name& name) const {
    return *std::ranges::find(rows_, name.value(), &cluster::v1::MemberRow::name);
  }

  /// Sends the admin request `x` to the node `row`, and blocks for the reply. Opens a new
  /// connection unless the client is connected to that node.
  template <class Query>
  [[nodiscard]] expected<typename Query::Reply>
  ask(const cluster::v1::MemberRow& row, const Query& x) const {
    auto reply = ask_unnamed(row, x);
    if (!reply)
      return fail(code_of(reply.error()), row.name() + ": " + sentence_of(reply.error()));
    return reply;
  }

private:
  template <class Query>
  [[nodiscard]] expected<typename Query::Reply>
  ask_unnamed(const cluster::v1::MemberRow& row, const Query& x) const {
    if (row.id() == to_string(client_->node().id))
      return client_->ask(x, deadline_);
    auto other = client_->at(row.link(), deadline_);
    if (!other)
      return other.error();
    if (to_string((*other)->node().id) != row.id())
      return fail(
        ec::unreachable,
        "the node at " + row.link() + " is now " + (*other)->node().name.value());
    return (*other)->ask(x, deadline_);
  }

  members(admin_client& client, duration deadline)
      : client_{&client}, deadline_{deadline} {}

  admin_client* client_;
  duration deadline_;
  std::vector<cluster::v1::MemberRow> rows_;
};

} // namespace troupe::apps
