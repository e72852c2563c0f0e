#include "router/join/token_rpcs.hpp"

#include "actors/base/config_value.hpp"
#include "actors/parts/journal_note.hpp"
#include "cluster/keys/own_keys.hpp"
#include "cluster/link/handshake.hpp"
#include "cluster/membership/messages.hpp"
#include "router/data/catalog_access.hpp"
#include "router/join/admin.pb.h"
#include "router/join/seed_folder.hpp"
#include "router/join/token_line.hpp"
#include "router/join/token_registry.hpp"
#include "storage/catalog/genesis.hpp"

#include <cerrno>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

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

} // namespace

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

} // namespace troupe::router
