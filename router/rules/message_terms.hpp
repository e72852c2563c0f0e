/// Combines what applies to the messages for a method: the overrides of operators, the method's
/// option `delivery`, the node's settings, and the defaults. A *message* is a call that an outbox
/// (a durable queue) repeats for an entity or a job.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

class choice_table;

inline constexpr auto message_deadline_max
  = std::chrono::milliseconds{std::chrono::hours{24}};
inline constexpr auto give_up_after_max
  = std::chrono::milliseconds{std::chrono::days{365}};

/// The calls of an entity wait behind its message. A plain service may wait for the outside world.
inline constexpr auto entity_message_deadline = duration{std::chrono::seconds{10}};
inline constexpr auto plain_message_deadline = duration{std::chrono::minutes{5}};

enum class term_source : std::uint8_t {
  usual,
  node,          ///< `outbox.deadline`
  option,        ///< In the .proto file.
  service_set,   ///< `service set`
  call_deadline, ///< `service set deadline=`, which is longer than the message's.
};

struct message_terms {
  duration deadline{}; ///< Of one attempt.
  duration
    give_up_after{}; ///< 0: `outbox.failing_max` for exceptions, and never for timeouts.
  std::uint32_t at_once = 0; ///< At each provider. 0: no limit.
  bool is_for_entity = false;
  term_source deadline_from = term_source::usual;
  term_source give_up_from = term_source::usual;
  term_source at_once_from = term_source::usual;
};

/// @param of_node `outbox.deadline`, if it is set.
[[nodiscard]] message_terms message_terms_of(
  const choice_table& routes, std::string_view method, std::optional<duration> of_node);

/// One line for people: "deadline 2 min (the method's option), ...".
[[nodiscard]] std::string describe(const message_terms& x);

} // namespace troupe::router
