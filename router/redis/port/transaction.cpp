#include "router/redis/port/transaction.hpp"

#include "router/redis/commands/command_rights.hpp"
#include "router/redis/commands/database_commands.hpp"
#include "router/redis/databases/directory.hpp"
#include "router/redis/port/cross_slots.hpp"
#include "router/redis/port/port_job.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/pubsub/client.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <forward_list>
#include <utility>

namespace troupe::router::redis {

namespace {

std::string transaction_too_large() {
  return error_reply(
    "ERR the transaction and its watched keys exceed resp.request_max or "
    "resp.argument_count_max");
}

std::string transaction_aborted(const std::string& why) {
  return error_reply("EXECABORT Transaction discarded because of: " + why);
}

bool is_allowed_in_transaction(
  const command_spec& spec, request_arguments request, const client_state& client) {
  if (spec.id == command_id::select) // A wrong number fails at EXEC.
    return parse_integer(request[1]).value_or(client.database_number)
           == client.database_number;
  return spec.id != command_id::auth && spec.id != command_id::call
         && spec.id != command_id::config_set && spec.id != command_id::hello
         && (spec.is_data() || !is_pubsub_command(spec));
}

std::string
parse_queued(const command_spec& spec, request_arguments request, data_command& out) {
  return spec.accepts(request.size()) ? parse_data_command(spec, request, out)
                                      : look_up_command(request).failure;
}

std::string refusal_of_queued(const data_command& x, const client_state& client) {
  if (is_pubsub_command(*x.spec))
    return channel_refusal(x.arguments.front(), actors::right::write, client.who.rights);
  return refusal_of(x, client.who.rights);
}

} // namespace

bool is_keyspace_task(const command_spec& x, const port_environment& in) {
  return in.databases != nullptr && in.feature_of(x) == in.databases;
}

bool is_flush(const command_spec& x) { return x.id == flushdb_id || x.id == flushall_id; }

void queued_transaction::spoil() { is_spoiled_ = is_open_; }

bool queued_transaction::count_in(request_arguments words, const resp_limits& limits) {
  auto bytes = bytes_;
  for (const auto x : words)
    bytes += x.size();
  if (
    bytes > limits.request_max.bytes
    || argument_count_ + words.size() > limits.argument_count_max)
    return false;
  bytes_ = bytes;
  argument_count_ += words.size();
  return true;
}

// Redis Cluster reports keys of several slots only at EXEC. But php-redis 5 takes any error of EXEC
// for the head of an array, and waits for its elements. An error at this point makes it throw.
std::string queued_transaction::check_keys(
  const command_spec& spec, request_arguments request, const client_state& client) {
  auto command = data_command{};
  if (!parse_queued(spec, request, command).empty())
    return {};
  if (auto why = refusal_of_queued(command, client); !why.empty())
    return why;
  if (client.database.home || !cross_slot_error_.empty())
    return {};
  auto crosses = false;
  command.for_each_key([&](std::string_view key) {
    const auto of_key = storage::key_slot(key);
    queued_slot_ = queued_slot_.value_or(watched_slot_.value_or(of_key));
    crosses = crosses || of_key != *queued_slot_;
  });
  if (crosses)
    cross_slot_error_ = refuse_cross_slots(client);
  return speaks_cluster(client) ? "" : cross_slot_error_;
}

std::string queued_transaction::add(
  const command_spec& spec, request_arguments request, const client_state& client,
  const port_environment& in, const resp_limits& limits) {
  if (!is_allowed_in_transaction(spec, request, client))
    return error_reply("ERR Command not allowed inside a transaction");
  const auto is_in_record
    = spec.is_data() && (client.database.home || !is_keyspace_task(spec, in));
  if (is_in_record && (client.who.rights || !client.database.home))
    if (auto why = check_keys(spec, request, client); !why.empty())
      return why;
  if (is_spoiled_)
    return {};
  if (!count_in(request, limits))
    return transaction_too_large();
  has_unchecked_slots_ = has_unchecked_slots_ || client.database.home.has_value();
  commands_.push_back({&spec, {request.begin(), request.end()}, is_in_record});
  return {};
}

std::string queued_transaction::begin_watch(
  request_arguments keys, const client_state& client, const resp_limits& limits) {
  const auto& database = client.database;
  if (watched_slot_ && watched_database_ != database.terms.id)
    return error_reply("ERR all watched keys must be in one database");
  const auto in
    = watched_slot_.value_or(database.home.value_or(storage::key_slot(keys.front())));
  if (!database.home && !std::ranges::all_of(keys, [in](auto x) {
        return storage::key_slot(x) == in;
      }))
    return refuse_cross_slots(client);
  auto added = std::vector<std::string_view>{};
  for (const auto key : keys)
    if (!watched_.contains(key))
      added.push_back(key);
  if (!count_in(added, limits))
    return transaction_too_large();
  watched_slot_ = in;
  watched_database_ = database.terms.id;
  return {};
}

void queued_transaction::watch(std::string_view key, std::string_view version) {
  watched_.emplace(key, version);
}

std::size_t queued_transaction::early_count() const {
  if (!watched_.empty())
    return 0;
  return static_cast<std::size_t>(
    std::ranges::find(commands_, true, &queued_command::is_in_record)
    - commands_.begin());
}

std::string queued_transaction::refusal(const client_state& client) const {
  if (!cross_slot_error_.empty())
    return cross_slot_error_;
  if (is_spoiled_)
    return error_reply("EXECABORT Transaction discarded because of previous errors.");
  if (has_unchecked_slots_ && !client.database.home) // Its key was unbound meanwhile.
    return transaction_aborted("its database has changed");
  if (has_failed_watch_)
    return transaction_aborted("an earlier WATCH has failed");
  if (watched_slot_ && watched_database_ != client.database.terms.id)
    return transaction_aborted("its watched keys are in another database");
  // Such a command would be executed after the record, and delete what later commands write.
  const command_spec* late_write = nullptr;
  for (const auto& x : std::span{commands_}.subspan(early_count())) {
    if (x.is_in_record && late_write != nullptr)
      return transaction_aborted(
        "'" + std::string{late_write->name}
        + "' must be at its end, or without WATCH at its beginning");
    if (!x.is_in_record && x.spec->has_flag("write"))
      late_write = x.spec;
  }
  return {};
}

transaction_plan queued_transaction::plan(
  const client_state& client, const port_environment& in, std::uint64_t seed) const {
  auto result = transaction_plan{
    .refusal = refusal(client), .of_keys = queued_slot_ ? queued_slot_ : watched_slot_};
  auto parsed = std::vector<data_command>{};
  auto texts = std::forward_list<std::string>{};
  const auto by = port_client_of(client);
  for (std::size_t i = 0; i < commands_.size() && result.refusal.empty(); ++i) {
    if (!commands_[i].is_in_record)
      continue;
    const auto& spec = *commands_[i].spec;
    auto x = data_command{};
    x.origin = by.origin;
    auto failure = parse_queued(spec, views_of_words(commands_[i].words), x);
    failure = failure.empty() ? refusal_of_queued(x, client) : error_reply(failure);
    x.drop(data_flag::blocks);
    if (spec.is_random)
      x.number = static_cast<std::int64_t>(seed + (std::uint64_t{i} << 44));
    if (auto* feature = in.feature_of(spec); feature != nullptr && failure.empty()) {
      auto prepared = feature->prepare(x, by, texts);
      if (prepared.needs_task)
        result.need_tasks.push_back(i);
      failure = std::move(prepared.refusal);
    }
    if (failure.empty()) {
      result.in_record.push_back(i);
      parsed.push_back(std::move(x));
    } else {
      result.errors.emplace(i, std::move(failure));
    }
  }
  if (result.refusal.empty() && (!parsed.empty() || !watched_.empty()))
    result.record = encode_transaction(watched_, parsed, by.origin);
  return result;
}

} // namespace troupe::router::redis
