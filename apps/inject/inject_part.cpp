#include "actors/engine/behavior.hpp"
#include "actors/parts/command.hpp"
#include "actors/parts/journal_note.hpp"
#include "apps/base/connection.hpp"
#include "apps/inject/fault_wire.hpp"
#include "apps/inject/inject_commands.hpp"
#include "apps/inject/injector_actor.hpp"
#include "apps/inject/parts.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "cluster/link/link_config.hpp"
#include "monitor/journal/journal_actor.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::apps {

// Runs `inject` and `heal` on a node, for HTTP clients. Shells run them themselves.
//
// The actor connects to the nodes as a shell does, and blocks meanwhile.

struct fault_request {
  std::string name; ///< inject or heal
  parts::invocation given;
};

using fault_client_actor = caf::typed_actor<
  // Returns JSON. Fails as the command does.
  caf::replies_to<fault_request>::with<std::string>>;

} // namespace troupe::apps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::fault_request)

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

// Short, because a node that ends waits for it.
constexpr auto answer_deadline = duration{2s};

/// Spawn function.
/// @param node The link address of this node.
/// @param keys The keys of this node; null if it uses none.
fault_client_actor::behavior_type make_fault_client(
  fault_client_actor::pointer self, const actors::actor_context* context,
  const std::string& node, const std::shared_ptr<const cluster::tls_keys>& keys) {
  actors::install_defaults(self, context);
  return {[=](const fault_request& x) -> caf::result<std::string> {
    auto client = connection{reach::one_node, keys};
    if (auto why = client.connect(node, answer_deadline))
      return why;
    auto done = run_inject(client, answer_deadline, x.name, x.given);
    if (!done)
      return std::move(done.error());
    return std::move(done->json);
  }};
}

std::vector<actors::child_spec> inject_children(parts::environment& in) {
  const auto seams = in.get<std::optional<fault_seams>>();
  if (!seams)
    return {};
  auto result = std::vector<actors::child_spec>{};
  result.push_back(in.child("injector", [&in, seams] {
    auto injector = in.engine->spawn(
      make_injector, &in.context,
      injector_config{
        &seams->transport->below(), seams->disk, seams->pause,
        in.config_of<inject_config>().longest, seams->clock},
      in.random.fork());
    seams->transport->attach(injector);
    return injector;
  }));
  if (in.loops == nullptr) // Simulations have no sockets.
    return result;
  result.push_back(in.child("fault-client", [&in] {
    // The keys outlive all actors.
    const auto keys = std::shared_ptr<const cluster::tls_keys>{
      std::shared_ptr<void>{}, in.get<cluster::tls_keys*>()};
    return in.spawn_blocking(
      make_fault_client, &in.context,
      to_string(in.config_of<cluster::link_config>().advertise), keys);
  }));
  return result;
}

error not_allowed(const parts::rpc_context& in) {
  in.node->context.log.info("a request about faults was refused: they are not allowed");
  return fail(
    ec::wrong_state,
    in.get<cluster::stored_identity>().name.value()
      + " does not accept injected faults; restart it with --allow-inject "
        "(node.allow_inject = true)");
}

/// Forwards `request` to the injector. `reply_of` converts the injector's reply.
template <class Reply, class Query, class Request, class Convert>
void ask_injector(
  const parts::rpc_context& in, const parts::answer<Query>& to, Request request,
  Convert reply_of) {
  const auto injector = in.get<injector_actor>();
  if (!injector)
    return to.fail(not_allowed(in));
  in.self->request(injector, in.deadline, std::move(request))
    .then([to, reply_of](const Reply& x) { to(reply_of(x)); }, to.failed());
}

/// Tells the journal what somebody has done to this node.
void record_fault(
  const parts::rpc_context& in, const std::string& what, const std::string& author) {
  const auto name = in.get<cluster::stored_identity>().name.value();
  monitor::record(
    *in.node->locator, {.kind = monitor::event_kind::fault,
                        .node = name,
                        .subject = name,
                        .text = name + ": " + what,
                        .author = parts::author_of(in, author)});
}

std::string text_of(const injected_fault& x) {
  auto result = "injected fault " + std::string{to_string(x.kind)};
  for (const auto& peer : x.peers)
    result += " " + peer.value();
  const auto parameters = parameters_of(x);
  return result + (parameters.empty() ? "" : ", " + parameters);
}

bool has_running(const actors::tree_node& tree, const std::string& name) {
  return std::ranges::any_of(tree.children, [&name](const actors::tree_node& x) {
    return (x.name == name && x.state == "running") || has_running(x, name);
  });
}

/// It is over at once, so the injector does not list it.
void end_named_actor(
  const parts::rpc_context& in, const injected_fault& x, const std::string& author,
  const parts::answer<inject_v1::InjectCommand>& to) {
  if (!in.get<injector_actor>())
    return to.fail(not_allowed(in));
  const auto root = in.get<actors::supervisor_actor>();
  in.self->request(root, in.deadline, actors::atom::tree_v, in.deadline / 2)
    .then(
      [in, x, author, to, root](const actors::tree_node& tree) {
        if (!has_running(tree, x.actor))
          return to.fail(fail(
            ec::not_found,
            "no actor '" + x.actor
              + "' is running under a supervisor; 'tree' shows those as 'running'"));
        record_fault(in, text_of(x), author);
        to({});
        caf::anon_send(root, actors::atom::crash_v, x.actor);
      },
      to.failed());
}

