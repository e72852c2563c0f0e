/// The RPC client that an actor keeps in its state to call services.
/// A call goes straight to a provider (an instance of the service), which the client picks from the
/// *routes*: the provider list that the node's service router publishes. Calls to one provider are
/// batched (batcher_actor.hpp). The client subscribes to the routes of a service at the first call,
/// and unsubscribes after a minute without calls.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/directory.hpp"
#include "actors/engine/wake_timer.hpp"
#include "router/calls/call_lines.hpp"
#include "router/calls/call_table.hpp"
#include "router/calls/messages.hpp"
#include "router/calls/service_router_actor.hpp"
#include "router/data/snapshot_cell.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <caf/actor_addr.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::router {

class batcher;

/// The messages that the owning actor must accept, and pass to `service_client::on` or `tick`.
using service_client_parts = caf::typed_actor<
  caf::reacts_to<routes_changed>, caf::reacts_to<provider_lost>,
  caf::reacts_to<invocation_result>, caf::reacts_to<result_batch>,
  caf::reacts_to<send_held>,
  // The client's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// What service clients need of their node. Must outlive them.
struct service_client_environment {
  const actors::actor_context* context = nullptr;
  service_router_actor router;
  call_config calls;
  call_side here;                      ///< The node, as routing rules see it.
  const snapshot_cell* data = nullptr; ///< Locates persistent actors. May be null.
  /// Finds the actor `dispatcher_name`, which stores failed calls for a retry. May be null.
  const actors::directory* names = nullptr;
};

inline constexpr auto dispatcher_name = std::string_view{"courier"};

class service_client : public noncopyable {
public:
  /// Services that one client may call at a time. Calls to further ones fail with ec::busy.
  static constexpr std::size_t services_max = 1'000;

  /// @param service Name of the calling service. Empty if the caller is no service.
  /// @param sender The owner's batcher, or null. It must outlive the client.
  /// @pre `owner` is the actor whose state this is in.
  service_client(
    const service_client_environment* environment, std::string service,
    random_source random, const service_client_parts& owner, batcher* sender = nullptr);
  ~service_client();

  /// Calls `service`, written `group/interface:version`. `done` may run before this returns.
  /// It gets what the handler failed with, or ec::deadline_exceeded, ec::link_lost,
  /// ec::unreachable, ec::busy, ec::stopping, ec::cancelled, ec::unauthorized,
  /// ec::provider_limit, ec::consumer_limit or ec::caller_limit.
  call_id call(const std::string& service, call_request x, call_ended done);

  /// Like `call`, but all calls with the same idempotency key and method are one call: each
  /// provider executes it at most once, even if another client repeats it. Repeats go to the same
  /// provider for as long as the providers do not change. If `x` has an id, the calls with this id
  /// are one call.
  void call_once(
    const std::string& service, const std::string& key, call_request x, call_ended done);

  /// Keeps the routes of `service`, also while it is not called.
  void watch(const std::string& service);

  /// Returns the routes of `service`, or null if they are not known yet.
  [[nodiscard]] const choice_table* routes_of(const std::string& service) const;

  /// Subscribes to the routes of `service` as a call would. Returns false beyond `services_max`.
  [[nodiscard]] bool keep_routes(const std::string& service);

  /// Says how a provider would be chosen for `call`, if the service `caller` made it. Calls
  /// `done` once the routes are known, or with ec::busy.
  void explain(
    const std::string& service, const call_request& call, const std::string& caller,
    std::function<void(expected<std::string>)> done);

  /// Ends a call with ec::cancelled, and tells its provider. Ignored if it has ended.
  void cancel(const call_id& x);

  /// Flow control: reports the total of messages read from stream `x`. `stream_meter` says when.
  void credit(const call_id& x, std::uint64_t consumed);

  /// Sends a chunk of a proxied gRPC call's request stream. Returns false if the stream is not
  /// open, or if the connection is full. In the second case the owner gets `actors::room_came`.
  [[nodiscard]] bool upload(upload_part x);

  void on(const routes_changed& x);
  void on(const provider_lost& x);
  void on(invocation_result& x);
  void on(result_batch& x);
  void on(send_held);
  void tick(std::uint64_t number);

  /// Calls under way, without open streams, which may never end.
  [[nodiscard]] std::size_t calls_count() const;

private:
  struct called_service {
    std::string name;
    call_table calls;
    std::shared_ptr<const service_routes> routes; // Null until known.
    time_point last_call;
    bool watched = false;
    std::vector<std::function<void()>> awaiting_routes{};
  };

  using output_ptr = std::unique_ptr<call_table::output>;

  [[nodiscard]] output_ptr empty_output();
  [[nodiscard]] called_service* find(const std::string& service, time_point now);
  [[nodiscard]] called_service* find(const caller_id& x);
  void take_results(std::span<invocation_result> results);
  void find_entities(call_table& with) const;
  void perform(called_service& service, output_ptr out, time_point now);
  void send(called_service& service, call_table::output& out, time_point now);
  void store(called_service& service, invocation x, call_table::output& out);
  static void end(call_table::output& out);
  void
  log_end(const called_service& service, const call_table::ending& x, time_point now);
  void forget(time_point now, duration idle_for);
  void plan_tick(time_point when);

  const service_client_environment* environment_;
  call_side who_;
  random_source random_;
  caf::actor_addr owner_;               // Weak: the owner holds this.
  std::unique_ptr<batcher> own_sender_; // Null if the owner has one.
  batcher* sender_;
  call_lines lines_;
  std::map<std::string, std::unique_ptr<called_service>, std::less<>> services_;
  /// Each service has an id as its caller. Calls with a key have one each.
  std::multimap<caller_id, called_service*> callers_;
  // Keep their memory from one event to the next. Callbacks make calls, so events are nested.
  std::vector<output_ptr> spares_;
  actors::wake_timer timer_;
};

} // namespace troupe::router
