#include "apps/base/connection.hpp"

#include "actors/base/metrics.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "actors/engine/asio_loop.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/directory.hpp"
#include "actors/engine/node_clock.hpp"
#include "actors/engine/system_config.hpp"
#include "actors/parts/codecs_wire.hpp"
#include "apps/base/connection_actor.hpp"
#include "cluster/keys/own_keys.hpp"
#include "cluster/link/links_actor.hpp"
#include "cluster/tcp/asio_transport.hpp"

#include <chrono>
#include <mutex>
#include <optional>

#include <caf/actor_system.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

constexpr auto leave_deadline = 2s;

cluster::local_identity new_identity(random_source& random) {
  auto self = cluster::peer_identity{
    node_id{random.draw_uuid()}, node_name{"client"}, incarnation{1},
    cluster::link_role::client};
  return {{}, {}, self, {}};
}

/// A request that does not block its sender: `done` receives the reply.
struct later_request {
  parts::admin_request what;
  parts::receiver<std::string> done;
};

using later_actor = caf::typed_actor<caf::reacts_to<later_request>>;

} // namespace

} // namespace troupe::apps

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::apps::later_request)

namespace troupe::apps {

namespace {

later_actor::behavior_type make_later(
  later_actor::pointer self, const actors::actor_context* context,
  const connection_actor& through) {
  actors::install_defaults(self, context);
  return {[self, through](later_request& x) {
    auto done = std::make_shared<parts::receiver<std::string>>(std::move(x.done));
    // The connection may have to connect to another node first.
    self->request(through, 2 * x.what.deadline, std::move(x.what))
      .then(
        [done](parts::admin_reply& reply) { (*done)(std::move(reply.body)); },
        [done](const error& why) { (*done)(actors::ours(why)); });
  }};
}

} // namespace

struct connection::engine : noncopyable {
  engine(reach asked, std::shared_ptr<const cluster::tls_keys> keys)
      : random{entropy_seed()}, transport{loops.of_node(), {.keys = std::move(keys)}} {
    parts::register_codecs(codecs);
    context = {&clock, &metrics, logger{}};
    environment = {&context, &transport, &codecs, &directory};
    auto identity = new_identity(random);
    links = system->spawn(
      cluster::make_links, &environment, cluster::link_config{}, std::move(identity),
      random.fork());
    connected = system->spawn(
      make_connection, &context, links, asked == reach::cluster,
      [this](const connected_node& x) {
        auto guard = std::lock_guard{mutex};
        node = x.node;
      });
    later = system->spawn(make_later, &context, connected);
    self.emplace(*system);
  }

  // Releases the actors' handles before the actor system, which waits for its actors. The
  // members that the actors use are destroyed last.
  ~engine() {
    (*self)
      ->request(links, leave_deadline, cluster::atom::leave_links_v)
      .receive([](caf::ok_atom) {}, [](const error&) {}); // The links close anyway.
    caf::anon_send_exit(later, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(connected, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(links, caf::exit_reason::user_shutdown);
    later = nullptr;
    connected = nullptr;
    links = nullptr;
    self.reset();
    system.reset();
  }

  random_source random;
  actors::message_codecs codecs;
  metrics_registry metrics;
  actors::directory directory;
  actors::event_loops loops;
  actors::system_config config{loops};
  std::unique_ptr<caf::actor_system> system = std::make_unique<caf::actor_system>(config);
  actors::boottime_clock clock{*system};
  cluster::asio_transport transport;
  actors::actor_context context;
  cluster::link_environment environment;
  cluster::links_actor links;
  connection_actor connected;
  later_actor later;
  std::optional<caf::scoped_actor> self;
  mutable std::mutex mutex;
  cluster::peer_identity node;
};

connection::connection(reach asked) {
  auto keys = cluster::keys_of_environment();
  if (!keys)
    no_keys_ = std::move(keys.error());
  else
    keys_ = std::move(*keys);
  engine_ = std::make_unique<engine>(asked, keys_);
}

connection::connection(reach asked, std::shared_ptr<const cluster::tls_keys> keys)
    : keys_{std::move(keys)}, engine_{std::make_unique<engine>(asked, keys_)} {}

connection::~connection() = default;

error connection::connect(const std::string& address, duration deadline) {
  if (no_keys_)
    return no_keys_;
  auto result = error{};
  // Several nodes may be tried, each for `deadline`.
  constexpr auto attempts_max = 16;
  (*engine_->self)
    ->request(engine_->connected, attempts_max * deadline, connect_to{address, deadline})
    .receive(
      [](const connected_node&) {},
      [&](const error& why) { result = actors::ours(why); });
  return result;
}

cluster::peer_identity connection::node() const {
  auto guard = std::lock_guard{engine_->mutex};
  return engine_->node;
}

expected<std::unique_ptr<admin_client>>
connection::at(const std::string& address, duration deadline) const {
  auto result = std::make_unique<connection>(reach::one_node, keys_);
  if (auto failure = result->connect(address, deadline))
    return failure;
  return {std::move(result)};
}

expected<std::string> connection::exchange(
  const std::string& method, const std::string& body, duration deadline) {
  auto result = expected<std::string>{fail(ec::internal, "no answer")};
  (*engine_->self)
    ->request(
      engine_->connected, 2 * deadline, parts::admin_request{method, body, deadline})
    .receive(
      [&](parts::admin_reply& x) { result = std::move(x.body); },
      [&](const error& why) { result = actors::ours(why); });
  return result;
}

void connection::exchange_later(
  const std::string& method, const std::string& body, duration deadline,
  const parts::receiver<std::string>& done) {
  caf::anon_send(engine_->later, later_request{{method, body, deadline}, done});
}

} // namespace troupe::apps
