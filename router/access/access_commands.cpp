#include "router/access/access_commands.hpp"

#include "actors/access/rights.hpp"
#include "actors/os/read_text.hpp"
#include "actors/parts/part.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "router/documents/document_commands.hpp"

#include <string>
#include <utility>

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

} // namespace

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

} // namespace troupe::router
