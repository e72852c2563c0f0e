// `shard compact --wait`: orders compactions, and reports how they have ended.
#include "actors/base/text.hpp"
#include "actors/engine/behavior.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "storage/model/disk_room.hpp"
#include "storage/shards/admin.pb.h"
#include "storage/shards/parts.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

using compaction_waiter = caf::typed_actor<
  caf::replies_to<caf::get_atom>::with<caf::ok_atom>, caf::reacts_to<caf::tick_atom>>;

/// Returns the first failure; otherwise none while a compaction has not ended.
std::optional<error> outcome_of_all(disk_room& room, const v1::AwaitOwnCompactions& x) {
  auto result = std::optional{error{}};
  for (const auto shard : x.shards()) {
    auto outcome = room.outcome_of_compaction(shard_id{shard});
    if (!outcome)
      result.reset();
    else if (*outcome)
      return outcome;
  }
  return result;
}

/// Answers one request, and ends. It polls, because the compactor is a task without a mailbox.
compaction_waiter::behavior_type make_compaction_waiter(
  compaction_waiter::pointer self, const actors::actor_context* context, disk_room* room,
  const v1::AwaitOwnCompactions& wanted, time_point until) {
  actors::install_defaults(self, context);
  const auto promise = std::make_shared<caf::typed_response_promise<caf::ok_atom>>();
  return {
    [=](caf::get_atom) {
      self->monitor(self->current_sender()); // It must not keep a node from stopping.
      self->set_down_handler([self](caf::down_msg&) { self->quit(); });
      *promise = self->make_response_promise<caf::ok_atom>();
      self->send(self, caf::tick_atom_v);
      return *promise;
    },
    [=](caf::tick_atom) {
      const auto outcome = outcome_of_all(*room, wanted);
      if (!outcome && context->clock->now() < until)
        return context->clock->after(
          self, std::chrono::milliseconds{50}, caf::tick_atom_v);
      if (!outcome)
        promise->deliver(fail(
          ec::busy,
          "the compaction goes on; to wait longer, start the shell with a larger --timeout"));
      else if (*outcome)
        promise->deliver(*outcome);
      else
        promise->deliver(caf::ok_atom_v);
      self->quit();
    }};
}

void await_own_compactions(
  const parts::rpc_context& in, const v1::AwaitOwnCompactions& x,
  const parts::answer<v1::AwaitOwnCompactions>& to) {
  auto* room = in.need<disk_room*>(to);
  if (room == nullptr)
    return;
  const auto& context = in.node->context;
  const auto waiter = in.node->engine->spawn(
    make_compaction_waiter, &context, room, x,
    context.clock->now() + in.deadline * 9 / 10);
  in.self->request(waiter, in.deadline, caf::get_atom_v)
    .then([to](caf::ok_atom) { to({}); }, to.failed());
}

void await_compactions(
  const parts::rpc_context& in, const v1::CompactShards::Reply& ordered,
  const parts::receiver<parts::shown>& done) {
  const auto all = parts::gathering<error>::make(1, [ordered, done](error& why) {
    if (why)
      return done(why);
    auto names = std::vector<std::string>{}; // Dead nodes are not among them.
    for (const auto& x : ordered.nodes())
      names.push_back(x.node());
    done(parts::shown{
      parts::to_json_array(ordered.nodes()),
      parts::one_line("the compactions have ended on " + join(names, ", "))});
  });
  for (const auto& node : ordered.nodes()) {
    const auto take
      = [all, name = node.node()](const expected<v1::AwaitOwnCompactions::Reply>& x) {
          if (!x && (!all->state || x.error() == ec::corrupt)) {
            const auto why = actors::ours(x.error());
            all->state = fail(
              code_of(why), fmt::format(
                              "{}: {}", name,
                              why == ec::not_found
                                ? "it compacts, but its version cannot tell the outcome"
                                : sentence_of(why)));
          }
          all->one_less();
        };
    auto query = v1::AwaitOwnCompactions{};
    *query.mutable_shards() = node.shards();
    ++all->missing;
    if (node.why().empty())
      cluster::ask_member(
        in, node.node(), query, parts::answer<v1::AwaitOwnCompactions>{take});
    else
      take(fail(ec::unreachable, node.why()));
  }
  all->one_less();
}

} // namespace

parts::rpc compaction_wait_rpc() {
  return parts::among_nodes(parts::answering(await_own_compactions));
}

error compact_and_wait(
  const parts::rpc_context& in, const parts::invocation& call,
  parts::receiver<parts::shown> done) {
  if (call.first_argument() != "compact" || call.arguments.size() > 2)
    return fail(ec::invalid_argument, "write 'shard compact [SHARD] --wait'");
  auto order = v1::CompactShards{};
  if (call.arguments.size() > 1) {
    const auto shard = shard_number(call.arguments[1]);
    if (!shard)
      return shard.error();
    order.set_shard(*shard);
  }
  in.ask(
    order, [in, done = std::move(done)](const expected<v1::CompactShards::Reply>& x) {
      if (x)
        await_compactions(in, *x, done);
      else
        done(x.error());
    });
  return {};
}

} // namespace troupe::storage
