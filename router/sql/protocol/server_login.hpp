/// The client side of the MySQL handshake, with which troupe logs in to a database server. No I/O.
#pragma once

#include "router/sql/protocol/account.hpp"
#include "router/sql/protocol/login.hpp"
#include "router/sql/protocol/packet.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

class server_login {
public:
  /// The reaction to a packet of the server. If no member is set, wait for the next packet.
  struct output {
    std::optional<std::string> payload{}; ///< The packet to send to the server.
    std::optional<sql_error> failure{};
    bool is_done = false; ///< The login has succeeded.
  };

  /// `is_encrypted`: the connection has TLS. @pre `credentials` outlives this object.
  server_login(
    const sql::credentials& credentials, const sql::greeting& greeting,
    bool is_encrypted);

  /// Returns the reply to the greeting. Send it first, then pass each server packet to `received`.
  [[nodiscard]] login_reply login() const;

  [[nodiscard]] output received(std::string_view payload);

private:
  [[nodiscard]] std::string proof() const;
  [[nodiscard]] output switch_method(std::string_view payload);
  [[nodiscard]] output take_more(std::string_view payload);

  const sql::credentials* credentials_;
  sql_dialect dialect_;
  bool is_encrypted_;
  bool uses_sha2_;
  bool wants_key_ = false; // It has asked for the server's public key.
  std::uint8_t packets_ = 0;
  std::string challenge_;
};

} // namespace troupe::sql
