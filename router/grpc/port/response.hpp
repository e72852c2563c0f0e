/// Writes the messages and the end of a call in the protocol of its client.
#pragma once

#include "router/grpc/port/request.hpp"
#include "router/grpc/protocol/metadata.hpp"
#include "router/http/exchange.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::grpc {

struct rpc_message {
  std::string_view bytes;
  bool is_gzip = false;
};

class rpc_response {
public:
  /// @param may_compress Messages may come in gzip.
  rpc_response(http_client& to, const rpc_dialect& dialect, bool may_compress)
      : to_{to}, dialect_{dialect}, may_compress_{may_compress} {}

  /// @pre The protocol is not `connect_unary`.
  void send(const rpc_message& x);

  /// Sends the head, unless it has left. The same precondition applies.
  void begin(std::string_view fields);

  /// Does not finish the exchange. If the head has left without fields, `how.head`
  /// joins the trailers.
  void end(const std::optional<rpc_message>& last, const ending& how);

private:
  void send_frames(std::string_view fields, response_part part);
  void end_unary(const rpc_message& reply, const ending& how);

  http_client& to_;
  rpc_dialect dialect_;
  bool may_compress_;
  bool has_begun_ = false;
  bool has_sent_fields_ = false;
};

} // namespace troupe::router::grpc
