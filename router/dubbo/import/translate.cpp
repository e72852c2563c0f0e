#include "router/dubbo/import/translate.hpp"

#include "router/dubbo/import/draft.hpp"

#include <fmt/format.h>

namespace troupe::dubbo {

namespace {

constexpr auto key_bytes_max = std::size_t{256};

document_head head_of(const yaml_value& x, bool has_tags, draft& out) {
  const auto version = out.text_of(x["configVersion"]);
  if (!version.empty() && version != "v2.7" && version != "v3.0" && version != "v3.1")
    out.omit(x["configVersion"], "'configVersion' must be v2.7, v3.0 or v3.1");
  const auto scope = out.text_of(x["scope"]);
  if (!scope.empty() && scope != "service" && scope != "application")
    out.omit(x["scope"], "'scope' must be service or application");
  if (const auto priority = out.text_of(x["priority"]);
      !priority.empty() && priority != "0")
    out.note(
      x["priority"],
      "'priority' is not used: tag rules come first, then rules of services, then those of applications");
  auto result = document_head{
    .key = out.text_of(x["key"]),
    .is_of_application = has_tags || scope == "application",
    .enabled = out.truth_of(x["enabled"], true),
    .force = out.truth_of(x["force"], false)};
  if (result.key.empty() || result.key.size() > key_bytes_max)
    out.omit(
      x, "the rule needs a 'key' of at most 256 bytes: its service or application");
  else if (
    result.key.ends_with(".condition-router") || result.key.ends_with(".tag-router")
    || result.key.ends_with(".configurators"))
    out.omit(x["key"], "'key' is the name of a znode; remove its last part");
  else if (scope.empty() && !has_tags && out.hints().services.contains(result.key))
    out.omit(x["key"], "'key' is an application, so the rule needs 'scope: application'");
  else if (!result.is_of_application)
    result.services = {out.service_of(x["key"])};
  else if (out.hints().services.contains(result.key))
    result.services = out.hints().services.at(result.key);
  if (has_tags)
    result.rank = router_rank::tag;
  else if (result.is_of_application)
    result.rank = result.services.empty() ? router_rank::consumer_application
                                          : router_rank::provider_application;
  return result;
}

std::string other_kind(const yaml_value& x) {
  if (!x["script"].is_null())
    return "a script rule; write it in Lua, as 'script' of a rule";
  if (!x["affinityAware"].is_null())
    return "an affinity rule; the condition '=> tag.KEY=$tag.KEY' is similar, but has no ratio";
  if (!x["apiVersion"].is_null())
    return "a mesh rule; write its routes as conditions";
  return "this is no rule of Dubbo: it has no 'conditions', 'tags' or 'configs'";
}

void translate_document(const yaml_value& x, draft& out) {
  const auto& list = !x["conditions"].is_null() ? x["conditions"]
                     : !x["tags"].is_null()     ? x["tags"]
                                                : x["configs"];
  if (list.is_null())
    return out.omit(x, other_kind(x));
  const auto before = out.omissions();
  // `runtime` and `dynamic` say how Dubbo caches and stores a rule.
  out.expect_keys(
    x, {"configVersion", "scope", "key", "enabled", "force", "priority", "runtime",
        "dynamic", list.key});
  const auto head = head_of(x, list.key == "tags", out);
  const auto is_empty = out.list_of(list).empty();
  if (out.omissions() != before)
    return;
  if (list.key == "tags" && (is_empty || !head.enabled))
    out.note(
      list,
      R"(Dubbo still routes by static tags; for these, write a rule with tag = "dubbo.tag" and attached = "dubbo.tag")");
  if (is_empty)
    out.note(list, "the list is empty");
  else if (list.key == "conditions")
    translate_conditions(list, head, out);
  else if (list.key == "tags")
    translate_tags(list, head, out);
  else
    translate_configs(list, head, out);
}

} // namespace

expected<translation>
translate(const std::vector<yaml_file>& files, const import_hints& hints) {
  auto out = draft{hints};
  auto unused = hints.services;
  for (const auto& file : files) {
    const auto documents = read_yaml(file.text, file.path);
    if (!documents)
      return documents.error();
    if (documents->empty())
      return fail(ec::invalid_argument, file.path + ":1: the file has no rules");
    out.begin_file(file.path);
    for (const auto& x : *documents) {
      translate_document(x, out);
      unused.erase(x["key"].text);
      if (out.is_full())
        return fail(
          ec::invalid_argument, fmt::format(
                                  "{}:{}: an import makes at most {} rules and settings",
                                  file.path, x.line, draft::results_max));
    }
  }
  auto result = out.finish();
  for (const auto& x : unused)
    result.remarks.push_back(
      fmt::format("--application: note: no rule has the key '{}'", printable(x.first)));
  return result;
}

} // namespace troupe::dubbo
