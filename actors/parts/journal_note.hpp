/// Lets every part (module) of a node add entries to the journal, the cluster's audit log.
/// The journal is in a higher layer (`monitor/journal`), so it publishes a `journal_writer` in
/// `locator`, the node's service locator.
#pragma once

#include "actors/base/time.hpp"
#include "actors/parts/part.hpp"

#include <functional>
#include <string>
#include <utility>

namespace troupe::parts {

struct journal_note {
  std::string kind;      ///< The category, by which the command `journal --kind` filters.
  std::string text;      ///< What has happened, for people.
  std::string author{};  ///< Who has caused the event. Empty: nobody, or unknown.
  std::string node{};    ///< The affected node. Empty: the whole cluster.
  std::string subject{}; ///< The name of the affected object, if any.
  wall_point time{};     ///< The default means now.
};

/// Writes an entry asynchronously.
using journal_writer = std::function<void(journal_note)>;

/// Adds `x` to the journal. Does nothing if the node has no journal yet.
inline void note(const locator& of, journal_note x) {
  if (const auto write = of.get<journal_writer>())
    write(std::move(x));
}

inline void note(const rpc_context& in, journal_note x) {
  note(*in.node->locator, std::move(x));
}

/// Returns the authenticated name of the caller, or else `said`, the name that the caller claims.
[[nodiscard]] inline std::string
author_of(const rpc_context& in, const std::string& said) {
  return in.who.empty() ? said : in.who;
}

} // namespace troupe::parts
