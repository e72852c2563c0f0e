/// The interface through which the shell and other tools call the admin rpcs of a node, such as
/// `cluster::v1::MembersQuery`.
/// `connection` implements it for real clusters; tests have their own implementations.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "actors/parts/rpc.hpp"
#include "cluster/model/peer.hpp"

#include <memory>
#include <string>
#include <utility>

namespace troupe::apps {

class admin_client : public noncopyable {
public:
  admin_client() = default;
  virtual ~admin_client() = default;

  /// The node that answers. Changes after `connect`, and when the client switches nodes.
  [[nodiscard]] virtual cluster::peer_identity node() const = 0;

  /// Connects to the node whose node-to-node port is `address` (host:port). An empty address means
  /// any known node, and does nothing while a connection exists. Fails with ec::unreachable,
  /// ec::invalid_argument, or the node's reason for refusing. Blocks.
  [[nodiscard]] virtual error connect(const std::string& address, duration deadline) = 0;

  /// Returns another client, connected to the node at `address`. Fails as `connect` does.
  [[nodiscard]] virtual expected<std::unique_ptr<admin_client>>
  at(const std::string& address, duration deadline) const = 0;

  /// Calls the rpc whose Protobuf request is `x`, and blocks until the reply. Fails with
  /// ec::deadline_exceeded, with ec::link_lost when the connection breaks before the reply, or with
  /// the error of the request. Only one thread may call it at a time.
  template <class Query>
  [[nodiscard]] expected<typename Query::Reply> ask(const Query& x, duration deadline) {
    return reply_of<Query>(
      exchange(parts::method_of(Query::descriptor()), parts::serialize(x), deadline));
  }

  /// Like `ask`, but a `connection` returns at once. `done` runs at most once, on any thread, and
  /// must not block. Any number of requests may be in progress.
  template <class Query>
  void ask_later(
    const Query& x, duration deadline, parts::receiver<typename Query::Reply> done) {
    exchange_later(
      parts::method_of(Query::descriptor()), parts::serialize(x), deadline,
      [done = std::move(done)](const expected<std::string>& body) {
        done(reply_of<Query>(body));
      });
  }

private:
  template <class Query>
  [[nodiscard]] static expected<typename Query::Reply>
  reply_of(const expected<std::string>& body) {
    auto reply = typename Query::Reply{};
    if (!body)
      return body.error();
    if (!parts::parse(*body, reply))
      return fail(ec::malformed, "the node's reply does not parse");
    return reply;
  }

  /// Sends the request `body` of the rpc `method`, and returns its reply.
  [[nodiscard]] virtual expected<std::string>
  exchange(const std::string& method, const std::string& body, duration deadline) = 0;

  virtual void exchange_later(
    const std::string& method, const std::string& body, duration deadline,
    const parts::receiver<std::string>& done) {
    done(exchange(method, body, deadline));
  }
};

} // namespace troupe::apps
