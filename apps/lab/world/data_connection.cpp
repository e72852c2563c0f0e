#include "apps/lab/world/data_connection.hpp"

#include <map>
#include <utility>
#include <variant>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto repeat_chance = 0.1;
constexpr auto repeat_after_max = duration{8s};

/// What a data client needs of the data router.
using forwarder = caf::typed_actor<
  caf::reacts_to<router::subscribe_data>, caf::reacts_to<router::forward>>;

/// Belongs to one connection.
struct repeater {
  data_connection::environment* in = nullptr;
  random_source random;
  router::data_router_actor router;
  router::data_client_environment for_client{};

  void repeat_later(router::forward what, const std::string& reply);
};

/// Receives the answer to a write that was sent again.
class second_answer final : public router::data_sink {
public:
  second_answer(data_connection::environment* in, std::string first)
      : in_{in}, first_{std::move(first)} {}

  void take(shard_id from, std::vector<storage::data_answer> answers) override {
    for (const auto& x : answers)
      if (x.status == storage::answer_status::ok && x.reply != first_)
        in_->violated(
          "clients: shard " + to_string(from) + " answers a repeated write with '"
          + x.reply + "' instead of '" + first_ + "'");
  }
  void lost(const node_id&) override {}

private:
  data_connection::environment* in_;
  std::string first_;
};

/// Passes the answers to their client, and lets some writes be repeated.
class first_answers final : public router::data_sink {
public:
  first_answers(repeater* owner, const router::forward& x)
      : owner_{owner}, node_{x.node}, to_{x.to} {
    for (const auto& request : x.requests)
      if (std::holds_alternative<storage::data_write>(request.what))
        writes_.emplace(request.id, request);
  }

  void take(shard_id from, std::vector<storage::data_answer> answers) override {
    for (const auto& x : answers) {
      auto write = writes_.extract(x.id);
      if (x.status == storage::answer_status::ok && !write.empty())
        owner_->repeat_later({from, node_, {std::move(write.mapped())}, {}}, x.reply);
    }
    to_->take(from, std::move(answers));
  }
  void lost(const node_id& node) override { to_->lost(node); }

private:
  repeater* owner_;
  node_id node_;
  std::shared_ptr<router::data_sink> to_;
  std::map<std::uint64_t, storage::data_request> writes_; // By their ids.
};

void repeater::repeat_later(router::forward what, const std::string& reply) {
  if (!random.chance(repeat_chance))
    return;
  ++in->repeat_count;
  what.to = std::make_shared<second_answer>(in, reply);
  in->engine->after(
    random.between(duration{}, repeat_after_max),
    [to = router, what = std::move(what)] { caf::anon_send(to, what); });
}

forwarder::behavior_type make_forwarder(forwarder::pointer /*self*/, repeater* of) {
  return {
    [of](const router::subscribe_data& x) { caf::anon_send(of->router, x); },
    [of](router::forward& x) {
      x.to = std::make_shared<first_answers>(of, x);
      caf::anon_send(of->router, std::move(x));
    }};
}

} // namespace

bool data_connection::accepts(const machine& x) {
  return x.up() && x.find<const router::data_client_environment*>() != nullptr;
}

data_connection::data_connection(environment& in, machine& to, random_source random)
    : to_{&to}, life_{to.life_count()} {
  const auto* of_node = to.find<const router::data_client_environment*>();
  auto made = std::make_shared<repeater>(repeater{&in, random.fork(), of_node->router});
  in.kept.push_back(made);
  auto& system = in.engine->system();
  const auto between
    = caf::actor_cast<caf::strong_actor_ptr>(system.spawn(make_forwarder, made.get()));
  made->for_client = *of_node;
  made->for_client.router = caf::actor_cast<router::data_router_actor>(between);
  client_ = system.spawn(router::make_data_client, &made->for_client, random.fork());
  if (random.chance(0.5))
    commands_ = std::make_shared<command_pipe>(
      command_pipe::environment{in.engine, client_, in.deadline, in.lease_read_ratio},
      to.config().of<router::redis::resp_pipeline_config>(), random.fork());
  // The connection ends with its node.
  caf::actor_cast<caf::strong_actor_ptr>(of_node->router)
    ->get()
    ->attach_functor([client = client_, between](const error&) {
      caf::anon_send_exit(client, caf::exit_reason::user_shutdown);
      caf::anon_send_exit(between, caf::exit_reason::user_shutdown);
    });
}

data_connection::~data_connection() {
  caf::anon_send_exit(client_, caf::exit_reason::user_shutdown);
}

} // namespace troupe::lab
