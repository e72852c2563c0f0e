#include "router/calls/rules_document_commands.hpp"

#include "actors/engine/in_worker.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "registry/admin.pb.h"
#include "router/calls/call_documents.hpp"
#include "router/documents/admin.pb.h"
#include "router/rules/rule_file.hpp"
#include "router/rules/stored_rules.hpp"
#include "router/rules/unknown_names.hpp"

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

} // namespace

parts::document checked_rules_document() {
  return {
    .name = rules_document.name,
    .journal_kind = "rules",
    .check = parts::checked_by(check_call_rules),
    .shows_use = true,
    .warnings = warn_of_rules,
    .form = &rules_form};
}

} // namespace troupe::router
