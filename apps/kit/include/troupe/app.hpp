/// The builder with which `main` declares a program's RPC services and actors, and runs it.
///
///     int main(int argc, char** argv) {
///       return troupe::app{"hello"}.serve<greeter>().serve<lobby>().run(argc, argv);
///     }
///
/// The program has all commands of `troupe`: `hello up` starts a cluster on this machine,
/// `hello node` one node, `hello shell` connects to it.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/actor.hpp>
#include <troupe/entity.hpp>
#include <troupe/extension.hpp>
#include <troupe/feed.hpp>
#include <troupe/future.hpp>
#include <troupe/make_object.hpp>
#include <troupe/schedule.hpp>
#include <troupe/service.hpp>
#include <troupe/table.hpp>
#include <troupe/workload.hpp>

namespace troupe {

/// The options of `app::serve`.
struct serve_options {
  /// Objects of the service per node. Each runs in its own actor, so they can use several cores.
  std::uint32_t instances = 1;

  /// Gives each object a thread, so that its methods may block. In tests it has none.
  bool own_thread = false;

  /// Only clients that ask for this group (troupe/version.hpp) reach the service.
  /// `serve` copies it.
  std::string_view group{};

  /// Only clients that ask for this version reach the service. `serve` copies it.
  std::string_view version{};
};

/// An option of `app::serve`: each node runs `count` objects of the service.
[[nodiscard]] constexpr serve_options instances(std::uint32_t count) {
  return {.instances = count};
}

/// An option of `app::serve`: each object gets a thread, so that its methods may block.
inline constexpr auto own_thread = serve_options{.own_thread = true};

/// Collects the services, actors and hooks of a program. Chain its functions, and end with `run`.
class app {
public:
  /// `name` is the name of the program. Its settings are in `[app.NAME]` of `troupe.toml`.
  explicit app(std::string name) : name_{std::move(name)} {}

  /// Every node of this program provides the service that `Service` implements.
  /// Its object lives in an actor. If the actor ends because of a bug, its calls fail, or are
  /// repeated elsewhere if they are idempotent, and it starts again. After more than five ends
  /// within 30 seconds, the node withdraws the service.
  ///
  /// The app keeps `arguments`, and the constructor of each object gets them as constants, in
  /// any thread.
  template <class Service, class... Arguments>
  app& serve(serve_options options = {}, Arguments&&... arguments) {
    constexpr auto is_service = std::derived_from<Service, service> && requires {
      Service::methods();
    };
    static_assert(
      is_service,
      "troupe: serve needs a class that derives publicly from the generated class "
      "of one service; start an actor with spawn");
    if constexpr (is_service)
      served_.push_back(
        {&Service::methods(),
         detail::maker_of<Service>(std::forward<Arguments>(arguments)...), options});
    return *this;
  }
  template <class Service, detail::other_than<serve_options> First, class... Arguments>
  app& serve(First&& first, Arguments&&... arguments) {
    return serve<Service>(
      serve_options{}, std::forward<First>(first), std::forward<Arguments>(arguments)...);
  }

  /// Every node of this program has an actor of this class (troupe/actor.hpp), before its services
  /// start. The arguments are as for `serve`.
  template <class Actor, class... Arguments>
  app& spawn(actor_options options = {}, Arguments&&... arguments) {
    actors_.push_back(
      detail::plan_of<Actor>({}, options, std::forward<Arguments>(arguments)...));
    return *this;
  }
  template <class Actor, detail::other_than<actor_options> First, class... Arguments>
  app& spawn(First&& first, Arguments&&... arguments) {
    return spawn<Actor>(
      actor_options{}, std::forward<First>(first), std::forward<Arguments>(arguments)...);
  }

  /// Adds a test load (troupe/workload.hpp) for the fault-testing commands `sim` and `chaos run`.
  /// The arguments are as for `serve`.
  template <class Workload, class... Arguments>
  app& workload(workload_options options = {}, Arguments&&... arguments) {
    workloads_.push_back(detail::workload_entry_of<Workload>(
      options, std::forward<Arguments>(arguments)...));
    return *this;
  }

  /// Registers a load balancer, which the service setting `balancer` selects by name. More than 16
  /// abort the program. troupe/extension.hpp describes this hook and the next three.
  app& balancer(std::string name, pick_provider pick) {
    balancers_.emplace_back(std::move(name), std::move(pick));
    return *this;
  }

  /// Registers a check of incoming calls, which the service setting `filters` selects by name.
  app& filter(std::string name, check_call check) {
    filters_.emplace_back(std::move(name), std::move(check));
    return *this;
  }

  /// Registers a policy for failed calls, which the service setting `cluster` selects by name.
  app& cluster(std::string name, after_failure decide) {
    modes_.emplace_back(std::move(name), std::move(decide));
    return *this;
  }

  /// Registers a predicate on the nodes that offer a service. Routing rules name it as `type`.
  app& rule(std::string name, keep_provider keep) {
    rules_.emplace_back(std::move(name), std::move(keep));
    return *this;
  }

  /// A service that `serve` has registered. Not for apps.
  struct served {
    const detail::method_table* methods;
    std::function<std::unique_ptr<service>()> make;
    serve_options options;
    client_options as{std::string{options.group}, std::string{options.version}};
  };

  /// The name that the constructor was given.
  [[nodiscard]] const std::string& name() const { return name_; }

  /// The node reads what was registered through these functions. Not for apps.
  [[nodiscard]] const std::vector<served>& services() const { return served_; }
  [[nodiscard]] const auto& actors() const { return actors_; }
  [[nodiscard]] const auto& workloads() const { return workloads_; }
  [[nodiscard]] const auto& balancers() const { return balancers_; }
  [[nodiscard]] const auto& filters() const { return filters_; }
  [[nodiscard]] const auto& modes() const { return modes_; } // From `cluster`.
  [[nodiscard]] const auto& rules() const { return rules_; }

  /// Runs the command that the arguments name. Returns the exit code of the program.
  [[nodiscard]] int run(int argc, char** argv) const;

private:
  std::string name_;
  std::vector<served> served_;
  std::vector<detail::actor_plan> actors_;
  std::vector<detail::workload_entry> workloads_;
  std::vector<std::pair<std::string, pick_provider>> balancers_;
  std::vector<std::pair<std::string, check_call>> filters_;
  std::vector<std::pair<std::string, after_failure>> modes_;
  std::vector<std::pair<std::string, keep_provider>> rules_;
};

} // namespace troupe
