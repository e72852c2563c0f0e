#include "apps/lab/world/queue_probe.hpp"

#include "actors/base/text.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/pubsub/hub.hpp"
#include "router/redis/scripts/script_feature.hpp"

#include <chrono>
#include <set>
#include <utility>

namespace troupe::lab {

namespace {

constexpr auto queue_client_count = std::size_t{4};
constexpr auto queue_pause_max = duration{std::chrono::milliseconds{400}};
constexpr auto queue_deadline = duration{std::chrono::seconds{2}};
// A node that has ended answers nothing.
constexpr auto queue_timeout = duration{std::chrono::seconds{10}};

} // namespace

queue_probe::queue_probe(probe_environment in, random_source random)
    : in_{std::move(in)}, random_{random},
      histories_{
        queue_histories{"{q" + std::to_string(random_.below(1'000)) + "}"},
        queue_histories{"q"}},
      clients_(queue_client_count) {}

void queue_probe::start() {
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    clients_[i].queue = i % histories_.size();
    act_later(clients_[i]);
  }
}

void queue_probe::act_later(client& c) {
  c.under_way.reset();
  in_.engine->after(random_.between(duration{}, queue_pause_max), [this, &c] { act(c); });
}

bool queue_probe::connect(client& c) {
  if (c.pipe && c.to->up() && c.to->life_count() == c.life && !random_.chance(0.05))
    return true;
  c.pipe.reset();
  c.to = &in_.any_machine(random_);
  if (!data_connection::accepts(*c.to) || !c.to->find<router::data_client_actor>())
    return false;
  c.life = c.to->life_count();
  c.pipe = std::make_shared<command_pipe>(
    command_pipe::environment{
      .engine = in_.engine,
      .client = c.to->find<router::data_client_actor>(),
      .deadline = queue_deadline,
      .connection = ++connection_count_,
      .scripts = c.to->find<router::redis::script_feature*>(),
      .hub = c.to->find<router::redis::pubsub_hub*>()},
    c.to->config().of<router::redis::resp_pipeline_config>(), random_.fork());
  if (c.queue > 0)
    c.pipe->send({"select", "3"}, [](const auto&) {});
  return true;
}

command_pipe::callback queue_probe::while_under_way(client& c, command_pipe::callback f) {
  return [&c, invoked = c.under_way->invoked,
          f = std::move(f)](expected<router::data_reply> reply) {
    if (c.under_way && c.under_way->invoked == invoked)
      f(std::move(reply));
  };
}

void queue_probe::act(client& c) {
  if (stopped_) {
    c.pipe.reset();
    return;
  }
  if (!connect(c))
    return act_later(c);
  c.under_way = histories_.at(c.queue).begin(++stamp_, random_);
  in_.engine->after(queue_timeout, [late = while_under_way(c, [this, &c](const auto&) {
                                      give_up(c);
                                    })] { late(router::data_reply{}); });
  if (random_.chance(0.2))
    push_in_pipeline(c);
  if (c.under_way->form == queue_form::transaction && random_.chance(0.5))
    push_if_unchanged(c);
  else
    send(c, commands_of(*c.under_way));
}

// The port may join these pushes. Each must be executed once, so it sees a length of its own.
void queue_probe::push_in_pipeline(client& c) {
  const auto list = c.under_way->queue + ":" + std::to_string(stamp_);
  const auto unseen = std::make_shared<std::set<std::string>>(
    std::set<std::string>{":1\r\n", ":2\r\n", ":3\r\n"});
  const auto check = while_under_way(c, [this, &c, list, unseen](const auto& reply) {
    const auto is_alive = c.to->up() && c.to->life_count() == c.life;
    if (is_alive && reply && unseen->erase(reply->reply) == 0)
      in_.violated("queues: a pipelined push to " + list + " got '" + reply->reply + "'");
  });
  for (auto left = unseen->size(); left > 0; --left)
    c.pipe->buffer({"rpush", list, "x"}, check);
}

void queue_probe::push_if_unchanged(client& c) {
  auto commands = commands_of(*c.under_way);
  const auto count = commands.back().back();
  auto is_watched = std::make_shared<bool>(false);
  c.pipe->send({"watch", count}, [is_watched](const auto& reply) {
    *is_watched = reply && reply->reply == "+OK\r\n";
  });
  c.pipe->send(
    {"get", count},
    while_under_way(
      c, [this, &c, commands, count, is_watched](const auto& reply) mutable {
        if (!*is_watched || !reply || !reply->reply.starts_with('$')) {
          c.pipe.reset();
          return act_later(c);
        }
        const auto value = std::get<router::redis::resp_scalar>(
          *router::redis::read_reply(reply->reply));
        const auto* text = std::get_if<std::string>(&value);
        // Sets the count that it has read. That is harmless only if nobody has pushed since.
        commands.back() = {"set", count, text != nullptr ? *text : "0"};
        commands.push_back({"incr", count});
        send(c, commands);
      }));
}

void queue_probe::send(client& c, const std::vector<command_words>& commands) {
  auto done = while_under_way(c, [this, &c](const auto& reply) { answered(c, reply); });
  if (c.under_way->form != queue_form::transaction)
    return c.pipe->send(commands.front(), std::move(done));
  c.pipe->send({"multi"}, [](const auto&) {});
  for (const auto& x : commands)
    c.pipe->send(x, [](const auto&) {});
  c.pipe->send({"exec"}, std::move(done));
}

void queue_probe::answered(client& c, const expected<router::data_reply>& reply) {
  auto& x = *c.under_way;
  if (!c.to->up() || c.to->life_count() != c.life)
    return give_up(c); // The process was killed, and could not answer.
  if (!reply)
    return reply.error() == ec::deadline_exceeded ? give_up(c) : act_later(c);
  const auto is_too_early = reply->reply.starts_with("-EXECABORT")
                            && has_substring(reply->reply, "format level");
  if (x.form == queue_form::transaction && (reply->reply == "*-1\r\n" || is_too_early))
    return act_later(c);
  if (!take_reply(reply->reply, x))
    in_.violated("queues: a command on " + x.queue + " got '" + reply->reply + "'");
  x.returned = ++stamp_;
  ++answered_count_;
  histories_.at(c.queue).add(x);
  act_later(c);
}

void queue_probe::give_up(client& c) {
  histories_.at(c.queue).add(*c.under_way);
  c.pipe.reset();
  act_later(c);
}

void queue_probe::judge() const {
  auto histories = histories_;
  for (const auto& c : clients_)
    if (c.under_way)
      histories.at(c.queue).add(*c.under_way);
  for (const auto& each : histories)
    for (const auto& x : each.check())
      in_.violated("queues: " + x.what);
}

} // namespace troupe::lab
