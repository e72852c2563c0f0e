#include "apps/kit/app_services.hpp"
#include "apps/kit/service_object.hpp"
#include "apps/kit/stream_inboxes.hpp"
#include "apps/lab/world/node_cluster.hpp"
#include "router/actors/types/type_check.hpp"
#include "router/calls/external_calls_actor.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include <caf/send.hpp>
#include <troupe/test.hpp>

namespace troupe::apps {

namespace {

// A reader outside would notice that its connection breaks.
constexpr auto node_loss_noticed_after = duration{std::chrono::seconds{1}};

} // namespace

/// The streams that a test reads through a node of a simulated cluster.
class node_streams {
public:
  struct simulated_node {
    std::function<std::uint64_t()> life; ///< Counts its starts. 0: it is not running.
    std::function<router::external_calls_actor()> calls;
    std::function<void(duration, std::function<void()>)> after;
  };

  /// @pre this object outlives the last step of the simulation.
  explicit node_streams(simulated_node node) : node_{std::move(node)} {}

  [[nodiscard]] stream<std::string> open(detail::outgoing_call what) {
    const auto life = node_.life();
    if (life == 0 || !node_.calls())
      return fail(code::unreachable, "the node is not running");
    auto made = inboxes_.add();
    const auto number = made.first;
    const auto ticket = uuid{1, number};
    const auto tell = [this, life](auto message) {
      if (!lives(life))
        return;
      if (const auto calls = node_.calls())
        caf::anon_send(calls, std::move(message));
    };
    auto asked = router::call_request{
      .method = what.what->name,
      .content = std::move(what.request),
      .idempotent = what.what->idempotent,
      .deadline = what.deadline,
      .attachments = std::move(what.attachments)};
    auto outgoing = router::external_call{
      .service = std::move(what.service), .request = std::move(asked), .ticket = ticket};
    outgoing.request.each = std::make_shared<const std::function<void(std::string)>>(
      [this, life, number](std::string x) {
        if (lives(life))
          inboxes_.arrived(number, std::move(x));
      });
    tell(router::external_request{
      std::move(outgoing), [this, life, number](const router::external_answer& x) {
        if (lives(life))
          inboxes_.ended(
            number, x.why ? outcome<void>{to_failure(x.why)} : outcome<void>{});
      }});
    inboxes_.connect(
      number, {[tell, ticket](std::uint64_t consumed) {
                 tell(router::credit_external_stream{ticket, consumed});
               },
               [tell, ticket] { tell(router::cancel_external_call{ticket}); }});
    watch_node(number, life);
    return std::move(made.second);
  }

private:
  [[nodiscard]] bool lives(std::uint64_t life) const { return node_.life() == life; }

  void watch_node(std::uint64_t number, std::uint64_t life) {
    node_.after(node_loss_noticed_after, [this, number, life] {
      if (!lives(life))
        inboxes_.ended(number, fail(code::link_lost, "the reader's node has ended"));
      else if (inboxes_.is_open(number))
        watch_node(number, life);
    });
  }

  simulated_node node_;
  stream_inboxes inboxes_;
};

} // namespace troupe::apps

namespace troupe {

namespace {

using namespace std::chrono_literals;

constexpr auto wait_max = duration{10min};

// Ends a call whose node is killed and never answers. A caller outside would notice that its
// connection breaks.
constexpr auto lost_after = duration{30s};

apps::service_maker services_of(const std::function<int(int, char**)>& app) {
  auto result = apps::service_maker{};
  auto name = std::string{"test"};
  auto arguments = std::array<char*, 2>{name.data(), nullptr};
  apps::wanted_services = &result;
  app(1, arguments.data());
  apps::wanted_services = nullptr;
  if (!result)
    throw std::runtime_error{
      "the main function of the app does not call troupe::app::run"};
  return result;
}

/// Calls through a node.
class node_caller final : public detail::caller {
public:
  node_caller(lab::node_cluster& nodes, std::size_t index)
      : nodes_{nodes}, index_{index} {}

  std::uint64_t call(detail::outgoing_call what, reply done) override {
    const auto calls = nodes_.at(index_).up()
                         ? nodes_.at(index_).find<router::external_calls_actor>()
                         : router::external_calls_actor{};
    if (!calls) {
      done(fail(code::unreachable, "the node is not running"));
      return 0;
    }
    const auto number = ++last_call_;
    calls_.emplace(number, std::move(done));
    const auto end = [this, number](const outcome<std::string>& x) {
      if (const auto call = calls_.extract(number); !call.empty())
        call.mapped()(x);
    };
    auto outgoing = router::external_call{
      .service = std::move(what.service),
      .request = {
        .method = what.what->name,
        .content = std::move(what.request),
        .idempotent = what.what->idempotent,
        .deadline = what.deadline,
        .attachments = std::move(what.attachments)}};
    const auto life = nodes_.at(index_).life_count();
    const auto answered = [this, life, end](const router::external_answer& x) {
      if (!nodes_.at(index_).up() || nodes_.at(index_).life_count() != life)
        return; // It was killed.
      if (x.why)
        end(apps::to_failure(x.why));
      else
        end(x.content);
    };
    nodes_.engine().after(
      outgoing.request.deadline.value_or(duration{}) + lost_after,
      [end] { end(fail(code::link_lost, "the node was killed before it answered")); });
    caf::anon_send(calls, router::external_request{std::move(outgoing), answered});
    return number;
  }

