#include "actors/base/glob.hpp"

#include <cstddef>
#include <cstring>

namespace troupe {

namespace {

/// "@login" of "ann@login", or nothing.
std::string_view issuer_in(std::string_view caller) {
  const auto at = caller.rfind('@');
  return at == std::string_view::npos ? std::string_view{} : caller.substr(at);
}

} // namespace

// The first place of each middle part is the best one. glibc's memmem takes linear time.
bool glob_matches(std::string_view pattern, std::string_view text) {
  auto star = pattern.find('*');
  if (star == std::string_view::npos)
    return pattern == text;
  if (!text.starts_with(pattern.substr(0, star)))
    return false;
  text.remove_prefix(star);
  for (;;) {
    pattern.remove_prefix(star + 1);
    star = pattern.find('*');
    if (star == std::string_view::npos)
      return text.ends_with(pattern);
    if (star == 0)
      continue;
    const auto* found = text.empty() ? nullptr
                                     : static_cast<const char*>(::memmem(
                                       text.data(), text.size(), pattern.data(), star));
    if (found == nullptr)
      return false;
    text.remove_prefix(static_cast<std::size_t>(found - text.data()) + star);
  }
}

bool means_caller(std::string_view pattern, std::string_view caller) {
  return issuer_in(pattern) == issuer_in(caller) && glob_matches(pattern, caller);
}

} // namespace troupe
