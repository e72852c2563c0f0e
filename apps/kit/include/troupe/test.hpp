/// Tests the services of an app on a simulated cluster, while nodes fail.
///
///     TEST_CASE("hello: a guest is greeted although a node has died") {
///       auto cluster = troupe::test_cluster{3};
///       auto greeter = hello::Greeter::client{cluster.node(1)};
///       cluster.kill(2);
///       const auto reply = cluster.wait(greeter.Greet(request));
///       REQUIRE(reply);
///     }
///
/// Each node provides the services that the app's `main` serves; CMake's
/// `troupe_app(... TESTS ...)` links the app to the test. Nodes run the code of real ones, in one
/// thread. Time is virtual: it passes only in `run_for` and in functions that wait, as fast as the
/// machine can compute. So a test needs no pauses, and has the same result each time. A service
/// must take time and random numbers from `now` and `random`, and results of other threads from a
/// `troupe::future`. Tests use doctest.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include <doctest/doctest.h>
#include <troupe/app.hpp>
#include <troupe/service.hpp>

/// The `main` of the app, under another name. Not for apps.
int troupe_app_main(int argc, char** argv);

namespace troupe {

/// A simulated cluster that runs the app. Nodes are numbered from 1. The functions throw
/// std::runtime_error if a node does not become ready, or ends by itself. They throw
/// std::out_of_range if there is no such node.
class test_cluster {
public:
  /// Starts the nodes, and waits until they are ready. Another seed changes the order of
  /// events that happen at the same time, and the delays of the network.
  explicit test_cluster(int node_count = 3, std::uint64_t seed = 1)
      : test_cluster{troupe_app_main, node_count, seed} {}

  /// Runs `what` instead of the app of `main`, for example to give a service a fake.
  explicit test_cluster(const app& what, int node_count = 3, std::uint64_t seed = 1)
      : test_cluster{
        [&what](int argc, char** argv) { return what.run(argc, argv); }, node_count,
        seed} {}

  test_cluster(const test_cluster&) = delete;
  test_cluster& operator=(const test_cluster&) = delete;
  ~test_cluster();

  /// What clients call through: `hello::Greeter::client greeter{cluster.node(1)};`
  [[nodiscard]] detail::caller& node(int number);

  /// Lets time pass until the outcome is known. Gives up after ten minutes of virtual time.
  template <class T>
  [[nodiscard]] outcome<T> wait(result<T> x) {
    if (!run_until([&] { return x.now() != nullptr; }))
      return fail(code::deadline_exceeded, "no result after ten minutes of virtual time");
    return std::move(x).take();
  }

  /// Lets `length` of virtual time pass.
  void run_for(std::chrono::milliseconds length);

  void kill(int number);  ///< Ends the process of the node.
  void start(int number); ///< Starts the node again, and waits until it is ready.
  void leave(int number); ///< Lets the node leave the cluster, and waits for its end.
  void disconnect(int number); ///< Cuts the node off from all others, until `reconnect`.
  void reconnect();            ///< Restores all links that `disconnect` has cut.

private:
  using main_function = std::function<int(int argc, char** argv)>;

  struct engine;

  test_cluster(const main_function& app, int node_count, std::uint64_t seed);
  [[nodiscard]] bool run_until(const std::function<bool()>& done);

  std::unique_ptr<engine> engine_;
};

} // namespace troupe
