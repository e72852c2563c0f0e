#include "router/sessions/session_search.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

session_search::session_search(const web_sessions_config& config, session_filter wanted)
    : user_attributes_{config.user_attributes}, wanted_{std::move(wanted)} {
  for (const auto& x : config.keys_of)
    keys_.push_back(*parse_session_keys(x));
  std::ranges::sort(keys_, {}, &session_keys::prefix);
}

bool session_search::matches(const web_session& x) const {
  if (!wanted_.user.empty() && x.user != wanted_.user)
    return false;
  if (!x.key.starts_with(wanted_.key))
    return false;
  return !wanted_.before_ms || (x.created_ms && *x.created_ms < *wanted_.before_ms);
}

std::size_t session_search::visit(
  const storage::row_view& rows, slot in, std::uint64_t wall_ms,
  std::vector<web_session>& out) const {
  auto found = std::vector<std::pair<session_form, std::string>>{};
  // Each scan costs a search on the disk, and most slots have few keys or none. So one scan
  // covers several beginnings, and another one begins only behind a key of another kind.
  auto from = keys_.begin();
  while (from != keys_.end()) {
    auto next = keys_.end();
    rows.scan(in, from->prefix, [&](std::string_view key, const storage::row&) {
      const auto match = std::ranges::find_if(
        keys_, [&](const session_keys& x) { return key.starts_with(x.prefix); });
      if (match == keys_.end()) {
        next = std::ranges::find_if(
          keys_, [&](const session_keys& x) { return x.prefix > key; });
        return false;
      }
      found.emplace_back(match->form, key);
      return true;
    });
    from = next;
  }
  for (const auto& [form, key] : found) { // A scan must not read other rows.
    auto live = redis::live_rows{rows, in, wall_ms};
    auto session = read_web_session(live, key, form, user_attributes_);
    if (session && matches(*session))
      out.push_back(*std::move(session));
  }
  return found.size();
}

} // namespace troupe::router
