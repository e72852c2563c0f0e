/// Forwards one request of the reverse proxy to a backend server, and the response to the client.
/// If a server fails, the request is repeated as often as its route allows: always if nothing of it
/// was sent, and else only if its method is safe. It is never repeated after a part of the response
/// has reached the client. Bodies are passed on while they arrive. Reading from one side pauses
/// while more than 64 KiB wait for the other.
#pragma once

#include "router/front/proxy/request.hpp"
#include "router/front/proxy/server_io.hpp"
#include "router/front/routes/forwarding.hpp"
#include "router/http/body.hpp"
#include "router/http/exchange.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// Backend connections pinned to one client connection, because a server may have bound the
/// client's login to them (as NTLM does). There is at most one for each group (pool of backend
/// servers).
class login_connections final : public connection_attachment {
public:
  ~login_connections() override;

  /// Returns the client's connection to this group, or null.
  [[nodiscard]] static std::shared_ptr<server_connection>
  find(http_client& client, const upstream& group);

  /// Gives `x` to the client, and closes its former connection to that group. Returns false if
  /// this client can have none.
  [[nodiscard]] static bool
  keep(http_client& client, const std::shared_ptr<server_connection>& x);

private:
  std::vector<std::weak_ptr<server_connection>> all_; // Their groups own them.
};

/// One forwarded request. Call `prepare`; the first `receive` then picks a server. The client's
/// connection, the server's connection and the group's queue call the overrides, in three blocks.
class exchange final : public http_exchange,
                       public connection_user,
                       public waiting_request {
public:
  /// @pre the route of `client` leads to a group of backend servers.
  explicit exchange(downstream& client);
  ~exchange() override;

  /// Builds the server's request; call it first. `from_proxy`: the client is a trusted proxy.
  /// `target` is the path and query to send, and `fields` are the route's changes to the headers.
  void prepare(
    const request_head& head, std::string_view target, bool from_proxy,
    const std::vector<field_rule>& fields);

  void receive(std::string_view payload, bool last) override;
  [[nodiscard]] bool wants_body() const override;
  void output_moved() override; ///< The client has taken output.
  void client_ended() override;

  void connected() override;
  void received(std::string_view bytes) override;
  void request_moved() override; ///< The server has taken request bytes.
  void server_ended() override;
  void server_failed(server_failure why) override;

  bool try_again() override; ///< Leaves the queue for a server. False: all are busy.
  void give_up() override;   ///< Stops waiting for a server, and answers 503.

private:
  // These may destroy the exchange, so each call is the last action.
  void try_next_server();
  void use(server_group::choice picked);
  void send_request();
  void lose_server(server_failure why);
  void take_head(std::string_view input);
  void begin_response(const response_head& head, std::string_view rest);
  void change_protocol(const response_head& head, std::string_view rest);
  void pass_on(std::string_view input, const response_start* head);
  void complete(bool server_stays);
  void leave_response(
    const response_head& head, std::string_view rest, server_group::outcome how);

  [[nodiscard]] std::shared_ptr<server_connection> take_kept();
  void release(const std::shared_ptr<server_connection>& server, bool server_stays);
  [[nodiscard]] server_group::choice pick();
  [[nodiscard]] bool may_repeat() const;
  [[nodiscard]] bool asks_another(unsigned status);

  downstream& client_;
  const route& rule_;
  upstream& servers_;

  std::shared_ptr<server_connection> server_; // Null before the first and after the last.
  server_request asked_;                      // The attempt at the latest server.
  std::uint64_t key_ = 0;                     // For `group_strategy::hash`.
  std::optional<std::size_t> bound_;          // The server of this client.
  std::vector<std::size_t> tried_;            // Servers that have failed.
  std::size_t attempts_ = 0;
  bool has_own_connection_ = false; // It is among the `login_connections`.
  bool begun_ = false;
  bool waiting_ = false;   // For a server that has room.
  bool fresh_ = false;     // Use a new connection, because a kept one was closed.
  bool connected_ = false; // The present server has accepted the connection.
  bool late_ = false;      // The last one that has failed took too long.
  bool sent_ = false;      // It may have received a part of the request.

  std::string request_;     // All of it so far, while it can be repeated.
  std::string upgrade_;     // The protocols that the server may change to.
  unsigned own_status_ = 0; // The answer if Max-Forwards allows no server.
  bool repeatable_ = true;
  bool is_safe_ = false;
  bool is_head_ = false;
  bool binds_login_ = false; // The request or a response has a login header.
  bool has_chunks_ = false;
  bool request_complete_ = false;

  std::string partial_head_; // The response's head, as far as it has arrived.
  unsigned interim_count_ = 0;
  body_reader body_;
  bool responding_ = false; // The client has received something.
  bool tunnel_ = false;
  bool server_keeps_ = false; // It accepts another request after this one.
};

} // namespace troupe::router::front
