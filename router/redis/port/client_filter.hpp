/// Selects the connections that Redis's CLIENT LIST shows, or that CLIENT KILL closes. A client
/// sees only connections to its own set (namespace) of databases. Unless it is an operator, it
/// closes only those that have logged in with its own access key.
/// Check `refusal`, test each connection with `matches`, and then send `reply`.
#pragma once

#include "router/redis/port/client_state.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::router::redis {

class client_filter {
public:
  /// Parses the arguments of `task`, which must be CLIENT LIST or CLIENT KILL.
  explicit client_filter(const port_task& task);

  /// The error reply if the arguments are invalid; else empty.
  [[nodiscard]] const std::string& refusal() const { return refusal_; }

  [[nodiscard]] bool kills() const { return kills_; }
  [[nodiscard]] bool
  matches(const client_state& x, const client_activity& activity) const;

  /// Builds the reply for `count` matching connections. `lines` are their lines of CLIENT LIST.
  [[nodiscard]] std::string reply(std::size_t count, const std::string& lines) const;

private:
  /// These return an error in the words of Redis, or nothing.
  [[nodiscard]] std::string read_list(const std::vector<std::string>& words);
  [[nodiscard]] std::string read_kill(const std::vector<std::string>& words);
  [[nodiscard]] std::string read_type(const std::string& word);

  port_client by_;
  bool kills_;
  bool is_old_form_ = false; // CLIENT KILL address
  bool skips_itself_ = false;
  std::set<std::uint64_t> ids_; // Empty: any.
  std::optional<std::string> type_;
  std::optional<std::string> address_;
  std::optional<std::string> user_;
  std::string refusal_;
};

} // namespace troupe::router::redis
