#include "actors/base/bytes.hpp"
#include "actors/base/config_value.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/disk.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/os/posix_disk.hpp"
#include "actors/parts/command.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/rpc.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/keys/own_keys.hpp"
#include "cluster/link/handshake.hpp"
#include "cluster/link/parts.hpp"
#include "cluster/membership/messages.hpp"
#include "router/data/catalog_access.hpp"
#include "router/issuers/parts.hpp"
#include "router/join/admin.pb.h"
#include "router/join/seed_folder.hpp"
#include "router/join/token_line.hpp"
#include "router/join/token_registry.hpp"
#include "storage/catalog/genesis.hpp"

#include <cerrno>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <fmt/format.h>

namespace troupe::router {

namespace {

// The rpcs that make and redeem one-time join tokens, and the shell command `token`.

constexpr auto token_name_digits = std::size_t{8};
constexpr auto claim_bytes_min = std::size_t{16};

using tokens_change = std::function<error(token_registry&)>;
using tokens_changed = std::function<void(const error&)>;

error check_can_answer(const parts::rpc_context& in) {
  if (in.get<cluster::tls_keys*>() == nullptr)
    return fail(ec::wrong_state, "the nodes use no key, so a new node needs only --join");
  if (!in.get<data_client_actor>())
    return fail(ec::busy, "this node has not joined its cluster yet");
  return {};
}

/// Fails with ec::busy if somebody else changes the tokens meanwhile.
void change_tokens(
  const parts::rpc_context& in, const tokens_change& change, const tokens_changed& done) {
  const auto edit = [change](const storage::catalog_entry& x) -> expected<std::string> {
    auto tokens = token_registry::parse(x.value);
    if (auto why = change(tokens))
      return why;
    return tokens.text();
  };
  const auto written = [done](const catalog_written& x) {
    const auto is_conflict = x.status == storage::catalog_status::conflict;
    done(is_conflict ? fail(ec::busy, sentence_of(x.why)) : x.why);
  };
  // A third of the time, so that the caller hears why a step has failed.
  catalog_access{in, in.deadline / 3}.update(
    token_registry::entry, std::string{token_registry::entry}, 1, edit, written);
}

expected<apps::v1::JoinToken>
new_token(const parts::locator& locator, std::int64_t life_seconds) {
  const auto* keys = locator.get<cluster::tls_keys*>();
  const auto random = cluster::random_key();
  if (!random)
    return random.error();
  const auto name
    = "join-" + cluster::fingerprint_of(*random).substr(0, token_name_digits);
  const auto now = keys->now_seconds();
  const auto token
    = keys->keys()->make({cluster::key_role::join, name, now, now + life_seconds});
  if (!token)
    return token.error();
  auto result = apps::v1::JoinToken{};
  result.set_name(name);
  result.set_token(*token);
  result.set_expires(now + life_seconds);
  result.set_line(token_line(
    as_shell_word(program_invocation_short_name), *token,
    locator.get<cluster::member>().endpoints.link));
  return result;
}

void note_tokens(const parts::rpc_context& in, const apps::v1::MakeJoinTokens::Reply& x) {
  for (const auto& token : x.tokens())
    parts::note(
      in, {.kind = "keys",
           .text = "a machine can join with the token " + token.name(),
           .author = in.who,
           .subject = token.name()});
}

void make_tokens(
  const parts::rpc_context& in, const apps::v1::MakeJoinTokens& x,
  const parts::answer<apps::v1::MakeJoinTokens>& to) {
  if (auto why = check_can_answer(in))
    return to.fail(why);
  if (x.count() == 0 || x.count() > token_count_max)
    return to.fail(
      fail(ec::invalid_argument, fmt::format("ask for 1 to {} tokens", token_count_max)));
  if (x.life_seconds() == 0 || std::chrono::seconds{x.life_seconds()} > token_life_max)
    return to.fail(fail(ec::invalid_argument, "a token is valid for 1 s to 1 h"));
  auto reply = apps::v1::MakeJoinTokens::Reply{};
  for (auto i = 0U; i < x.count(); ++i) {
    auto token = new_token(*in.node->locator, x.life_seconds());
    if (!token)
      return to.fail(token.error());
    *reply.add_tokens() = std::move(*token);
  }
  const auto now = in.get<cluster::tls_keys*>()->now_seconds();
  const auto add = [reply, now](token_registry& tokens) {
    for (const auto& token : reply.tokens())
      if (auto why = tokens.add(token.name(), token.expires(), now))
        return why;
    return error{};
  };
  change_tokens(in, add, [in, to, reply](const error& why) {
    if (why)
      return to.fail(why);
    note_tokens(in, reply);
    to(reply);
  });
}

/// All but the name.
expected<apps::v1::RedeemJoinToken::Reply>
welcome_of(const parts::locator& locator, const std::vector<cluster::member>& members) {
  const auto genesis = storage::genesis_of(locator.get<cluster::charter>());
  if (!genesis)
    return genesis.error();
  auto result = apps::v1::RedeemJoinToken::Reply{};
  result.set_key_file(locator.get<cluster::tls_keys*>()->keys()->file());
  result.set_cluster_name(locator.get<cluster::local_identity>().cluster_name);
  result.set_shards(genesis->shard_count);
  result.set_replicas(genesis->replica_count);
  result.set_ack(to_string(genesis->timing.ack));
  const auto own = locator.get<cluster::member>().endpoints.link;
  result.add_seeds(own);
  for (const auto& x : members)
    if (
      present(x.state) && x.endpoints.link != own
      && std::cmp_less(result.seeds_size(), kept_seeds_max))
      result.add_seeds(x.endpoints.link);
  return result;
}

void redeem_among(
  const parts::rpc_context& in, const join_applicant& applicant,
  const std::vector<cluster::member>& members,
  const parts::answer<apps::v1::RedeemJoinToken>& to) {
  const auto& own = in.get<cluster::member>();
  auto named = std::vector{named_member{own.node.name.value(), own.endpoints.link, true}};
  for (const auto& x : members)
    named.push_back({x.node.name.value(), x.endpoints.link, present(x.state)});
  const auto name = std::make_shared<std::string>();
  const auto use = [=](token_registry& tokens) {
    const auto now = in.get<cluster::tls_keys*>()->now_seconds();
    const auto given = tokens.use(in.who, applicant, named, now);
    if (!given)
      return given.error();
    *name = *given;
    return error{};
  };
  change_tokens(in, use, [=](const error& why) {
    if (why == ec::unauthorized)
      in.node->context.log.warn("token refused", "link", applicant.link, "why", why);
    if (why)
      return to.fail(why);
    auto reply = welcome_of(*in.node->locator, members);
    if (!reply)
      return to.fail(reply.error());
    reply->set_name(*name);
    parts::note(
      in,
      {.kind = "keys",
       .text = fmt::format(
         "{} at {} got the cluster key with the token {}", *name, applicant.link, in.who),
       .author = in.who,
       .node = *name,
       .subject = *name});
    to(std::move(*reply));
  });
}

void redeem(
  const parts::rpc_context& in, const apps::v1::RedeemJoinToken& x,
  const parts::answer<apps::v1::RedeemJoinToken>& to) {
  if (auto why = check_can_answer(in))
    return to.fail(why);
  if (x.claim().size() < claim_bytes_min)
    return to.fail(fail(ec::invalid_argument, "the claim of the machine is too short"));
  const auto applicant = join_applicant{
    cluster::fingerprint_of(x.claim()), x.name(), x.name_is_chosen(), x.link()};
  in.request<cluster::membership_actor>(
    to, cluster::atom::members_v,
    [in, applicant, to](const std::vector<cluster::member>& members) {
      redeem_among(in, applicant, members, to);
    });
}

expected<apps::v1::MakeJoinTokens> ask_tokens(const parts::invocation& x) {
  auto count = std::uint32_t{1};
  auto life = std::chrono::milliseconds{token_life_max};
  if (x.has_flag("--count"))
    if (auto why = troupe::read_value(x.value_of("--count"), count))
      return fail(ec::invalid_argument, "--count: " + sentence_of(why));
  if (x.has_flag("--expires"))
    if (auto why = troupe::read_value(x.value_of("--expires"), life))
      return fail(ec::invalid_argument, "--expires: " + sentence_of(why));
  if (life < std::chrono::seconds{1} || life > token_life_max)
    return fail(ec::invalid_argument, "--expires: a token is valid for 1 s to 1 h");
  auto result = apps::v1::MakeJoinTokens{};
  result.set_count(count);
  result.set_life_seconds(
    static_cast<std::uint32_t>(std::chrono::ceil<std::chrono::seconds>(life).count()));
  return result;
}

parts::shown
view_tokens(const apps::v1::MakeJoinTokens::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table();
  for (const auto& token : x.tokens())
    text.add({{"", token.line()}});
  return {parts::to_json_array(x.tokens()), std::move(text)};
}

std::vector<parts::rpc> token_rpcs() {
  auto redeeming = parts::answering(redeem);
  redeeming.for_tokens = true;
  redeeming.print
    = [](const std::string&) { return std::string{}; }; // The claim is secret.
  return {parts::answering(make_tokens), std::move(redeeming)};
}

parts::command token_command() {
  return {
    .name = "token",
    .flags = {{"--count", "N"}, {"--expires", "TIME"}},
    .about = "print the command with which a further machine joins",
    .details
    = "Its token is valid once, for an hour or for the shorter time of --expires. "
      "Whoever uses it gets the cluster key.\n"
      "The token contains its name, such as join-3fa9c1d2, for 'revoke' and the journal.",
    .effect = parts::command_effect::cluster,
    .run = parts::showing(ask_tokens, view_tokens)};
}

// Keeps the files of `seed_folder.hpp` up to date. Blocks on the disk.
//
// Unlike the seed keeper of membership, it writes at once, because the first address decides
// whether this node may create a cluster. A failure does not end the node.

struct known_seeds {
  std::map<node_id, std::string> running; // The link addresses of other members.
  std::string written;

