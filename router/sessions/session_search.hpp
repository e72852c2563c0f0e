/// Finds the sessions of web servers in the rows of a shard, whichever library has stored them.
///
/// There is no index: the search reads all keys that begin like a session. So sessions cost
/// nothing extra when they are written.
#pragma once

#include "router/sessions/web_session.hpp"
#include "storage/model/evaluator.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router {

/// Which sessions are wanted. All conditions must hold.
struct session_filter {
  std::string user{}; ///< Empty: any, and also sessions without one.
  std::optional<std::uint64_t> before_ms{}; ///< Created before this time, since 1970.
  std::string key{};                        ///< How the key begins. Empty: in any way.
  std::size_t kept_max = SIZE_MAX;          ///< The others are only counted.
};

class session_search {
public:
  /// @pre `config.validate()` is none.
  session_search(const web_sessions_config& config, session_filter wanted);

  /// Appends the wanted sessions in a slot to `out`. Returns how many keys it has read.
  std::size_t visit(
    const storage::row_view& rows, slot in, std::uint64_t wall_ms,
    std::vector<web_session>& out) const;

private:
  [[nodiscard]] bool matches(const web_session& x) const;

  std::vector<session_keys> keys_; // Ascending by prefix.
  std::vector<std::string> user_attributes_;
  session_filter wanted_;
};

} // namespace troupe::router
