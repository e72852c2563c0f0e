#include "actors/access/rights.hpp"
#include "actors/base/containers.hpp"
#include "actors/os/read_text.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/part.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/keys/client_keys.hpp"
#include "cluster/keys/issuer_file.hpp"
#include "cluster/keys/own_keys.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "router/access/admin.pb.h"
#include "router/access/keys_actor.hpp"
#include "router/data/catalog_access.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/documents/document_commands.hpp"
#include "router/issuers/parts.hpp"

#include <chrono>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

namespace {

using actors::rights_list;

expected<std::string> change_rights(const std::string& text, const parts::invocation& x) {
  auto rights = rights_list::parse(text);
  if (!rights)
    return rights.error();
  const auto& name = x.arguments[1];
  if (x.arguments.front() == "unset") {
    if (auto wrong = rights->unset(name))
      return wrong;
    return rights->text();
  }
  for (auto i = std::size_t{2}; i < x.arguments.size(); ++i)
    if (auto wrong = rights->set(name, x.arguments[i]))
      return wrong;
  return rights->text();
}

/// Without keys, nobody has a name.
error check_that_keys_are_used(const parts::rpc_context& in) {
  return in.get<cluster::tls_keys*>() != nullptr
           ? error{}
           : fail(
             ec::wrong_state,
             "the nodes use no key, so everybody may do everything; see 'troupe key init'");
}

error run_rights(
  const parts::rpc_context& in, const parts::invocation& x,
  const parts::receiver<parts::shown>& to) {
  const auto& action = x.arguments.front();
  const auto count = x.arguments.size();
  if ((action == "set" && count > 2) || (action == "unset" && count == 2)) {
    if (auto why = check_that_keys_are_used(in))
      return why;
    edit_document(
      rights_document, in, x,
      [x](const std::string& text) { return change_rights(text, x); }, to);
    return {};
  }
  if (count == 1 && action != "set" && action != "check")
    if (const auto done = run_document_action(rights_document, in, x, to))
      return *done;
  return fail(
    ec::invalid_argument,
    "write 'rights set NAME RIGHT=PATTERNS', 'rights unset NAME', 'rights show', 'rights "
    "history', 'rights diff' or 'rights rollback'");
}

error run_issuers(
  const parts::rpc_context& in, const parts::invocation& x,
  const parts::receiver<parts::shown>& to) {
  if (x.arguments.front() == "set")
    if (auto why = check_that_keys_are_used(in))
      return why;
  if (const auto done = run_document_action(issuers_document, in, x, to))
    return *done;
  return fail(
    ec::invalid_argument, "unknown action '" + x.arguments.front()
                            + "'; use set, check, diff, rollback, show or history");
}

parts::command rights_command() {
  return {
    .name = "rights",
    .parameters = {{"ACTION", "", true}, {"NAME"}, {.name = "RIGHT", .repeated = true}},
    .flags = {document_version_flag()},
    .about = "show or change what single people and programs may do",
    .details
    = "rights set NAME read=cart:*,order:* write=cart:* call=mall.*\n"
      "                       changes rights of the key NAME; other rights of it stay\n"
      "rights unset NAME      removes its line: it has all rights of its role again\n"
      "rights show            shows all lines\n"
      "rights history         lists the versions\n"
      "rights diff            shows the last change\n"
      "rights rollback        goes back to the version before, or to --version N\n"
      "The rights are read and write with keys of data, call and provide with services, "
      "and operate with "
      "the methods that the log shows for changes of the cluster. * stands for any text, also "
      "in NAME. A name with a line has no other rights than those in it. They apply at once, "
      "also to open connections. The NAME group:GROUP@ISSUER adds rights to the users of an "
      "issuer who are in this group.",
    .effect = parts::command_effect::cluster,
    .run = run_rights};
}

parts::command issuers_command() {
  return {
    .name = "issuers",
    .parameters = {{"ACTION", "", true}, {"FILE", actors::file_parameter}},
    .flags = {document_version_flag(), document_force_flag()},
    .about = "show or change whose tokens (JWT) the ports for Redis and HTTP accept",
    .details
    = "issuers set FILE       replaces the issuers\n"
      "issuers check FILE     looks for mistakes, tries to fetch the keys, and changes nothing\n"
      "issuers diff [FILE]    compares them with a file, or with the version before\n"
      "issuers rollback       goes back to the version before, or to --version N\n"
      "issuers show           shows the issuers, or those of --version N\n"
      "issuers history        lists their versions\n"
      "To remove all issuers, set an empty file with --force.\n"
      "The users of an issuer may only do what 'rights' gives them.",
    .effect = parts::command_effect::cluster,
    .run = run_issuers};
}

using namespace std::chrono_literals;

constexpr auto key_deadline = duration{5s};

void prepare_keys(parts::environment& in) {
  const auto* keys = in.get<cluster::tls_keys*>();
  if (keys == nullptr)
    return;
  const auto checks = client_checks{
    std::make_shared<actors::rights_store>(),
    std::make_shared<cluster::client_gate>(
      *keys, in.context, in.config_of<cluster::token_config>())};
  if (const auto why = load_checks(*in.get<disk*>(), checks))
    in.context.log.error(
      "the stored permissions cannot be used; keys of people and programs permit nothing until "
      "this node has reached the catalog",
      "why", why);
  in.locator->put(checks.rights);
  in.locator->put(checks.gate);
}

std::vector<actors::child_spec> keys_children(parts::environment& in) {
  auto* keys = in.get<cluster::tls_keys*>();
  if (keys == nullptr)
    return {};
  const auto spawn = [&in, keys] {
    const auto founders = in.get<cluster::charter>().founders;
    const auto is_founder = has_element(founders, in.get<cluster::stored_identity>().id);
    return in.spawn_blocking(
      make_keys, &in.context,
      keys_files{in.get<disk*>(), in.get<cluster::key_file_path>()}, keys,
      client_checks{
        in.get<std::shared_ptr<actors::rights_store>>(),
        in.get<std::shared_ptr<cluster::client_gate>>()},
      is_founder);
  };
  return {in.child("keys", spawn)};
}

// The rights come last, because a new node gives nobody any until then.
std::vector<parts::document> access_documents() {
  const auto to_keys = &parts::sent_to<keys_actor>;
  const auto parse_issuers
    = [](const std::string& text) { return cluster::parse_issuer_file(text, "line"); };
  return {
    {.name = revoked_keys, .journal_kind = "keys", .apply = to_keys},
    {.name = issuers_document.name,
     .journal_kind = "keys",
     .check = parts::parsed_by(parse_issuers),
     .apply = to_keys,
     .warnings = issuer_warnings},
    {.name = rights_document.name,
     .journal_kind = "keys",
     .check = parts::parsed_by(&actors::rights_list::parse),
     .apply = to_keys}};
}

void record_keys(
  const parts::rpc_context& in, const std::string& node, std::string text) {
  parts::note(
    in, {.kind = "keys",
         .text = std::move(text),
         .author = in.who,
         .node = node,
         .subject = node.empty() ? "keys" : node});
}

const auto no_key = fail(ec::wrong_state, "the nodes use no key");

void replace(
  const parts::rpc_context& in, const apps::v1::ReplaceClusterKey& x,
  const parts::answer<apps::v1::ReplaceClusterKey>& to) {
  if (in.get<cluster::tls_keys*>() == nullptr)
    return to.fail(no_key);
  const auto keys = in.get<keys_actor>();
  if (!keys)
    return to.fail(fail(ec::wrong_state, "it has not joined its cluster yet"));
  in.self->request(keys, in.deadline, caf::put_atom_v, x.key_file())
    .then(
      [in, to](caf::ok_atom) {
        const auto name = in.get<cluster::stored_identity>().name.value();
        record_keys(in, name, name + " uses other cluster keys now");
        to({});
      },
      to.failed());
}

void list_users(
  const parts::rpc_context& in, const apps::v1::KeyUsersQuery&,
  const parts::answer<apps::v1::KeyUsersQuery>& to) {
  const auto* keys = in.get<cluster::tls_keys*>();
  if (keys == nullptr)
    return to.fail(no_key);
  auto reply = apps::v1::KeyUsersQuery::Reply{};
  for (const auto& [x, used_at] : keys->uses()) {
    if (keys->refusal_of(x))
      continue;
    auto& row = *reply.add_users();
    row.set_name(x.name);
    row.set_role(std::string{cluster::to_string(x.role)});
    row.set_cluster_key(x.cluster_key);
    row.set_issued(x.issued);
    row.set_expires(x.expires);
    row.set_idle_seconds(keys->now_seconds() - used_at);
  }
  to(std::move(reply));
}

/// The lines that are still needed beside a new one for `name`: not those about keys that ended
/// with their cluster key.
std::string
without(const std::string& text, const std::string& name, const cluster::key_ring& keys) {
  const auto known = keys.cluster_keys();
  auto result = std::string{};
  auto lines = std::istringstream{text};
  for (auto line = std::string{}; std::getline(lines, line);) {
    const auto cluster_key = line.substr(line.rfind(' ') + 1);
    if (!line.starts_with(name + " ") && has_element(known, cluster_key))
      result += line + "\n";
  }
  return result;
}

/// Adds a name to the text in the catalog, unless somebody else changes it meanwhile.
void revoke(
  const parts::rpc_context& in, const apps::v1::RevokeKeys& x,
  const parts::answer<apps::v1::RevokeKeys>& to) {
  const auto* keys = in.get<cluster::tls_keys*>();
  if (keys == nullptr)
    return to.fail(no_key);
  if (!in.get<data_client_actor>())
    return to.fail(parts::not_joined());
  if (!cluster::is_key_name(x.name()))
    return to.fail(
      fail(ec::invalid_argument, "'" + x.name() + "' cannot be the name of a key"));
  const auto ring = keys->keys();
  const auto line = x.name() + " " + std::to_string(keys->now_seconds()) + " "
                    + ring->cluster_keys().front() + "\n";
  const auto text = std::make_shared<std::string>();
  const auto add_line = [=](const storage::catalog_entry& entry) {
    *text = without(entry.value, x.name(), *ring) + line;
    return *text;
  };
  catalog_access{in, key_deadline}.update(
    revoked_keys, std::string{revoked_keys}, 1, add_line, [=](const catalog_written& y) {
      if (y.why)
        return to.fail(y.why);
      record_keys(in, {}, "all keys of " + x.name() + " that exist now are refused");
      keys->revoked().read(*text); // The others learn of it in a moment.
      to({});
    });
}

expected<apps::v1::RevokeKeys> ask_revocation(const parts::invocation& x) {
  auto result = apps::v1::RevokeKeys{};
  result.set_name(x.arguments[0]);
  return result;
}

parts::shown
view_revocation(const apps::v1::RevokeKeys::Reply&, const parts::invocation& x) {
  const auto& name = x.arguments[0];
  return {
    parts::json_text(name),
    parts::one_line("all keys of " + name + " that exist now are refused")};
}

} // namespace

parts::part keys_part() {
  return {
    .name = "keys",
    .stage = parts::part_stage::member,
    .needs = {"data"},
    .config = {schema_of<cluster::token_config>()},
    .prepare = prepare_keys,
    .children = keys_children,
    .rpcs
    = {parts::answering(revoke), parts::among_nodes(parts::answering(replace)),
       parts::read_only(list_users)},
    .commands
    = {{.name = "revoke",
        .parameters = {{"NAME", "", true}},
        .about = "refuse all keys of a person or program that exist now",
        .details = "Connections with these keys end. A key that 'troupe key make' makes later "
                   "is valid.",
        .effect = parts::command_effect::cluster,
        .run = parts::showing(ask_revocation, view_revocation)},
       rights_command(),
       issuers_command()},
    .documents = access_documents(),
  };
}

} // namespace troupe::router
