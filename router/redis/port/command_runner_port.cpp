/// The commands that are not on data, as far as they need more than a `client_state`.
#include "actors/base/text.hpp"
#include "router/redis/port/call_options.hpp"
#include "router/redis/port/command_runner.hpp"
#include "router/redis/port/config_commands.hpp"
#include "router/redis/port/port_commands.hpp"
#include "router/redis/port/transaction_jobs.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/pubsub/hub.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

namespace troupe::router::redis {

namespace {

/// Which scripts publish is known only when they have run.
bool may_publish(const command_spec& x) {
  return (x.group == "pubsub" || x.group == "scripting") && x.is_data();
}

} // namespace

// Each database has a lane of its own, in which a later command could overtake.
bool command_runner::needs_idle_queue(const context& c) const {
  using id = command_id;
  return c.spec.id == id::auth || c.spec.id == id::hello || c.spec.id == id::call
         || c.spec.id == id::reset || c.spec.id == id::select || c.spec.id == id::wait
         || c.spec.id == id::monitor || c.in.feature_of(c.spec) != nullptr
         || is_pubsub_command(c.spec) || (c.spec.id == id::quit && pubsub_.is_open());
}

void command_runner::execute_at_port(const context& c) {
  using id = command_id;
  if (c.spec.id == id::exec)
    return execute_exec(c);
  count_call(c.spec, c.in);
  if (c.spec.kind == command_kind::cluster && client_.is_standalone()) {
    answer(error_reply("ERR This instance has cluster support disabled"), c);
  } else if (c.in.feature_of(c.spec) != nullptr) {
    start(task_for(c), c.to, c.out);
  } else if (is_pubsub_command(c.spec) || c.spec.id == id::monitor) {
    execute_pubsub(c);
  } else if (c.spec.group == "transactions") {
    execute_in_transaction_group(c);
  } else if (c.spec.id == id::wait) {
    execute_wait(c);
  } else if (c.spec.id == id::call) {
    execute_call(c);
  } else if (c.spec.id == id::client_reply) {
    set_reply_mode(c);
  } else if (c.spec.id == id::reset) {
    reset(c);
  } else if (c.spec.id == id::config_set) {
    begin_job(make_config_set_job(c.request.subspan(2)), c);
  } else {
    has_quit_ = c.spec.id == id::quit;
    if (has_quit_)
      pubsub_.reset();
    answer(answer_at_port(c.spec, c.request, client_, activity(), c.in), c);
  }
}

std::function<void(task_done)> command_runner::task_for(const context& c) const {
  auto task
    = port_task{&c.spec, {c.request.begin(), c.request.end()}, port_client_of(client_)};
  if (config_.redirect == redirect_mode::always && !client_.is_standalone())
    task.client.own_shards_only = true;
  if (task.client.own_shards_only)
    task.own_shards = c.in.cluster.own_shards();
  return [feature = c.in.feature_of(c.spec), task = std::move(task)](
           task_done done) mutable { feature->run(std::move(task), std::move(done)); };
}

/// WAIT count milliseconds
void command_runner::execute_wait(const context& c) {
  const auto count = parse_integer(c.request[1]);
  const auto milliseconds = parse_integer(c.request[2]);
  if (!count)
    return answer(error_reply("ERR value is not an integer or out of range"), c);
  if (!milliseconds)
    return answer(error_reply("ERR timeout is not an integer or out of range"), c);
  if (*milliseconds < 0)
    return answer(error_reply("ERR timeout is negative"), c);
  if (queue_.written().empty())
    return answer(
      integer_reply(static_cast<std::int64_t>(c.in.cluster.slave_count())), c);
  constexpr auto most = std::int64_t{std::numeric_limits<std::uint32_t>::max()};
  constexpr auto longest = std::chrono::milliseconds{std::chrono::hours{24 * 365}};
  auto& wait = c.out.waits.emplace_back();
  wait.ticket = queue_.add_other(c.to);
  wait.written = queue_.written();
  if (c.to == reply_route::client) // In a transaction it only counts.
    wait.replica_count
      = static_cast<std::uint32_t>(std::clamp(*count, std::int64_t{0}, most));
  if (*milliseconds > 0)
    wait.timeout = std::min(std::chrono::milliseconds{*milliseconds}, longest);
}

/// CALL service method [json [DEADLINE ms] [ATTACH name value]...]
void command_runner::execute_call(const context& c) {
  const auto& request = c.request;
  if (request.size() > 4 && !is_call_option(request[4]))
    return refuse(
      error_reply("ERR CALL takes a service, a method and one JSON text; quote the "
                  "JSON if it contains spaces"),
      c);
  auto call = pipeline_call{
    queue_.add_other(c.to), std::string{request[1]}, std::string{request[2]},
    std::string{request.size() >= 4 ? request[3] : "{}"}, client_.who};
  for (auto i = std::size_t{4}; i < request.size(); ++i)
    call.options.emplace_back(request[i]);
  awaits_all_ = true;
  c.out.calls.push_back(std::move(call));
}

/// CLIENT REPLY ON | OFF | SKIP
void command_runner::set_reply_mode(const context& c) {
  const auto word = lower_case(c.request[2]);
  if (word != "on" && word != "off" && word != "skip")
    return answer(error_reply("ERR syntax error"), c);
  if (word != "on" && c.to == reply_route::inner)
    return answer(error_reply("ERR Command not allowed inside a transaction"), c);
  if (word != "skip")
    client_.replies = word == "on" ? reply_mode::on : reply_mode::off;
  else if (client_.replies == reply_mode::on)
    client_.replies = reply_mode::skip_next;
  queue_.mute(word != "on");
  answer(simple_reply("OK"), c);
}

void command_runner::reset(const context& c) {
  if (std::exchange(client_.replies, reply_mode::on) == reply_mode::off)
    queue_.mute(false);
  transaction_ = {};
  pubsub_.reset();
  client_.name.clear();
  client_.protocol = resp_version::two;
  client_.readonly = client_.terms.readonly;
  client_.who = {};
  client_.key.clear();
  client_.database_number = 0;
  find_database(client_, c.in);
  answer(simple_reply("RESET"), c);
}

// -- transactions

void command_runner::queue_in_transaction(const context& c) {
  const auto refusal = transaction_.add(c.spec, c.request, client_, c.in, config_.limits);
  if (refusal.empty())
    queue_.answer_now(simple_reply("QUEUED"));
  else
    refuse(refusal, c);
}

/// MULTI, DISCARD, WATCH and UNWATCH
void command_runner::execute_in_transaction_group(const context& c) {
  using id = command_id;
  const auto is_open = transaction_.is_open();
  if (c.spec.id == id::watch)
    return execute_watch(c);
  if (c.spec.id == id::multi && is_open)
    return answer(error_reply("ERR MULTI calls can not be nested"), c);
  if (c.spec.id == id::discard && !is_open)
    return answer(error_reply("ERR DISCARD without MULTI"), c);
  if (c.spec.id == id::multi)
    transaction_.open();
  else
    transaction_ = {};
  answer(simple_reply("OK"), c);
}

void command_runner::execute_watch(const context& c) {
  if (transaction_.is_open())
    return answer(error_reply("ERR WATCH inside MULTI is not allowed"), c);
  const auto keys = c.request.subspan(1);
  const auto is_permitted = std::ranges::all_of(keys, [this](std::string_view key) {
    return actors::permits(client_.who.rights, actors::right::read, key);
  });
  const auto refusal
    = is_permitted
        ? transaction_.begin_watch(keys, client_, config_.limits)
        : error_reply("NOPERM this user has no permissions to access one of the "
                      "keys used as arguments");
  if (!refusal.empty()) {
    transaction_.watch_failed();
    return answer(refusal, c);
  }
  // It is not redirected: the client may go on here, and then its EXEC is.
  begin_job(make_watch_job(keys), c);
}

void command_runner::execute_exec(const context& c) {
  if (!transaction_.is_open()) {
    count_call(c.spec, c.in);
    return answer(error_reply("ERR EXEC without MULTI"), c);
  }
  const auto seed = next_seed();
  auto plan = transaction_.plan(client_, c.in, seed);
  const auto in = slot_for(client_, plan.of_keys);
  const auto is_one_request = plan.record && plan.need_tasks.empty()
                              && plan.in_record.size() == transaction_.commands().size();
  if (is_one_request && queue_.must_wait(order_class::take, in, overlap())) {
    awaits_all_ = true; // Planning it after each reply would take too long.
    return hold(c);
  }
  auto ended = std::exchange(transaction_, {});
  if (plan.refusal.empty() && plan.of_keys && is_redirected() && redirect(in, true, c))
    return;
  count_call(c.spec, c.in);
  if (!plan.refusal.empty())
    return answer(plan.refusal, c);
  for (const auto index : plan.in_record)
    count_call(*ended.commands()[index].spec, c.in);
  if (pubsub_.is_monitored())
    for (const auto& x : ended.commands())
      pubsub_.show_to_monitors(*x.spec, views_of_words(x.words), c.in);
  if (is_one_request)
    send_write(*std::move(plan.record), in, c);
  else
    begin_job(
      make_exec_job(std::move(ended), plan, seed, config_.limits.request_max.bytes), c);
}

// -- channels

command_runner::message_source
command_runner::source_of_messages(const command_spec& x) const {
  if (transaction_.is_open()) {
    const auto publishes
      = x.id == command_id::exec
        && std::ranges::any_of(transaction_.commands(), [](const auto& queued) {
             return may_publish(*queued.spec);
           });
    return publishes ? message_source::master : message_source::none;
  }
  if (!may_publish(x))
    return message_source::none;
  return is_pubsub_command(x) ? message_source::this_node : message_source::master;
}

bool command_runner::awaits_earlier_messages(const context& c) {
  const auto source = source_of_messages(c.spec);
  if (source == message_source::none)
    return false;
  auto* hub = client_.terms.hub;
  if (hub == nullptr || last_source_ == message_source::none || last_source_ == source) {
    last_source_ = source;
    return false;
  }
  hold(c);
  if (!queue_.is_idle()) // A master has queued its messages when it replies.
    return true;
  const auto of_all_nodes
    = std::exchange(last_source_, message_source::none) == message_source::master;
  const auto await = [hub, of_all_nodes](task_done done) {
    hub->when_delivered(of_all_nodes, [done = std::move(done)] { done({}); });
  };
  start(await, reply_route::inner, c.out);
  return true;
}

void command_runner::execute_pubsub(const context& c) {
  if (client_.terms.hub == nullptr)
    return answer(error_reply("ERR this port has no channels"), c);
  if (c.spec.id == command_id::monitor && c.to == reply_route::inner)
    return answer(error_reply("ERR MONITOR isn't allowed for DENY BLOCKING client"), c);
  pubsub_.execute(c.spec, c.request, c.out);
}

} // namespace troupe::router::redis
