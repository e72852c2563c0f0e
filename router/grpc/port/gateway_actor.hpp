/// The actor that calls services for gRPC, Connect and Triple clients, and answers health checks.
/// A request (*task*) does not say whether its method is idempotent or streams. The registry
/// entries of the service's instances (*providers*) do, so a task waits until there is one. Only
/// JSON calls and providers of an earlier version need the service's Protobuf description.
#pragma once

#include "actors/engine/messages.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/grpc/port/messages.hpp"
#include "router/grpc/port/standard_wire.hpp"
#include "router/grpc/port/upload_buffer.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace troupe::router::grpc {

// `timeout_atom` is private: time to look at the tasks that wait.
using grpc_gateway_actor = worker::extend_with<service_client_parts>::extend<
  caf::reacts_to<caf::timeout_atom, std::uint64_t>, caf::reacts_to<actors::room_came>>;

/// The actor's state and message handlers. `make_grpc_gateway` calls `start` first.
class gateway_state {
public:
  static inline constexpr const char* name = "grpc-gateway";
  using pointer = grpc_gateway_actor::stateful_pointer<gateway_state>;

  explicit gateway_state(pointer self) : self_{self} {}

  void start(
    const service_client_environment* environment, external_calls_actor describer,
    duration passed_deadline, random_source random);
  void on(rpc_task&& x);
  void on(const rpc_cancel& x);
  void on(const rpc_credit& x);
  void on(const rpc_upload& x);
  void room_came(); ///< Resumes uploads that waited for a congested connection.
  void on(const routes_changed& x); ///< A service's providers or rules have changed.
  void tick(std::uint64_t number);  ///< Retries waiting tasks, unless `number` is stale.
  void leave();                     ///< The node shuts down: ends streams after 1 s.
  [[nodiscard]] service_client& client() { return *client_; }

private:
  struct open_task {
    rpc_task task;
    std::string service;
    std::optional<call_id> call{}; // None: it cannot be cancelled.
    bool streams = false;
    duration limit{};
    std::optional<serving_state> told{};
    description_ptr description{};
    const google::protobuf::MethodDescriptor* translated = nullptr;
    bool passes_through = false;
    std::optional<upload_buffer> upload{};
  };

  [[nodiscard]] time_point now() const { return environment_->context->clock->now(); }
  [[nodiscard]] open_task* find(std::uint64_t ticket);
  [[nodiscard]] duration limit_of(const open_task& x, const choice_table* routes) const;
  void advance(open_task& x);
  void begin(open_task& x, const choice_table& routes, method_traits traits);
  [[nodiscard]] std::shared_ptr<const passed_call>
  passed_call_of(open_task& x, bool uploads);
  void progressed(std::uint64_t ticket, const call_progress& news);
  void flush_upload(open_task& x);
  void wait(const open_task& x);
  void plan_tick(duration delay);
  void tell_health(open_task& x, const choice_table* routes);
  void describe(const open_task& x, method_traits traits);
  void described(std::uint64_t ticket, description_ptr description, method_traits traits);
  void send(open_task& x, method_traits traits);
  void send_keyed(const open_task& x, const std::string& service, call_request request);
  void pass_on(std::uint64_t ticket, rpc_event x);
  void answered(std::uint64_t ticket, expected<call_answer> answer);
  void end(std::uint64_t ticket, rpc_event last);
  void fail_with(const open_task& x, const error& why);

  pointer self_;
  const service_client_environment* environment_ = nullptr;
  external_calls_actor describer_;
  duration passed_deadline_{};
  std::map<std::uint64_t, open_task> tasks_; // By ticket.
  // Tasks that wait for a provider, or for a change of health.
  std::set<std::uint64_t> waiting_;
  std::set<std::uint64_t> stalled_; // Uploads that wait for their link.
  std::size_t room_count_ = 0;
  std::size_t keyed_bytes_ = 0;
  time_point next_tick_ = time_point::max();
  std::uint64_t tick_number_ = 0;
  std::optional<time_point> leaves_since_;
  std::optional<service_client> client_;
};

/// Creates the actor. `describer` fetches Protobuf descriptions. `passed_deadline` (the setting
/// `grpc.deadline`) is the default timeout of unary calls to external gRPC servers.
/// @pre `environment` outlives the actor.
grpc_gateway_actor::behavior_type make_grpc_gateway(
  gateway_state::pointer self, const service_client_environment* environment,
  external_calls_actor describer, duration passed_deadline, random_source random);

} // namespace troupe::router::grpc