  [[nodiscard]] std::string text() const {
    auto addresses = std::vector<std::string>{};
    for (const auto& each : running)
      if (addresses.size() < kept_seeds_max)
        addresses.push_back(each.second);
    return seed_file_text(addresses);
  }
};

/// Spawn function.
/// @pre `context` outlives the actor.
cluster::member_listener::behavior_type make_seed_writer(
  cluster::member_listener::pointer self, const actors::actor_context* context,
  const std::shared_ptr<disk>& folder, const node_id& own, const cluster_id& of,
  const cluster::membership_actor& membership) {
  actors::install_defaults(self, context);
  if (
    auto why
    = replace_file(*folder, cluster_id_file_name, as_bytes(to_string(of) + "\n")))
    context->log.warn(
      "the id of the cluster cannot be stored in join.seeds_dir", "why", render(why));
  self->send(
    membership,
    cluster::subscribe_members{caf::actor_cast<cluster::member_listener>(self)});
  const auto known = std::make_shared<known_seeds>();
  return {[=](const cluster::member_news& x) {
    if (x.about.node.id == own)
      return;
    if (!present(x.about.state)) {
      // It may return, so it stays in the file until another change.
      known->running.erase(x.about.node.id);
      return;
    }
    known->running.insert_or_assign(x.about.node.id, x.about.endpoints.link);
    const auto text = known->text();
    if (text == known->written)
      return;
    if (auto why = replace_file(*folder, seed_file_name, as_bytes(text)))
      context->log.warn(
        "the addresses of members cannot be stored in join.seeds_dir", "why",
        render(why));
    else
      known->written = text;
  }};
}

error check_seed_folder(const config_set& config) {
  const auto& folder = config.of<join_config>().seeds_dir;
  if (folder.empty())
    return {};
  const auto seeds = read_seed_folder(folder);
  return seeds ? error{} : seeds.error();
}

void add_kept_seeds(parts::environment& in) {
  const auto& folder = in.config_of<join_config>().seeds_dir;
  if (folder.empty())
    return;
  const auto kept = read_seed_folder(folder);
  if (kept && kept->empty())
    return;
  auto founding = in.get<cluster::founding_config>();
  auto seeds = in.get<cluster::seed_list>();
  // The cluster that this node would create alone exists already, or that cannot be ruled out.
  if (founding.founders.size() == 1)
    founding.founders.clear();
  const auto own = in.get<cluster::member>().endpoints.link;
  if (!kept)
    in.context.log.error("the seeds cannot be read", "why", kept.error());
  for (const auto& x : kept ? *kept : std::vector<std::string>{})
    if (x != own && !has_element(seeds.addresses, x)) {
      seeds.addresses.push_back(x);
      founding.seeds.push_back(x);
    }
  in.locator->put(std::move(founding));
  in.locator->put(std::move(seeds));
}

std::vector<actors::child_spec> join_children(parts::environment& in) {
  const auto folder = in.config_of<join_config>().seeds_dir;
  if (folder.empty())
    return {};
  const auto start = [&in, folder](caf::actor_system&) {
    return expected<actors::child_handle>{in.spawn_blocking(
      make_seed_writer, &in.context,
      std::shared_ptr<disk>{std::make_shared<actors::posix_disk>(folder)},
      in.get<cluster::member>().node.id, in.get<cluster::charter>().cluster,
      in.get<cluster::membership_actor>())};
  };
  return {{"seed-writer", start}};
}

} // namespace

parts::part join_part() {
  return {
    .name = "join",
    .stage = parts::part_stage::member,
    .needs = {"membership", "data"},
    .config = {schema_of<join_config>()},
    .prepare = add_kept_seeds,
    .children = join_children,
    .rpcs = token_rpcs(),
    .commands = {token_command()},
    .check_files = check_seed_folder,
  };
}

} // namespace troupe::router
