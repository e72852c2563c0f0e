#include "router/issuers/stored_keys.hpp"

#include <algorithm>

namespace troupe::router {

namespace {

constexpr auto stored_keys_head = std::string_view{"troupe-issuer-keys 1\n"};

} // namespace

std::string to_file(const stored_key_sets& x) {
  auto result = std::string{stored_keys_head};
  for (auto [url, set] : x) {
    std::ranges::replace(set, '\n', ' '); // In JSON, a line break is always white space.
    result.append(url).append(" ").append(set).append("\n");
  }
  return result;
}

stored_key_sets key_sets_in(std::string_view file) {
  auto result = stored_key_sets{};
  if (!file.starts_with(stored_keys_head))
    return result;
  file.remove_prefix(stored_keys_head.size());
  for (auto end = file.find('\n'); end != file.npos; end = file.find('\n')) {
    const auto line = file.substr(0, end);
    file.remove_prefix(end + 1);
    if (const auto blank = line.find(' '); blank != line.npos)
      result.emplace(line.substr(0, blank), line.substr(blank + 1));
  }
  return result;
}

} // namespace troupe::router
