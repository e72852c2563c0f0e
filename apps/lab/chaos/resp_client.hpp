/// A client's connection to the RESP port of a node, for one command at a time.
///
/// Calls block, each at most for its deadline. Used by one thread.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "router/redis/protocol/read_reply.hpp"

#include <string>
#include <vector>

namespace troupe::lab {

class resp_client {
public:
  resp_client() = default;
  resp_client(const resp_client&) = delete;
  resp_client& operator=(const resp_client&) = delete;
  ~resp_client() { close(); }

  /// Connects, and leaves the node before. Fails with ec::unreachable.
  /// @pre `where.host` is an IPv4 address.
  [[nodiscard]] error connect(const actors::address& where, duration deadline);

  [[nodiscard]] bool connected() const { return descriptor_ >= 0; }

  /// Sends `words` and waits for the reply. Fails with ec::deadline_exceeded or
  /// ec::link_lost, and closes the connection: the command may have been executed.
  /// @pre connected().
  [[nodiscard]] expected<router::redis::resp_value>
  command(const std::vector<std::string>& words, duration deadline);

  void close();

private:
  int descriptor_ = -1;
};

} // namespace troupe::lab
