#include "actors/engine/in_worker.hpp"
#include "actors/os/read_text.hpp"
#include "actors/parts/document.hpp"
#include "cluster/founding/founding.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "registry/admin.pb.h"
#include "router/calls/call_policy_actor.hpp"
#include "router/calls/parts.hpp"
#include "router/calls/policy_texts.hpp"
#include "router/calls/service_client.hpp"
#include "router/documents/admin.pb.h"
#include "router/rules/rule_file.hpp"
#include "router/rules/rule_names.hpp"
#include "router/rules/stored_rules.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::router {

namespace {

// What `rules set`, `rules check` and `rules rollback` examine before the rules change.

using rule_list = std::vector<routing_rule>;
using warned = std::function<void(std::vector<std::string>)>;

error check_call_rules(const std::string& text) {
  const auto rules = parse_rule_file(rules_as_written(text), "line");
  if (!rules)
    return rules.error();
  if (const auto findings = rule_findings(*rules, "line"); !findings.empty())
    return fail(ec::invalid_argument, findings);
  const auto stored = rules_to_store(text);
  return stored ? error{} : stored.error();
}

std::vector<known_provider_names> names_in(const registry::v1::ServicesQuery::Reply& x) {
  auto result = std::vector<known_provider_names>{};
  for (const auto& row : x.providers()) {
    result.push_back(
      {row.service(), row.node(), {row.methods().begin(), row.methods().end()}, {}});
    for (const auto& field : row.routable())
      result.back().fields.push_back(field.substr(field.rfind('.') + 1));
    result.back().tags.assign(row.tags().begin(), row.tags().end());
    result.back().other_names.assign(row.other_nodes().begin(), row.other_nodes().end());
    result.back().other_names.push_back(row.name());
  }
  return result;
}

/// Adds a warning for each rule that nodes of an earlier version will leave out.
void warn_of_earlier_nodes(
  const parts::rpc_context& in, const rule_list& rules, std::vector<std::string> so_far,
  const warned& done) {
  if (std::ranges::none_of(rules, needs_second_syntax))
    return done(std::move(so_far));
  constexpr auto answer_within = duration{std::chrono::seconds{1}};
  auto probe = apps::v1::CheckDocument{};
  probe.set_name(std::string{rules_document.name});
  probe.set_text("[[rule]]\nname = 'probe'\ncondition = 'attached.a=b =>'\n");
  probe.set_without_warnings(true);
  const auto earlier = std::make_shared<std::set<std::string>>();
  cluster::ask_all<apps::v1::CheckDocument>(
    in, probe, answer_within,
    [earlier](
      const std::string& node, const expected<apps::v1::CheckDocument::Reply>& x) {
      if (!x && x.error() == ec::invalid_argument)
        earlier->insert(node);
    },
    [earlier, rules, so_far = std::move(so_far), done](const error&) mutable {
      for (const auto& x : rules)
        if (!earlier->empty() && x.enabled && needs_second_syntax(x))
          so_far.push_back(fmt::format(
            "line:{}:{}: warning: rule '{}': calls from {} ignore it, until these nodes "
            "run this version of troupe",
            x.at.line, x.at.column, x.name, fmt::join(*earlier, ", ")));
      done(std::move(so_far));
    });
}

void warn_of_rules(
  const parts::rpc_context& in, const std::string& text, const warned& done) {
  using findings = std::pair<rule_list, std::vector<std::string>>;
  in.ask(
    registry::v1::ServicesQuery{},
    [in, text, done](const expected<registry::v1::ServicesQuery::Reply>& found) {
      const auto look = [text, found] {
        auto result = findings{};
        if (auto parsed = parse_rule_file(rules_as_written(text), "line"))
          result.first = std::move(*parsed);
        if (found)
          for (const auto& x : unknown_names(result.first, names_in(*found)))
            result.second.push_back("line:" + x);
        return result;
      };
      actors::in_worker<findings>(
        in.self, in.node->context, actors::kind_of_check(in.is_viewer), look,
        [in, done](expected<findings> x) {
          if (!x)
            return done({sentence_of(x.error())});
          warn_of_earlier_nodes(in, x->first, std::move(x->second), done);
        });
    });
}

error check_stored_rules(const std::string& stored) {
  const auto loaded = load_rules(stored);
  return loaded ? error{} : loaded.error();
}

constexpr auto rules_form
  = parts::document_form{rules_to_store, rules_as_written, check_stored_rules};

/// Without `apply`.
parts::document checked_rules_document() {
  return {
    .name = rules_document.name,
    .journal_kind = "rules",
    .check = parts::checked_by(check_call_rules),
    .shows_use = true,
    .warnings = warn_of_rules,
    .form = &rules_form};
}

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
    .alerts = parts::alerts_of(*in.locator),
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