void inject(
  const parts::rpc_context& in, const inject_v1::InjectCommand& x,
  const parts::answer<inject_v1::InjectCommand>& to) {
  auto fault = injected_fault{};
  if (!from_wire(x.what(), fault))
    return to.fail(
      fail(ec::invalid_argument, "this node does not know this kind of fault"));
  if (fault.kind == fault_kind::end_actor)
    return end_named_actor(in, fault, x.author(), to);
  const auto text = text_of(fault);
  ask_injector<inject_reply>(
    in, to, inject_command{std::move(fault)},
    [in, text, author = x.author()](const inject_reply& y) {
      record_fault(in, text, author);
      auto reply = inject_v1::InjectCommand::Reply{};
      reply.set_id(y.id.value());
      return reply;
    });
}

void list_faults(
  const parts::rpc_context& in, const inject_v1::FaultsQuery&,
  const parts::answer<inject_v1::FaultsQuery>& to) {
  ask_injector<faults_reply>(in, to, faults_query{}, [](const faults_reply& x) {
    auto reply = inject_v1::FaultsQuery::Reply{};
    for (const auto& each : x.faults) {
      auto& row = *reply.add_faults();
      row.set_id(each.id.value());
      to_wire(each.what, *row.mutable_what());
      row.set_remaining_ns(each.remaining.count());
    }
    return reply;
  });
}

void heal(
  const parts::rpc_context& in, const inject_v1::HealCommand& x,
  const parts::answer<inject_v1::HealCommand>& to) {
  ask_injector<heal_reply>(
    in, to, heal_command{}, [in, author = x.author()](const heal_reply& y) {
      if (y.ended > 0)
        record_fault(in, "the injected faults were ended", author);
      auto reply = inject_v1::HealCommand::Reply{};
      reply.set_ended(y.ended);
      return reply;
    });
}

// -- for all nodes

template <class Query>
void ask_client(
  const parts::rpc_context& in, fault_request x, const parts::answer<Query>& to) {
  const auto client = in.get<fault_client_actor>();
  if (!client)
    return to.fail(not_allowed(in));
  in.self->request(client, in.deadline, std::move(x))
    .then(
      [to](std::string& json) {
        auto reply = typename Query::Reply{};
        reply.set_json(std::move(json));
        to(std::move(reply));
      },
      to.failed());
}

void list_all(
  const parts::rpc_context& in, const inject_v1::AllFaultsQuery&,
  const parts::answer<inject_v1::AllFaultsQuery>& to) {
  ask_client(in, {"inject", {{"list"}, {}}}, to);
}

void run_for_all(
  const parts::rpc_context& in, const inject_v1::RunFaultCommand& x,
  const parts::answer<inject_v1::RunFaultCommand>& to) {
  auto request
    = fault_request{x.name(), {{x.arguments().begin(), x.arguments().end()}, {}}};
  request.given.flags.insert(x.flags().begin(), x.flags().end());
  request.given.user = parts::author_of(in, x.author());
  if (auto why = check_inject(request.name, request.given))
    return to.fail(why);
  ask_client(in, std::move(request), to);
}

/// Shows what the node's client returns. The shell has a table of its own.
template <class Query>
void ask_and_show(
  const parts::rpc_context& in, const Query& x,
  const parts::receiver<parts::shown>& done) {
  in.ask(x, [done](const expected<typename Query::Reply>& reply) {
    if (reply)
      done(parts::shown{reply->json(), parts::one_line(reply->json())});
    else
      done(reply.error());
  });
}

std::vector<parts::command> commands_for_all() {
  auto result = inject_commands();
  for (auto& command : result)
    command.run = [name = std::string{command.name}](
                    const parts::rpc_context& in, const parts::invocation& x,
                    const parts::receiver<parts::shown>& done) {
      if (auto why = check_inject(name, x))
        return why;
      if (x.first_argument() == "list" && name == "inject") {
        ask_and_show(in, inject_v1::AllFaultsQuery{}, done);
        return error{};
      }
      auto request = inject_v1::RunFaultCommand{};
      request.set_name(name);
      request.mutable_arguments()->Add(x.arguments.begin(), x.arguments.end());
      for (const auto& [flag, value] : x.flags)
        (*request.mutable_flags())[flag] = value;
      request.set_author(x.user);
      ask_and_show(in, request, done);
      return error{};
    };
  return result;
}

std::vector<parts::rpc> inject_rpcs() {
  return {
    parts::answering(inject), parts::read_only(list_faults), parts::answering(heal),
    parts::read_only(list_all), parts::answering(run_for_all)};
}

} // namespace

const std::vector<config_key>& inject_config::keys() {
  using c = inject_config;
  constexpr auto key = config_section<c>{"node"};
  static const auto result = std::vector{
    key(
      "allow_inject", &c::allow,
      "Lets shells inject faults into this node: partitions, delays, pauses and others. "
      "Operators can then stop the node, and so can everybody on this machine if it has no "
      "key. Never set it where real data is at stake.")
      .with_flag("--allow-inject"),
    key(
      "inject_max", &c::longest, {1s, 24h},
      "Every injected fault ends after this time at the latest, even if nobody ends it.")};
  return result;
}

parts::part inject_part() {
  return {
    .name = "inject",
    .config = {schema_of<inject_config>()},
    .children = inject_children,
    .rpcs = inject_rpcs(),
    .commands = commands_for_all(),
  };
}

void end_faults(const parts::locator& locator) {
  if (const auto injector = locator.get<injector_actor>())
    caf::anon_send(injector, heal_command{});
}

} // namespace troupe::apps
