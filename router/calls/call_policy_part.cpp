#include "router/calls/call_policy_part.hpp"

#include "actors/os/read_text.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/founding/identity_store.hpp"
#include "router/calls/call_documents.hpp"
#include "router/calls/call_policy_actor.hpp"
#include "router/calls/rules_document_commands.hpp"
#include "router/calls/service_client.hpp"
#include "router/calls/service_commands.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace troupe::router {

namespace {

std::vector<parts::document> call_documents() {
  const auto to_policy = &parts::sent_to<call_policy_actor>;
  auto rules = checked_rules_document();
  rules.apply = to_policy;
  return {
    rules,
    {.name = service_document.name,
     .journal_kind = "service",
     .check = parts::parsed_by(&settings_changes::parse),
     .apply = to_policy,
     .shows_use = true},
    {.name = provider_document.name,
     .journal_kind = "provider",
     .check = parts::parsed_by(&registry::provider_controls::parse),
     .apply = to_policy,
     .shows_use = true}};
}

/// Fails with ec::not_found if the node has never had the texts.
expected<policy_texts> load_policy(disk& files) {
  const auto bytes = read_file(files, policy_path, policy_bytes_max);
  if (!bytes)
    return bytes.error();
  return policy_texts::decode(as_text(*bytes));
}

void prepare_call_policy(parts::environment& in) {
  auto stored = load_policy(*in.get<disk*>());
  if (!stored && stored.error() != ec::not_found)
    in.context.log.error(
      "the stored rules for calls cannot be used; this node refuses calls until it has "
      "reached the catalog",
      "why", stored.error());
  in.locator->put(
    std::make_shared<policy_texts>(stored ? std::move(*stored) : policy_texts{}));
}

call_policy_environment call_policy_environment_of(parts::environment& in) {
  const auto self = in.get<cluster::stored_identity>();
  const auto founders = in.get<cluster::charter>().founders;
  // The others may have finished the founding, and set rules, since an earlier life of this node.
  const auto is_first_life = self.incarnation == incarnation{}.next();
  return {
    .context = &in.context,
    .registry = in.get<registry::registry_actor>(),
    .router = in.get<const service_client_environment*>()->router,
    .catalog = in.get<data_client_actor>(),
    .file = in.get<policy_file_actor>(),
    .texts = in.get<std::shared_ptr<policy_texts>>(),
    .troubles = parts::alerts_of(*in.locator),
    .node = self.name.value(),
    .has_founded = is_first_life && std::ranges::count(founders, self.id) > 0};
}

std::vector<actors::child_spec> call_policy_children(parts::environment& in) {
  const auto file
    = [&in] { return in.spawn_blocking(make_policy_file, &in.context, in.get<disk*>()); };
  // To read the largest rules takes too long for the loop.
  const auto policy = [&in] {
    return in.spawn_blocking(make_call_policy, call_policy_environment_of(in));
  };
  return {in.child("call-policy-file", file), in.child("call-policy", policy)};
}

error run_rules(
  const parts::rpc_context& in, const parts::invocation& x,
  const parts::receiver<parts::shown>& to) {
  if (const auto done = run_document_action(rules_document, in, x, to))
    return *done;
  return fail(
    ec::invalid_argument, "unknown action '" + x.arguments.front()
                            + "'; use set, check, diff, rollback, show or history");
}

} // namespace

parts::part call_policy_part() {
  return {
    .name = "call-policy",
    .stage = parts::part_stage::member,
    .needs = {"registry", "router"},
    .prepare = prepare_call_policy,
    .children = call_policy_children,
    .commands
    = {{.name = "rules",
        .parameters = {{"ACTION", "", true}, {"FILE", actors::file_parameter}},
        .flags = {document_version_flag(), document_parsed_flag(), document_force_flag()},
        .about = "show or change the rules for calls on all nodes",
        .details
        = "rules set FILE       replaces the rules\n"
          "rules check FILE     looks for mistakes, and changes nothing\n"
          "rules diff [FILE]    compares them with a file, or with the version before\n"
          "rules rollback       goes back to the version before, or to --version N\n"
          "rules show           shows the rules, or those of --version N\n"
          "rules history        lists their versions\n"
          "'set' and 'check' warn of names that no provider has. To remove all rules, set an "
          "empty file with --force.\n"
          "With --parsed, 'show' prints what the rules contain as JSON.\n"
          "Rules choose the providers of calls, and say who may call. 'explain' shows "
          "what they do.",
        .effect = parts::command_effect::cluster,
        .run = run_rules},
       service_command()},
    .documents = call_documents(),
  };
}

} // namespace troupe::router
