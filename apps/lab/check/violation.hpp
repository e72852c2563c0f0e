/// A violated property, and the operations that prove the violation.
#pragma once

#include "apps/lab/check/history.hpp"

#include <string>
#include <vector>

namespace troupe::lab {

struct violation {
  std::string property;
  std::string what;          ///< A sentence.
  history operations{};      ///< The few that are involved.
  std::string explanation{}; ///< More lines for people; may be empty.
};

using violations = std::vector<violation>;

/// "PROPERTY: SENTENCE", and the operations on lines of their own.
[[nodiscard]] std::string to_string(const violation& x);

/// The properties of histories, as scenarios and reports name them
/// (docs/internals/testing.md).
namespace property {
inline constexpr auto linearizable = "linearizable";
inline constexpr auto nothing_lost = "nothing_lost";
inline constexpr auto nothing_twice = "nothing_twice";
inline constexpr auto nothing_invented = "nothing_invented";
inline constexpr auto ordered = "ordered";
inline constexpr auto sessions = "sessions";
inline constexpr auto fresh = "fresh";
inline constexpr auto one_master = "one_master";
} // namespace property

} // namespace troupe::lab
