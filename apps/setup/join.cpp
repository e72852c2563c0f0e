#include "actors/base/text.hpp"
#include "actors/os/read_text.hpp"
#include "apps/node/node_config.hpp"
#include "apps/setup/commands.hpp"
#include "apps/setup/config_plan.hpp"
#include "apps/setup/machine.hpp"
#include "apps/setup/own_address.hpp"
#include "apps/setup/own_seeds.hpp"
#include "apps/setup/setup_files.hpp"
#include "apps/setup/start.hpp"
#include "apps/setup/token_input.hpp"
#include "cluster/keys/own_keys.hpp"
#include "cluster/link/link_config.hpp"
#include "router/join/admin.pb.h"
#include "router/join/seed_folder.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

using welcome = v1::RedeemJoinToken::Reply;

// A wrong address is more likely than a node that is about to start.
constexpr auto contact_timeout = duration{std::chrono::seconds{30}};

struct join_request {
  std::string member;
  setup_options options;
};

expected<actors::address> member_named(const std::string& text) {
  if (text.empty())
    return fail(
      ec::invalid_argument, "name a node of the cluster, such as 10.0.0.1:7400");
  const auto has_port = has_substring(text, ":") && !text.ends_with(']');
  const auto usual_port = cluster::link_config{}.listen.port;
  return actors::parse_address(has_port ? text : text + ":" + std::to_string(usual_port));
}

/// It is on the disk before the cluster hears of it, so this machine can always ask again.
expected<std::string> claim_of(const machine& x) {
  const auto path = x.places.claim_file();
  if (!path_exists(path)) {
    const auto random = cluster::random_key();
    if (!random)
      return random.error();
    if (auto why = put_file(path, cluster::fingerprint_of(*random) + "\n", {}))
      return why;
  }
  return actors::read_text("the file", path);
}

expected<welcome> redeem_token(
  const machine& x, const cluster::key_ring& token, const actors::address& member) {
  const auto claim = claim_of(x);
  if (!claim)
    return claim.error();
  auto query = v1::RedeemJoinToken{};
  query.set_claim(*claim);
  query.set_name(x.config.of<node_config>().name.value());
  query.set_name_is_chosen(x.has_chosen_name);
  query.set_link(to_string(x.config.of<cluster::link_config>().advertise));
  auto client
    = connection{reach::one_node, std::make_shared<cluster::tls_keys>(token, [] {
                   return std::int64_t{std::time(nullptr)};
                 })};
  const auto dial
    = [&] { return client.connect(to_string(member), setup_answer_deadline); };
  if (
    auto why = keep_trying(std::min<duration>(x.options.deadline, contact_timeout), dial))
    return why;
  auto result = welcome{};
  const auto why = keep_trying(x.options.deadline, [&] {
    if (auto failure = dial())
      return failure;
    const auto reply = client.ask(query, setup_answer_deadline);
    if (!reply)
      return reply.error();
    result = *reply;
    return error{};
  });
  if (!why)
    return result;
  return may_pass(why) ? fail(
           code_of(why),
           "the cluster cannot record the use of the token: " + sentence_of(why)
             + ". Repeat this command when its nodes run.")
                       : why;
}

error check_same_cluster(const machine& x, const cluster::key_ring& token) {
  const auto keys = keys_of(x);
  if (!keys)
    return keys.error();
  const auto known = (*keys)->keys()->find(token.own().identity);
  if (known && known->psk.matches(token.own().psk.reveal()))
    return {};
  return fail(
    ec::already_exists,
    "the token does not fit the cluster key in " + x.config.of<node_config>().key_file
      + ". If the cluster has replaced that key, move the file away, and repeat this command. To "
        "join another cluster, stop the node, and move away "
      + x.places.config_dir + " and " + x.config.of<node_config>().data_dir + ".");
}

