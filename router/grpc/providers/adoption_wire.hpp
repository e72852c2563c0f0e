/// Health checks and service discovery for one external gRPC server that this node forwards to.
/// An `adoption` checks the health in rounds, and learns the services after each server start. Any
/// answer to a check shows that the server lives, so it needs no health service. Checks are calls:
/// servers close connections that ping often, and a watch would not show that a server hangs.
/// The network and time come through interfaces. Not thread-safe.
#pragma once

#include "actors/base/backoff.hpp"
#include "actors/base/noncopyable.hpp"
#include "router/grpc/client/call.hpp"
#include "router/grpc/providers/discovery_wire.hpp"
#include "router/grpc/providers/wanted_servers.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace troupe::router::grpc {

class adoption : public noncopyable {
public:
  struct tools {
    std::shared_ptr<grpc::channel> channel;
    provider_config config;
    std::function<time_point()> now;
    /// Called when `serving` or `problem` changes. Must not destroy the adoption.
    std::function<void()> changed;
  };

  adoption(wanted_server what, tools with);
  ~adoption();

  /// Begins a round of health checks if one is due. Call it regularly.
  void tick();

  /// The healthy services. After a restart of the server, the descriptions are new objects.
  [[nodiscard]] const service_descriptions& serving() const { return serving_; }
  /// Why some or all services take no calls, or empty.
  [[nodiscard]] const std::string& problem() const { return problem_; }
  [[nodiscard]] const wanted_server& wanted() const { return what_; }
  [[nodiscard]] const std::shared_ptr<grpc::channel>& channel() const {
    return with_.channel;
  }

private:
  using step = void (adoption::*)(const grpc_result&, const std::string& reply);

  void ask(std::string path, const std::string& request, step then);
  void check(const std::string& service, step then);
  [[nodiscard]] bool is_answered(const grpc_result& x);
  [[nodiscard]] bool knows_services() const;
  void server_checked(const grpc_result& x, const std::string& reply);
  void begin_reflection();
  void reflect();
  void reflected(const grpc_result& x, const std::string& reply);
  void learn(const found_services& found);
  void check_next_service();
  void service_checked(const grpc_result& x, const std::string& reply);
  void end_round(service_descriptions serving, const std::string& problem);
  void lose(const std::string& why);

  wanted_server what_;
  tools with_;
  std::shared_ptr<call> call_; // Null between rounds.
  time_point next_round_ = time_point::min();
  std::optional<reflection_dialogue> dialogue_;
  std::optional<std::size_t> reflected_at_; // The channel's count of connections.
  backoff reflection_pause_{{}, {}};        // Set for each new connection.
  time_point next_reflection_{};
  bool lacks_services_ = false;
  bool uses_alpha_ = false;
  bool has_health_ = false;
  service_descriptions known_;
  std::size_t learnt_at_ = 0;       // The channel's count of connections.
  std::string mistake_;             // An error that does not stop all services.
  std::size_t checked_ = 0;         // How many of `known_` this round has checked.
  std::set<std::string> unhealthy_; // Found in this round.
  service_descriptions serving_;
  std::string problem_;
};

} // namespace troupe::router::grpc
