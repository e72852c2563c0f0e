/// The options of `troupe redis`, and the function of each of its subcommands.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"
#include "actors/base/secret.hpp"
#include "apps/backup/orders.hpp"
#include "apps/redis/database_map.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace troupe::apps::redis {

struct options {
  std::optional<actors::address> node;
  std::chrono::milliseconds deadline{60'000};
  std::string set;
  std::string into;
  std::vector<std::string> pairs;
  database_map databases; ///< Parsed from these three flags.
  std::chrono::milliseconds pause_max = backup::order{}.pause_max;

  std::string file;
  std::optional<actors::address> server;
  std::string user;
  secret password;
  std::string spool_directory;

  bool replace = false;
  bool merge = false;
  bool restart = false;
  bool skip_unsupported = false;
  bool no_compare = false;
  bool force = false;

  [[nodiscard]] std::string address() const {
    return to_string(node.value_or(actors::address{"127.0.0.1", 7400}));
  }
};

[[nodiscard]] error import_file(const options& x);
[[nodiscard]] error compare_file(const options& x);
[[nodiscard]] error export_file(const options& x);

/// Returns when it was told to finish, or cannot go on.
[[nodiscard]] error follow_server(const options& x);
[[nodiscard]] error finish_following(const options& x);
[[nodiscard]] error compare_server(const options& x);

} // namespace troupe::apps::redis
