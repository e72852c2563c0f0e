/// How a node refuses a process that runs with a copy of another process's data directory, and
/// how that process recognises the refusal.
///
/// A refusal consists of a code and a sentence, and `ec::stale_incarnation` has other uses. So
/// the sentences are part of the protocol (docs/internals/formats/link.md).
#pragma once

#include "actors/base/error.hpp"
#include "cluster/model/peer.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace troupe::cluster {

enum class copy_sign : std::uint8_t {
  ended,       ///< A later incarnation is known.
  used_twice,  ///< Another process has had this incarnation.
  still_lives, ///< An earlier incarnation still answers, at another address.
};

/// Tells a process from one that runs with a copy of its data directory.
struct process_mark {
  troupe::incarnation incarnation;
  std::uint64_t process = 0;
};

/// `detail` is appended to the sentence.
[[nodiscard]] error
refuse_copy(const peer_identity& who, copy_sign sign, const std::string& detail);

/// Returns why `self` was taken for a copy; none if the error has another reason.
[[nodiscard]] std::optional<copy_sign>
copy_sign_in(const error& why, const peer_identity& self);

} // namespace troupe::cluster
