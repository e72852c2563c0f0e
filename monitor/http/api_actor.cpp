#include "monitor/http/api_actor.hpp"

#include "actors/base/noncopyable.hpp"

#include <chrono>
#include <memory>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;
using actors::key_role;

// The node knows sooner than we that there is no answer, and why.
constexpr auto answer_grace = duration{1s};

// A node that leaves waits for the requests of its HTTP clients. So a client that has
// ordered it to leave learns only whether it does, not when it is done.
constexpr auto end_begins_within = duration{1s};

/// Whether a command can have an effect. Some have it with certain arguments only.
bool can_change(const parts::v1::Command& x) { return x.effect() != parts::v1::NONE; }

/// Takes one answer. Gives an error if it is destroyed without one.
class awaited_answer : public noncopyable {
public:
  explicit awaited_answer(std::function<void(api_answer)> done)
      : done_{std::move(done)} {}
  ~awaited_answer() {
    if (done_)
      done_(answer_of(fail(
        ec::stopping, "the node has ended this request, which may have had an effect")));
  }

  void give(api_answer x) {
    if (const auto done = std::exchange(done_, nullptr))
      done(std::move(x));
  }

private:
  std::function<void(api_answer)> done_;
};

} // namespace

void send_order(const api_actor& to, api_command x) {
  // An actor that ends destroys its messages and what waits for replies.
  const auto awaited = std::make_shared<awaited_answer>(std::move(x.done));
  x.done = [awaited](api_answer y) { awaited->give(std::move(y)); };
  caf::anon_send(to, std::move(x));
}

void api_state::start(const actors::directory* names, api_config config) {
  names_ = names;
  config_ = std::move(config);
}

void api_state::ask(
  parts::admin_request x, duration wait, const parts::receiver<std::string>& done) {
  const auto admin = caf::actor_cast<parts::admin_actor>(names_->find(parts::admin_name));
  if (!admin)
    return done(fail(ec::stopping, "this node is not ready; try again soon"));
  self_->request(admin, wait, std::move(x))
    .then(
      [done](parts::admin_reply& reply) { done(std::move(reply.body)); },
      [done](const error& why) { done(actors::ours(why)); });
}

void api_state::on(api_command x) {
  if (!commands_.empty())
    return run(x);
  ask(
    admin_request_of(parts::v1::CommandsQuery{}, config_.deadline, {}),
    config_.deadline + answer_grace,
    [this, x = std::move(x)](const expected<std::string>& body) {
      auto commands = body ? read_commands(*body) : body.error();
      if (!commands)
        return x.done(answer_of(commands.error()));
      commands_ = std::move(*commands);
      run(x);
    });
}

void api_state::run(const api_command& x) {
  if (x.what.words.empty())
    return x.done({200, list_of(commands_, config_.node, x.who)});
  const auto found = find_command(commands_, x.what);
  if (!found)
    return x.done(answer_of(found.error()));
  const auto& what = **found;
  const auto order = order_of(what, x.what);
  if (!order)
    return x.done(answer_of(order.error()));
  // Which rpcs a command asks, and so whether it changes something, is known only
  // when it runs.
  const auto must_not_change = can_change(what) && !x.what.may_change;
  const auto is_app = x.who.role == key_role::app;
  if (must_not_change && is_app)
    return x.done(answer_of(
      fail(ec::unauthorized, "the key of " + x.who.name + " does not permit this")));
  const auto is_viewer = x.who.role == key_role::viewer;
  const auto deadline = parts::deadline_of(what, config_.deadline);
  const auto ends_us
    = what.ends_node()
      && (order->arguments().empty() || order->arguments(0) == config_.node);
  auto question = admin_request_of(*order, deadline, x.who);
  if (must_not_change)
    question.method += parts::read_only_mark;
  ask(
    std::move(question), ends_us ? end_begins_within : deadline + answer_grace,
    [this, what, ends_us, must_not_change, is_viewer,
     done = x.done](const expected<std::string>& body) {
      if (body)
        done(read_answer(what, *body));
      else if (ends_us && body.error() == ec::deadline_exceeded)
        done({200, parts::json_object({{"node", config_.node}})});
      else if (must_not_change && !is_viewer && body.error() == ec::unauthorized)
        done(answer_of(
          fail(
            ec::invalid_argument,
            "this would change something, so send it with POST; usage: "
              + parts::usage_of(what)),
          405));
      else
        done(answer_of(body.error()));
    });
}

api_actor::behavior_type make_api(
  api_actor::stateful_pointer<api_state> self, const actors::actor_context* context,
  const actors::directory* names, const api_config& config) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(names, config);
  return {[state](api_command& x) { state->on(std::move(x)); }};
}

} // namespace troupe::monitor
