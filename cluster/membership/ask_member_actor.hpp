/// Asks a node that a person has named.
#pragma once

#include "actors/parts/view.hpp"
#include "cluster/membership/ask_peer_actor.hpp"

#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::cluster {

/// Answers with what the member called `name` answers. Fails with ec::not_found if there is
/// no such member.
template <class Query>
void ask_member(
  const parts::rpc_context& in, const std::string& name, const Query& query,
  const parts::answer<Query>& to) {
  const auto membership = in.node->locator->get<membership_actor>();
  if (!membership) {
    to.fail(fail(
      ec::wrong_state,
      "this node has not joined its cluster yet; try again when its status is ready"));
    return;
  }
  const auto find = [=](const std::vector<member>& members) {
    auto names = std::set<std::string>{};
    for (const auto& x : members) {
      names.insert(x.node.name.value());
      if (x.node.name.value() != name)
        continue;
      ask_peer<Query>(
        in, x.node.id, query, in.deadline, [to](expected<typename Query::Reply> reply) {
          if (reply)
            to(std::move(*reply));
          else
            to.fail(reply.error());
        });
      return;
    }
    to.fail(fail(ec::not_found, parts::none_of("member", "called", name, names)));
  };
  in.self->request(membership, in.deadline, atom::members_v).then(find, to.failed());
}

} // namespace troupe::cluster
