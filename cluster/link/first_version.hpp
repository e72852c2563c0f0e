/// Tells the two releases apart that have link version 1.
///
/// This program works with nodes and shells of 0c2b9207, and not with those of 7d9aa6a.
/// Their hellos and welcomes are equal, byte for byte. Only the words differ with which they
/// refuse a version. So the greeter provokes such a refusal, by not offering version 1.
/// docs/internals/formats/link.md has the exchange.
#pragma once

#include "actors/base/error.hpp"
#include "cluster/link/frame.hpp"

#include <cstdint>
#include <string_view>

namespace troupe::cluster {

/// The first version that names its release without doubt.
inline constexpr std::uint32_t distinct_link_version = 2;

/// Whether a node of 7d9aa6a has refused the versions of a hello.
[[nodiscard]] bool is_of_7d9aa6a(const refuse& x);

/// Why there is no link with a node of 7d9aa6a. Both ends show it.
[[nodiscard]] error node_of_7d9aa6a();

/// A shell does not listen, so it cannot be asked in the handshake. Its first request shows
/// its release. Returns the answer to a client's message of a `type` that has no codec:
/// `unknown`, unless the client is of 7d9aa6a.
[[nodiscard]] error explain_unknown_type(std::string_view type, error unknown);

} // namespace troupe::cluster
