/// What is wrong with a sick node, and the text that tells an operator.
#pragma once

#include "actors/base/time.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::sickness {

/// An earlier cause can produce the later ones, so a node names the first that it finds.
enum class cause : std::uint8_t {
  sync_hangs,
  load_hangs,
  little_cpu,
  link_cut,
  link_breaks,
  link_slow,
  slow_syncs,
  slow_loads,
  merges_behind,
  applier_stalls,
};

struct symptom {
  cause what = cause::sync_hangs;
  duration own{};                   ///< The time that this node takes.
  duration usual{};                 ///< The time that its peers take.
  std::vector<std::string> peers{}; ///< The names of the other ends of its bad links.
  std::string why{};                ///< Why a link has last broken.
};

/// Returns the text of the alert about the node with the name `node`.
[[nodiscard]] std::string describe(const symptom& x, const std::string& node);

/// The text of the alert once the symptoms have ended.
[[nodiscard]] std::string describe_recovery(const symptom& last, const std::string& node);

} // namespace troupe::sickness
