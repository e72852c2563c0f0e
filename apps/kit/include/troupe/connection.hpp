/// Calls services from a program that is not a node.
///
///     auto cluster = troupe::connection{"127.0.0.1:7401"};
///     auto greeter = hello::Greeter::client{cluster};
///     const auto reply = cluster.wait(greeter.Greet(request));
///     if (reply)
///       std::cout << reply->text();
///     else
///       std::cerr << reply.why().why;
///
/// The address is the node-to-node port of any node. The connection learns the other addresses, and
/// switches nodes before its node leaves the cluster, or when that node is lost. Then calls of
/// idempotent methods are repeated, and other calls fail with `link_lost`.
///
/// Any number of calls can be under way. Their answers arrive while `wait` runs, in the same
/// thread. Not thread-safe: use a connection and its clients in one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <troupe/service.hpp>

namespace troupe {

/// A link to a cluster. Pass it to the constructor of a generated client.
class connection final : public detail::caller {
public:
  /// Connects when the first call is made.
  explicit connection(std::string address);
  ~connection();

  /// Blocks until the call `x` ends, and returns its reply or failure. Meanwhile runs the
  /// `result::then` callbacks of other calls that end.
  template <class T>
  [[nodiscard]] outcome<T> wait(result<T> x) {
    while (x.now() == nullptr)
      if (!receive())
        return fail(code::internal, "no call is under way that could give this result");
    return std::move(x).take();
  }

  /// Starts a call of a generated client, and returns its number for `cancel`. Not for apps.
  std::uint64_t call(detail::outgoing_call what, reply done) override;

  /// Starts a call that returns a stream of serialized messages. Not for apps.
  [[nodiscard]] stream<std::string> open(detail::outgoing_call what) override;

  /// Cancels the call whose number `result::call` returns. The node that executes it is told, and
  /// may stop working on it.
  void cancel(std::uint64_t call) override;

private:
  struct engine;

  /// Waits for one answer. Returns false if no call is under way.
  [[nodiscard]] bool receive();

  std::unique_ptr<engine> engine_;
};

} // namespace troupe