error store_welcome(machine& x, const welcome& got) {
  auto seeds = std::vector<std::string>{got.seeds().begin(), got.seeds().end()};
  std::erase(seeds, to_string(x.config.of<cluster::link_config>().advertise));
  if (seeds.empty())
    return fail(
      ec::invalid_argument,
      "this machine has the address of the node that it asks; see --address");
  if (
    auto why = put_file(
      x.places.cluster_dir() + "/" + router::seed_file_name,
      router::seed_file_text(seeds), {.replaces = true, .owner = x.places.unit_user}))
    return why;
  if (!path_exists(x.config.of<node_config>().key_file))
    if (auto why = write_cluster_key(x, got.key_file()))
      return why;
  if (x.is_set_up)
    return {};
  if (const auto& wanted = x.config.of<node_config>().name.value(); got.name() != wanted)
    std::cout << fmt::format(
      "Another member is called {0}, so this node is {1}. Only a machine that joins with\n"
      "--name {0} replaces it. If {0} is dead for good, enter 'drain {0}' in the shell.\n\n",
      wanted, got.name());
  put_setting(x.settings, "node.name", got.name());
  put_setting(x.settings, "cluster.name", got.cluster_name());
  put_setting(x.settings, "cluster.join", fmt::format("{}", fmt::join(seeds, ",")));
  put_setting(x.settings, "storage.shards", std::to_string(got.shards()));
  put_setting(x.settings, "storage.replicas", std::to_string(got.replicas()));
  put_setting(x.settings, "storage.ack", got.ack());
  return write_config(x);
}

/// Gets what the machine lacks. One that lacks nothing does not use the token.
error fetch_missing(machine& x, const std::string& member_text) {
  const auto has_key = path_exists(x.config.of<node_config>().key_file);
  const auto is_whole = x.is_set_up && has_key;
  const auto text = read_token_text(!is_whole, x.options.deadline);
  if (!text)
    return text.error();
  if (is_whole && trimmed(*text, " \t\r\n").empty())
    return {};
  const auto token = parse_join_token(*text);
  if (!token)
    return token.error();
  if (auto why = has_key ? check_same_cluster(x, *token) : error{}; why || is_whole)
    return why;
  const auto member = member_named(member_text);
  if (!member)
    return member.error();
  const auto got = redeem_token(x, *token, *member);
  return got ? store_welcome(x, *got) : got.error();
}

expected<int> run_join(const program_names& program, const join_request& request) {
  const auto member = member_named(request.member);
  if (!member && !request.member.empty())
    return member.error();
  auto x = open_machine(program, request.options, [&member] {
    return member ? own_address_towards(*member) : expected<std::string>{member.error()};
  });
  if (!x)
    return x.error();
  if (auto why = fetch_missing(*x, request.member))
    return why;
  if (auto why = x->is_set_up && member ? add_seed(*x, *member) : error{})
    return why;
  if (const auto client = bring_up(*x); !client)
    return client.error();
  // With a copy of it, a clone of this machine could use the token again.
  ::unlink(x->places.claim_file().c_str());
  return EXIT_SUCCESS;
}

} // namespace

app_command join_command(program_names program) {
  const auto request = std::make_shared<join_request>();
  auto flags = setup_flags(request->options);
  flags.insert(
    flags.begin(),
    app_flag{
      "NODE", "HOST:PORT", "link address of a node of the cluster", &request->member});
  return {
    .name = "join",
    .about = "join a cluster with a token, and start a node on this machine",
    .flags = std::move(flags),
    .run
    = [program = std::move(program), request] { return run_join(program, *request); },
    .details
    = "It reads the token from the variable TROUPE_TOKEN, or from the standard input.\n"
      "'init' and the shell command 'token' print the whole command. If it fails, repeat it\n"
      "on the same machine. A second run keeps all keys, settings and data. It adds NODE to\n"
      "the addresses at which the node looks for its cluster."};
}

} // namespace troupe::apps
