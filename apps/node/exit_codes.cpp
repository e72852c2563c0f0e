#include "apps/node/exit_codes.hpp"

#include <cstdio>
#include <cstdlib>

namespace troupe::apps {

namespace {

// No node or setting can have this name.
constexpr auto subject_of_mistakes = "the configuration";

} // namespace

error as_mistake(const error& why) {
  return why ? fail(code_of(why), sentence_of(why), subject_of_mistakes) : error{};
}

int exit_code_of(const error& why) {
  if (!why)
    return EXIT_SUCCESS;
  const auto is_mistake
    = why == ec::invalid_config || subject_of(why) == subject_of_mistakes;
  return is_mistake ? exit_mistake : EXIT_FAILURE;
}

int conclude(const error& why) {
  if (why)
    static_cast<void>(std::fprintf(stderr, "troupe: %s\n", render(why).c_str()));
  return exit_code_of(why);
}

} // namespace troupe::apps
