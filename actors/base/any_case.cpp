#include "actors/base/any_case.hpp"

#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"

namespace troupe {

error read_in_any_case(
  std::string_view text, const std::function<error(std::string_view)>& read) {
  auto failure = read(text);
  if (failure && !read(lower_case(without_spaces(text))))
    return {};
  return failure;
}

error read_setting(const config_key& key, config_set& all, std::string_view text) {
  auto failure = key.read(all, text);
  if (!failure)
    return {};
  const auto bare = without_spaces(text);
  // A key does not say whether it is a choice, but the error of `not_one_of` does.
  const auto is_choice
    = sentence_of(failure).find("' is not one of ") != std::string::npos
      || equals_ignoring_case(bare, "auto");
  const auto again = is_choice ? lower_case(bare) : std::string{bare};
  if (again.empty() || key.read(all, again))
    return failure;
  return {};
}

} // namespace troupe
