#include "router/calls/call_policy_part.hpp"

#include "actors/os/read_text.hpp"
#include "router/calls/call_documents.hpp"
#include "router/calls/call_policy_actor.hpp"
#include "router/calls/service_client.hpp"
#include "router/calls/service_commands.hpp"
#include "router/rules/rule_file.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::apps {

namespace {

void check_call_rules(
  const parts::asked&, const std::string& text,
  const std::function<void(const error&)>& done) {
  const auto rules = parse_rule_file(text, "line");
  if (!rules)
    return done(rules.error());
  const auto findings = rule_findings(*rules, "line");
  done(findings.empty() ? error{} : fail(ec::invalid_argument, findings));
}

std::vector<parts::document> call_documents() {
  const auto to_policy = &parts::sent_to<call_policy_actor>;
  return {
    {.name = rules_document.name,
     .journal_kind = "rules",
     .check = check_call_rules,
     .apply = to_policy,
     .shows_use = true},
    {.name = service_document.name,
     .journal_kind = "service",
     .check = parts::parsed_by(&router::settings_changes::parse),
     .apply = to_policy,
     .shows_use = true},
    {.name = provider_document.name,
     .journal_kind = "provider",
     .check = parts::parsed_by(&registry::provider_controls::parse),
     .apply = to_policy,
     .shows_use = true}};
}

std::vector<actors::child_spec> call_policy_children(parts::environment& in) {
  const auto start = [&in](caf::actor_system& engine) -> expected<actors::child_handle> {
    const auto actor = engine.spawn(
      make_call_policy, &in.context, in.board->get<registry::registry_actor>(),
      in.board->get<const router::service_client_environment*>()->router);
    in.board->put(actor);
    return actors::child_handle{actor};
  };
  return {{"call-policy", start}};
}

error run_rules(
  const parts::asked& in, const parts::invocation& x,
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
    .children = call_policy_children,
    .commands
    = {{.name = "rules",
        .parameters = {{"ACTION", "", true}, {"FILE", file_parameter}},
        .flags = {document_version_flag(), document_parsed_flag()},
        .about = "show or change the rules for calls on all nodes",
        .details
        = "rules set FILE       replaces the rules\n"
          "rules check FILE     looks for mistakes, and changes nothing\n"
          "rules diff [FILE]    compares them with a file, or with the version before\n"
          "rules rollback       goes back to the version before, or to --version N\n"
          "rules show           shows the rules, or those of --version N\n"
          "rules history        lists their versions\n"
          "With --parsed, 'show' prints what the rules contain as JSON.\n"
          "Rules choose the providers of calls, and say who may call. 'explain' shows "
          "what they do.",
        .effect = parts::command_effect::cluster,
        .run = run_rules},
       service_command(),
       provider_command()},
    .documents = call_documents(),
  };
}

} // namespace troupe::apps