  [[nodiscard]] stream<std::string> open(detail::outgoing_call what) override {
    return streams_.open(std::move(what));
  }

  /// The provider is not told.
  void cancel(std::uint64_t call) override {
    if (const auto found = calls_.extract(call); !found.empty())
      found.mapped()(fail(code::cancelled, "the caller has withdrawn the call"));
  }

private:
  lab::node_cluster& nodes_;
  std::size_t index_;
  std::uint64_t last_call_ = 0;
  std::map<std::uint64_t, reply> calls_;
  apps::node_streams streams_{
    {[this] { return nodes_.at(index_).up() ? nodes_.at(index_).life_count() : 0; },
     [this] { return nodes_.at(index_).find<router::external_calls_actor>(); },
     [this](duration delay, std::function<void()> what) {
       nodes_.engine().after(delay, std::move(what));
     }}};
};

} // namespace

struct test_cluster::engine {
  engine(const apps::service_maker& services, int node_count, std::uint64_t seed)
      : nodes{
        {.seed = seed,
         .node_count = static_cast<std::size_t>(node_count),
         .services =
           [services](std::size_t, const apps::service_environment& node) {
             return services(node);
           },
         .failed =
           [this](const std::string& what) {
             if (problem.empty())
               problem = what;
           }}} {
    for (std::size_t i = 0; i < nodes.size(); ++i)
      callers.emplace_back(nodes, i);
  }

  [[nodiscard]] std::size_t index_of(int number) const {
    if (number < 1 || static_cast<std::size_t>(number) > nodes.size())
      throw std::out_of_range{
        "there is no node " + std::to_string(number) + "; the last is "
        + std::to_string(nodes.size())};
    return static_cast<std::size_t>(number) - 1;
  }

  /// Services that store something are providers a moment after their node is ready. Without
  /// a majority they are not, which the test may intend.
  void await_types(std::size_t index) {
    const auto& node = nodes.at(index);
    nodes.run_until(10s, [&] {
      return !node.up()
             || node.find<std::shared_ptr<router::type_checks>>()->unchecked().empty();
    });
  }

  void check() const {
    if (!problem.empty())
      throw std::runtime_error{problem};
  }

  std::string problem;             // The first.
  std::deque<node_caller> callers; // Used until the last node has ended.
  lab::node_cluster nodes;
};

test_cluster::test_cluster(const main_function& app, int node_count, std::uint64_t seed) {
  if (node_count < 1)
    throw std::out_of_range{"a cluster has at least one node"};
  engine_ = std::make_unique<engine>(services_of(app), node_count, seed);
  engine_->nodes.start();
  for (std::size_t i = 0; i < engine_->nodes.size(); ++i)
    engine_->await_types(i);
  engine_->check();
}

test_cluster::~test_cluster() = default;

detail::caller& test_cluster::node(int number) {
  return engine_->callers[engine_->index_of(number)];
}

bool test_cluster::run_until(const std::function<bool()>& done) {
  const auto result = engine_->nodes.run_until(
    wait_max, [&] { return done() || !engine_->problem.empty(); });
  engine_->check();
  return result;
}

void test_cluster::run_for(std::chrono::milliseconds length) {
  engine_->nodes.run_for(length);
  engine_->check();
}

void test_cluster::kill(int number) {
  engine_->nodes.at(engine_->index_of(number)).crash(lab::crash_kind::process);
}

void test_cluster::start(int number) {
  if (const auto index = engine_->index_of(number); !engine_->nodes.at(index).up()) {
    engine_->nodes.start_again(index);
    engine_->await_types(index);
  }
  engine_->check();
}

void test_cluster::leave(int number) {
  engine_->nodes.leave(engine_->index_of(number));
  engine_->check();
}

void test_cluster::disconnect(int number) {
  auto& nodes = engine_->nodes;
  const auto& own = nodes.at(engine_->index_of(number)).name();
  for (std::size_t i = 0; i < nodes.size(); ++i)
    if (const auto& other = nodes.at(i).name(); other != own) {
      nodes.network().strike(sim::cut{own, other});
      nodes.network().strike(sim::cut{other, own});
    }
}

void test_cluster::reconnect() { engine_->nodes.network().strike(sim::heal_all{}); }

} // namespace troupe
