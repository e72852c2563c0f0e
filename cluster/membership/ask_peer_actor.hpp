/// Lets the handler of an admin RPC (such as an operator's command) query other nodes. `in` is the
/// handler's context, and `Query` a Protobuf request type with a nested `Reply`.
#pragma once

#include "actors/parts/part.hpp"
#include "actors/parts/rpc.hpp"
#include "actors/parts/view.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/link/messages.hpp"
#include "cluster/membership/messages.hpp"

#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>

namespace troupe::cluster {

/// Sends `query` to `peer`, which may be this node, and passes the reply to `done`. The query runs
/// with a node's rights, so check the user's rights first.
template <class Query>
void ask_peer(
  const parts::rpc_context& in, const node_id& peer, const Query& query,
  duration deadline, parts::receiver<typename Query::Reply> done) {
  const auto failed = [done](const error& why) { done(why); };
  const auto request = parts::admin_request{
    parts::method_of(Query::descriptor()), parts::serialize(query), deadline};
  const auto ask = [=, self = in.self](const caf::strong_actor_ptr& admin) {
    self->request(caf::actor_cast<parts::admin_actor>(admin), deadline, request)
      .then(
        [done](const parts::admin_reply& x) {
          auto reply = typename Query::Reply{};
          if (parts::parse(x.body, reply))
            done(std::move(reply));
          else
            done(fail(ec::malformed, "the reply does not parse"));
        },
        failed);
  };
  if (in.node->locator->get<stored_identity>().id == peer)
    return ask(in.self->ctrl());
  in.self
    ->request(
      in.node->locator->get<links_actor>(), deadline, refer{peer, parts::admin_name})
    .then(ask, failed);
}

/// Sends `query` to all alive or suspect members, including this node. `each` gets every node's
/// name and answer. `done` runs once after the last answer, or at once with an error.
template <class Query>
void ask_all(
  const parts::rpc_context& in, const Query& query, duration deadline,
  std::function<void(const std::string& node, expected<typename Query::Reply>)> each,
  std::function<void(const error&)> done) {
  const auto membership = in.node->locator->get<membership_actor>();
  if (!membership)
    return done(parts::not_joined());
  in.self->request(membership, deadline, atom::members_v)
    .then(
      [=](const std::vector<member>& members) {
        struct none {};
        const auto all = parts::gathering<none>::make(1, [done](none&) { done({}); });
        for (const auto& x : members)
          if (present(x.state)) {
            ++all->missing;
            ask_peer<Query>(
              in, x.node.id, query, deadline,
              [all, each, name = x.node.name.value()](expected<typename Query::Reply> y) {
                each(name, std::move(y));
                all->one_less();
              });
          }
        all->one_less();
      },
      done);
}

/// Forwards `query` to the member called `name`, and its reply to `to`. Fails with ec::not_found if
/// there is no such member.
template <class Query>
void ask_member(
  const parts::rpc_context& in, const std::string& name, const Query& query,
  const parts::answer<Query>& to) {
  const auto membership = in.node->locator->get<membership_actor>();
  if (!membership)
    return to.fail(parts::not_joined());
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
