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
/// The address is the link port of any node. The connection learns the addresses of the
/// others. It moves to another node before its own leaves the cluster, or when its own is
/// lost. Then calls of idempotent methods are repeated, and others fail with `link_lost`.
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

class connection final : public detail::caller {
public:
  /// Connects when the first call is made.
  explicit connection(std::string address);
  ~connection();

  /// Waits until the outcome is known. Other answers that arrive until then are passed to
  /// the functions that were given to `then`.
  template <class T>
  [[nodiscard]] outcome<T> wait(result<T> x) {
    while (x.now() == nullptr)
      if (!receive())
        return fail(code::internal, "no call is under way that could give this result");
    return std::move(x).take();
  }

  std::uint64_t call(detail::outgoing_call what, reply done) override;

  [[nodiscard]] stream<std::string> open(detail::outgoing_call what) override;

  /// Ends the call. Its provider is told, and may stop working on it.
  void cancel(std::uint64_t call) override;

private:
  struct engine;

  /// Waits for one answer. Returns false if no call is under way.
  [[nodiscard]] bool receive();

  std::unique_ptr<engine> engine_;
};

} // namespace troupe
