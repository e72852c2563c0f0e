#include "router/backups/same_settings.hpp"

#include "router/backups/reasons.hpp"

#include <fmt/format.h>

namespace troupe::router {

namespace {

error refuse_settings(const std::string& why) { return fail(ec::invalid_config, why); }

} // namespace

error compare_settings(
  const std::string& own, const std::map<std::string, told_settings>& nodes) {
  const auto ours = nodes.find(own);
  if (ours == nodes.end())
    return fail(ec::wrong_state, fmt::format("{} is no member of the cluster", own));
  if (!ours->second)
    return refuse_settings(fmt::format("{}: {}", own, reason_of(ours->second.error())));
  for (const auto& [node, theirs] : nodes) {
    if (!theirs && theirs.error() == ec::not_found)
      return refuse_settings(fmt::format(
        "{} runs an earlier version, which makes no scheduled backups; upgrade it",
        node));
    if (!theirs && theirs.error() == ec::invalid_config)
      return refuse_settings(fmt::format("{}: {}", node, reason_of(theirs.error())));
    if (!theirs)
      continue;
    if (theirs->empty())
      return refuse_settings(fmt::format(
        "{} has no backup.to; give it the [backup] settings of {}", node, own));
    // A later version may have settings that this one does not know.
    for (const auto& [setting, value] : *ours->second)
      if (const auto found = theirs->find(setting);
          found != theirs->end() && found->second != value)
        return refuse_settings(fmt::format(
          "{} differs: {} has '{}', and {} has '{}'; make it equal on all nodes", setting,
          own, value, node, found->second));
  }
  return {};
}

} // namespace troupe::router
