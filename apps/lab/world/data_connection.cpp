#include "apps/lab/world/data_connection.hpp"

#include "actors/base/assert.hpp"
#include "apps/lab/world/ask.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <variant>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto read_after_max = duration{5ms};

/// The inverse of `error_of`.
router::data_outcome outcome_of(const error& why) {
  using enum router::data_status;
  const auto status = why == ec::unreachable ? no_quorum
                      : why == ec::busy      ? busy
                      : why == ec::too_large ? too_large
                                             : unknown;
  return {status, {}, {}, {}, sentence_of(why)};
}

/// The error that a reply reports; none for others.
error error_in(std::string_view reply) {
  for (const auto& [word, code] :
       {std::pair{"-CLUSTERDOWN ", ec::unreachable}, std::pair{"-TRYAGAIN ", ec::busy},
        std::pair{"-UNKNOWN ", ec::deadline_exceeded}})
    if (reply.starts_with(word))
      return fail(code, std::string{reply});
  return {};
}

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
  const machine* at = nullptr;
  std::uint64_t life = 0;
  router::data_client_environment for_client{};

  void repeat_later(router::forward what, const std::string& reply);
  void follow_slot(router::forward& what) const;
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
  if (!random.chance(in->repeats_follow_slots ? 3 * repeat_chance : repeat_chance))
    return;
  ++in->repeat_count;
  what.to = std::make_shared<second_answer>(in, reply);
  in->engine->after(
    random.between(duration{}, repeat_after_max),
    [this, what = std::move(what)]() mutable {
      if (in->repeats_follow_slots)
        follow_slot(what);
      caf::anon_send(router, std::move(what));
    });
}

void repeater::follow_slot(router::forward& what) const {
  if (!at->up() || at->life_count() != life)
    return;
  const auto map = at->find<router::snapshot_cell*>()->read()->map;
  const auto shard = map->shard_of(what.requests.front().in);
  if (const auto master = shard ? map->master_of(*shard) : std::nullopt) {
    what.shard = *shard;
    what.node = *master;
  }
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

command_pipe::command_pipe(
  environment in, const router::redis::resp_pipeline_config& config, random_source random)
    : in_{std::move(in)}, pipeline_{config, in_.connection, "client", terms()},
      random_{random} {
  features_.add(in_.scripts);
}

router::redis::connection_terms command_pipe::terms() {
  return {.hub = in_.hub, .wake = [this] {
            in_.engine->after(duration{}, [weak = weak_from_this()] {
              if (const auto self = weak.lock()) {
                self->pipeline_.woken();
                self->send_input();
              }
            });
          }};
}

void command_pipe::send(const std::vector<std::string>& words, callback done) {
  buffer(words, std::move(done));
  send_input();
}

void command_pipe::buffer(const std::vector<std::string>& words, callback done) {
  router::redis::put_array(input_, words.size());
  for (const auto& word : words)
    router::redis::put_bulk(input_, word);
  waiting_.push_back({std::move(done)});
}

void command_pipe::send_input() {
  // Only redirections need them, and the client does not ask for any.
  const auto cluster
    = router::redis::cluster_view{std::make_shared<router::data_map>(), {}};
  const auto info = router::redis::port_info{};
  const auto port = router::redis::port_environment{
    .cluster = cluster, .info = info, .features = &features_};
  auto out = router::redis::resp_pipeline::output{};
  pipeline_.resume(port, out);
  while (!input_.empty() && pipeline_.wants_input()) {
    const auto part = random_.between(1, input_.size());
    std::ranges::copy_n(
      input_.begin(), static_cast<std::ptrdiff_t>(part), pipeline_.space(part).begin());
    input_.erase(0, part);
    auto batch = router::redis::command_batch{};
    pipeline_.look_ahead(part, batch);
    pipeline_.take_ahead(port, out);
  }
  perform(std::move(out));
  if (pipeline_.has_replies())
    read_later();
}

void command_pipe::perform(router::redis::resp_pipeline::output out) {
  if (in_.ordered) {
    in_.ordered->send(
      out, pipeline_,
      [weak = weak_from_this()](std::uint64_t ticket, router::data_outcome x) {
        if (const auto self = weak.lock())
          self->ended(ticket, std::move(x));
      });
    out.requests.clear();
  }
  for (auto& x : out.requests)
    if (x.writes) {
      auto request = router::data_write_request{};
      request.in = x.in;
      request.what = std::move(x.what);
      ask_shard(x.ticket, std::move(request));
    } else {
      auto request = router::data_read_request{};
      request.in = x.in;
      request.keys = std::move(x.keys);
      request.what = std::move(x.what);
      request.level = random_.chance(in_.lease_read_ratio) ? storage::read_level::lease
                                                           : storage::read_level::master;
      ask_shard(x.ticket, std::move(request));
    }
  for (const auto& x : out.tasks)
    x.start([weak = weak_from_this(), engine = in_.engine,
             ticket = x.ticket](std::string reply) {
      engine->after(duration{}, [weak, ticket, reply = std::move(reply)] {
        if (const auto self = weak.lock())
          self->ended(ticket, {router::data_status::done, {}, reply, {}, {}});
      });
    });
}

template <class Request>
void command_pipe::ask_shard(std::uint64_t ticket, Request request) {
  request.time_left = in_.deadline;
  // The client in the node keeps the deadline. This one is for a node that ends.
  ask<router::data_reply>(
    in_.engine->system(), in_.client, 2 * in_.deadline, std::move(request),
    [self = shared_from_this(), ticket](router::data_reply& x) {
      if (self->in_.scripts == nullptr) // Each command has one ticket then.
        self->waiting_.at(ticket - self->first_ticket_).answer = {x.shard, {}, x.at};
      self->ended(
        ticket, {router::data_status::done, x.shard, std::move(x.reply), x.at, {}});
    },
    [self = shared_from_this(), ticket](const error& why) {
      self->ended(ticket, outcome_of(why));
    });
}

void command_pipe::ended(std::uint64_t ticket, router::data_outcome outcome) {
  auto out = router::redis::resp_pipeline::output{};
  pipeline_.ended(ticket, std::move(outcome), out);
  perform(std::move(out));
  send_input();
}

void command_pipe::read_later() {
  in_.engine->after(
    random_.between(duration{}, read_after_max),
    [self = shared_from_this()] { self->read_replies(); });
}

void command_pipe::read_replies() {
  const auto replies = pipeline_.take_replies();
  for (auto rest = std::string_view{replies}; !rest.empty();) {
    const auto reply = rest.substr(0, router::redis::size_of_first_reply(rest));
    rest.remove_prefix(reply.size());
    TROUPE_ASSERT(!waiting_.empty());
    auto x = std::move(waiting_.front());
    waiting_.pop_front();
    ++first_ticket_;
    if (auto why = error_in(reply)) {
      x.done(std::move(why));
    } else {
      x.answer.reply = reply;
      x.done(std::move(x.answer));
    }
  }
  send_input();
}

bool data_connection::accepts(const machine& x) {
  return x.up() && x.find<const router::data_client_environment*>() != nullptr;
}

data_connection::data_connection(environment& in, machine& to, random_source random)
    : to_{&to}, life_{to.life_count()} {
  const auto* of_node = to.find<const router::data_client_environment*>();
  auto made = std::make_shared<repeater>(
    repeater{&in, random.fork(), of_node->router, &to, life_});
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
