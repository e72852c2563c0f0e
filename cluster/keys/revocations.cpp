#include "cluster/keys/revocations.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

namespace troupe::cluster {

void revocations::read(std::string_view text) {
  const auto guard = std::lock_guard{mutex_};
  auto lines = std::istringstream{std::string{text}};
  for (auto line = std::string{}; std::getline(lines, line);) {
    auto words = std::istringstream{line};
    auto name = std::string{};
    auto until = std::int64_t{0};
    if (words >> name >> until)
      until_[name] = std::max(until_[name], until);
  }
  ++version_;
}

bool revocations::covers(const key_owner& x) const {
  if (x.role == key_role::node)
    return false;
  const auto guard = std::lock_guard{mutex_};
  const auto found = until_.find(x.name);
  return found != until_.end() && x.issued <= found->second;
}

} // namespace troupe::cluster
