#include "router/redis/port/call_options.hpp"

#include "actors/base/text.hpp"
#include "router/calls/outside_attachments.hpp"

namespace troupe::router::redis {

bool is_call_option(std::string_view word) {
  return equals_ignoring_case(word, "deadline") || equals_ignoring_case(word, "attach");
}

expected<resp_call_options> parse_call_options(std::span<const std::string> words) {
  auto result = resp_call_options{};
  while (!words.empty()) {
    if (words.size() >= 2 && equals_ignoring_case(words[0], "deadline")) {
      const auto deadline = parse_deadline_ms(words[1], "DEADLINE");
      if (!deadline)
        return deadline.error();
      result.deadline = *deadline;
      words = words.subspan(2);
    } else if (words.size() >= 3 && equals_ignoring_case(words[0], "attach")) {
      if (auto wrong = add_attachment(result.attachments, words[1], words[2]))
        return wrong;
      words = words.subspan(3);
    } else {
      return fail(
        ec::invalid_argument,
        "the options of CALL are DEADLINE milliseconds and ATTACH name value");
    }
  }
  if (auto wrong = check_outside_attachments(result.attachments))
    return wrong;
  return result;
}

} // namespace troupe::router::redis
