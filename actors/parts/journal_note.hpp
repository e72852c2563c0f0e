/// Lets every part of a node say in the journal of the cluster what somebody has done.
///
/// The journal is in a later layer (`monitor/journal`). It publishes a `journal_writer`.
#pragma once

#include "actors/base/time.hpp"
#include "actors/parts/part.hpp"

#include <functional>
#include <string>
#include <utility>

namespace troupe::parts {

struct journal_note {
  std::string kind; ///< As `journal --kind` of the shell takes it.
  std::string text;
  std::string author{}; ///< Empty: nobody, or unknown.
  std::string node{};   ///< To which it happened. Empty: it concerns the whole cluster.
  std::string subject{};
  wall_point time{}; ///< The epoch: now.
};

/// Writes soon, and does not wait for it.
using journal_writer = std::function<void(journal_note)>;

/// Does nothing if the node has no journal yet.
inline void note(const locator& of, journal_note x) {
  if (const auto write = of.get<journal_writer>())
    write(std::move(x));
}

inline void note(const rpc_context& in, journal_note x) {
  note(*in.node->locator, std::move(x));
}

/// Returns who has asked: the name in the key, which is proven, or else `said`, what the asker
/// says.
[[nodiscard]] inline std::string
author_of(const rpc_context& in, const std::string& said) {
  return in.who.empty() ? said : in.who;
}

} // namespace troupe::parts
