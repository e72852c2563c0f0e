#include "router/rules/message_terms.hpp"

#include "actors/base/config.hpp"
#include "router/rules/choice_table.hpp"

#include <tuple>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

std::string_view source_text(term_source x) {
  switch (x) {
    case term_source::usual:
      return "the default";
    case term_source::node:
      return "outbox.deadline";
    case term_source::option:
      return "the method's option";
    case term_source::service_set:
      return "service set";
    case term_source::call_deadline:
      return "the deadline of its calls";
  }
  return "invalid";
}

/// Of the two values, 0 is not set.
std::pair<duration, term_source> first_time(duration of_operator, duration of_method) {
  if (of_operator > duration{})
    return {of_operator, term_source::service_set};
  return {of_method, of_method > duration{} ? term_source::option : term_source::usual};
}

} // namespace

message_terms message_terms_of(
  const choice_table& routes, std::string_view method, std::optional<duration> of_node) {
  const auto& set = routes.settings_of(method);
  const auto* traits = find_or_null(routes.traits().methods, method);
  const auto option = traits != nullptr ? traits->delivery : registry::delivery_option{};
  auto result = message_terms{.is_for_entity = routes.entity_field() != 0};
  std::tie(result.deadline, result.deadline_from)
    = first_time(set.message_deadline, option.deadline);
  const auto usual = of_node.value_or(
    result.is_for_entity ? entity_message_deadline : plain_message_deadline);
  // A restore waits only this long for the attempts that could reach a restored entity.
  const auto is_too_long = result.is_for_entity && result.deadline > usual;
  if (result.deadline_from == term_source::usual || is_too_long) {
    result.deadline = usual;
    result.deadline_from = of_node ? term_source::node : term_source::usual;
  }
  if (!result.is_for_entity && set.has_own_deadline && set.deadline > result.deadline) {
    result.deadline = set.deadline;
    result.deadline_from = term_source::call_deadline;
  }
  std::tie(result.give_up_after, result.give_up_from)
    = first_time(set.give_up_after, option.give_up_after);
  result.at_once = set.at_once.value_or(option.at_once);
  result.at_once_from = set.at_once ? term_source::service_set : term_source::option;
  return result;
}

std::string describe(const message_terms& x) {
  auto result
    = fmt::format("deadline {} ({})", to_text(x.deadline), source_text(x.deadline_from));
  if (x.give_up_after > duration{})
    result += fmt::format(
      ", given up after {} of exceptions{} ({})", to_text(x.give_up_after),
      x.is_for_entity ? "" : " or timeouts", source_text(x.give_up_from));
  if (x.at_once > 0)
    result += fmt::format(
      ", {} at once at each provider ({})", x.at_once, source_text(x.at_once_from));
  return result;
}

} // namespace troupe::router
