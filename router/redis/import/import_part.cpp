// Answers the rpcs of `troupe redis`. They do not pass a port, so they also reach a database
// that is followed.
#include "actors/parts/on_demand.hpp"
#include "router/data/ask_data.hpp"
#include "router/redis/commands/import_commands.hpp"
#include "router/redis/databases/directory.hpp"
#include "router/redis/databases/parts.hpp"
#include "router/redis/import/import.pb.h"
#include "router/redis/protocol/parser.hpp"
#include "storage/model/row_fetch.hpp"

#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/send.hpp>

namespace troupe::router::redis {

struct import_task {
  port_task what;
};

/// Brings the reply of the directory, which comes on any thread, into the actor that has asked.
struct import_task_end {
  std::function<void()> deliver;
};

} // namespace troupe::router::redis

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::redis::import_task)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::redis::import_task_end)

namespace troupe::router::redis {

namespace {

constexpr auto import_call_deadline = duration{std::chrono::seconds{5}};

using import_tasks_actor = caf::typed_actor<
  // Runs a command on a whole database, and replies in RESP2.
  caf::replies_to<import_task>::with<std::string>,
  // Private.
  caf::reacts_to<import_task_end>>;

/// In the locator. With a data client of their own, imports cannot fill the node's common one.
struct import_client {
  data_client_actor actor;
};

import_tasks_actor::behavior_type make_import_tasks(
  import_tasks_actor::pointer self, const actors::actor_context* context,
  database_directory* directory) {
  actors::install_defaults(self, context);
  return {
    [self, directory](import_task& x) -> caf::result<std::string> {
      auto promise = self->make_response_promise<std::string>();
      directory->run(
        std::move(x.what), [to = import_tasks_actor{self}, promise](std::string reply) {
          auto deliver = [kept = promise, reply = std::move(reply)]() mutable {
            kept.deliver(std::move(reply));
          };
          caf::anon_send(to, import_task_end{std::move(deliver)});
        });
      return promise;
    },
    [](const import_task_end& x) { x.deliver(); }};
}

std::vector<actors::child_spec> import_children(parts::environment& in) {
  parts::start_on_demand(*in.locator, "redis_import");
  const auto start_tasks = [&in] {
    return in.engine->spawn(
      make_import_tasks, &in.context, in.get<database_directory*>());
  };
  const auto start_client
    = [&in](caf::actor_system& engine) -> expected<actors::child_handle> {
    const auto client = engine.spawn(
      make_data_client, in.get<const data_client_environment*>(), in.random.fork());
    in.locator->put(import_client{client});
    return actors::child_handle{client};
  };
  return {
    in.child("redis-import-tasks", start_tasks), {"redis-import-client", start_client}};
}

template <class Request>
void ask_for_import(const parts::rpc_context& in, Request x, const rows_answered& done) {
  x.time_left = import_call_deadline;
  parts::demand(*in.node->locator, "redis_import");
  if (const auto client = in.get<import_client>().actor)
    ask_data(in.self, client, std::move(x), done);
  else
    done(parts::not_joined());
}

/// Whatever the `ack` of the database: the record must never be ahead of what survives.
template <class What>
data_write_request import_write(slot in, What what) {
  return {std::nullopt, in, std::move(what), storage::ack_mode::quorum};
}

void tell_import_limits(
  const parts::rpc_context& in, const v1::ImportLimitsQuery&,
  const parts::answer<v1::ImportLimitsQuery>& to) {
  auto reply = v1::ImportLimitsQuery::Reply{};
  reply.set_value_bytes_max(in.node->config_of<resp_limits>().bulk_max.bytes);
  to(std::move(reply));
}

void send_import_calls(
  const parts::rpc_context& in, const v1::ImportCalls& x,
  const parts::answer<v1::ImportCalls>& to) {
  using reply = v1::ImportCalls::Reply;
  for (const auto& call : x.calls())
    if (call.slot() >= storage::slot_count)
      return to.fail(fail(ec::invalid_argument, "there is no such slot"));
  const auto all = parts::gathering<reply>::make(
    static_cast<std::size_t>(x.calls_size()) + 1, [to](reply& y) { to(std::move(y)); });
  for (const auto& call : x.calls()) {
    const auto done = [all, outcome = all->state.add_outcomes()](expected<data_reply> y) {
      outcome->set_code(y ? 0U : static_cast<std::uint32_t>(code_of(y.error())));
      outcome->set_text(y ? std::move(y->reply) : sentence_of(y.error()));
      all->one_less();
    };
    const auto where = slot{static_cast<std::uint16_t>(call.slot())};
    auto what = storage::command{call.command()};
    if (call.is_read())
      ask_for_import(
        in, data_read_request{std::nullopt, where, {}, std::move(what)}, done);
    else
      ask_for_import(in, import_write(where, std::move(what)), done);
  }
  all->one_less();
}

template <class Query>
void run_import_task(
  const parts::rpc_context& in, const Query& x, std::vector<std::string> words,
  const parts::answer<Query>& to) {
  parts::demand(*in.node->locator, "redis_import");
  const auto actor = in.get<import_tasks_actor>();
  if (!actor)
    return to.fail(parts::not_joined());
  const auto place = in.get<database_directory*>()->find(x.set(), x.number());
  if (!place)
    return to.fail(fail(ec::wrong_state, "this node does not know that database yet"));
  auto task = port_task{find_command(words.front()), std::move(words)};
  task.client.origin.database = place->terms;
  task.client.home = place->home;
  task.client.database_set = x.set();
  task.client.database_number = x.number();
  in.self->request(actor, in.deadline, import_task{std::move(task)})
    .then(
      [to](std::string& text) {
        auto reply = typename Query::Reply{};
        reply.set_reply(std::move(text));
        to(std::move(reply));
      },
      [to](const error& why) { to.fail(actors::ours(why)); });
}

void list_import_keys(
  const parts::rpc_context& in, const v1::ImportKeysQuery& x,
  const parts::answer<v1::ImportKeysQuery>& to) {
  run_import_task(in, x, {"scan", x.cursor(), "count", "1000"}, to);
}

void flush_for_import(
  const parts::rpc_context& in, const v1::ImportFlush& x,
  const parts::answer<v1::ImportFlush>& to) {
  run_import_task(in, x, {"flushdb"}, to);
}

// -- records. They change with each round, which would be too often for the catalog.

std::string import_record_key(const v1::ImportRecordChange& x) {
  return import_record_prefix + std::to_string(x.database());
}

void answer_with_record(
  const parts::answer<v1::ImportRecordChange>& to, std::string bytes) {
  auto reply = v1::ImportRecordChange::Reply{};
  reply.set_record(std::move(bytes));
  to(std::move(reply));
}

void read_import_record(
  const parts::rpc_context& in, const v1::ImportRecordChange& x,
  const parts::answer<v1::ImportRecordChange>& to) {
  ask_for_import(
    in,
    data_read_request{
      std::nullopt, import_record_slot, {import_record_key(x)}, storage::row_fetch{}},
    [to](const expected<data_reply>& y) {
      if (!y)
        return to.fail(y.error());
      const auto rows = storage::decode_rows(y->reply);
      if (!rows)
        return to.fail(rows.error());
      answer_with_record(to, !rows->empty() && rows->front() ? rows->front()->bytes : "");
    });
}

void change_import_record(
  const parts::rpc_context& in, const v1::ImportRecordChange& x,
  const parts::answer<v1::ImportRecordChange>& to) {
  if (!x.has_next())
    return read_import_record(in, x, to);
  const auto key = import_record_key(x);
  auto write = storage::conditional_write{{}, {}, "stored", "changed"};
  write.when.push_back({key, storage::is_absent{}, storage::space::app});
  if (!x.present().empty())
    write.when.back().what = storage::has_bytes{x.present()};
  write.effects.push_back({key, storage::row{0, 0, 0, x.next()}, storage::space::app});
  ask_for_import(
    in, import_write(import_record_slot, std::move(write)),
    [in, x, to](const expected<data_reply>& y) {
      if (!y)
        to.fail(y.error());
      else if (y->reply == "stored")
        answer_with_record(to, x.next());
      else
        read_import_record(in, x, to);
    });
}

/// There are many each second, and some have the data of users.
parts::rpc unlogged_import_query(parts::rpc x) {
  x.print = nullptr;
  return x;
}

} // namespace

parts::part redis_import_part() {
  return {
    .name = "redis_import",
    .stage = parts::part_stage::member,
    .needs = {"data", "redis_databases"},
    .children = import_children,
    .rpcs = {
      parts::answering(tell_import_limits), parts::answering(flush_for_import),
      unlogged_import_query(parts::answering(send_import_calls)),
      unlogged_import_query(parts::answering(list_import_keys)),
      unlogged_import_query(parts::answering(change_import_record))}};
}

} // namespace troupe::router::redis
