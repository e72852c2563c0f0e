#include "router/redis/port/data_rpcs.hpp"

#include "actors/base/text.hpp"
#include "actors/parts/part.hpp"
#include "actors/parts/rights_of.hpp"
#include "actors/parts/view.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/redis/commands/command_rights.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/databases/actions.hpp"
#include "router/redis/databases/databases_actor.hpp"
#include "router/redis/databases/directory.hpp"
#include "router/redis/port/admin.pb.h"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/protocol/reply.hpp"

#include <chrono>
#include <string>
#include <utility>
#include <variant>

namespace troupe::router::redis {

namespace {

using namespace std::chrono_literals;
using parts::tone;

// Long enough for an election.
constexpr auto data_deadline = duration{5s};

using execute_answer = parts::answer<v1::DataCommand>;

void reply_with(const execute_answer& to, std::string resp) {
  auto reply = v1::DataCommand::Reply{};
  reply.set_resp(std::move(resp));
  to(std::move(reply));
}

template <class Request>
void ask_shard(const parts::rpc_context& in, Request request, const execute_answer& to) {
  const auto client = in.need<data_client_actor>(to);
  if (!client)
    return;
  request.time_left = data_deadline;
  // The client enforces the deadline. This longer one only matters if the client ends.
  in.self->request(client, 2 * data_deadline, std::move(request))
    .then([to](const data_reply& x) { reply_with(to, x.reply); }, to.failed());
}

/// A named key reaches what the two usual ports would give it.
expected<database_place> place_of_command(
  const parts::rpc_context& in, const v1::DataCommand& x, const command_spec& spec) {
  const auto* directory = in.get<database_directory*>();
  if (!in.who.empty()) {
    const auto bound = directory->set_of(in.who);
    if (!bound)
      return fail(ec::busy, "this node does not know the set of this key yet; try again");
    if (*bound != x.set() && (!bound->empty() || x.set() != standalone_set))
      return fail(
        ec::unauthorized, "this key is not bound to that set of databases; see --set");
  }
  const auto place = directory->find(x.set(), x.database());
  if (!place)
    return fail(
      ec::not_found,
      "there is no such set or database; see 'redis sets' and 'redis create'");
  if (place->home && directory->serves(spec))
    return fail(
      ec::invalid_argument, "only a Redis port takes commands on a whole database");
  if (place->is_followed && is_write(spec.id))
    return fail(ec::wrong_state, followed_error);
  return *place;
}

void execute(
  const parts::rpc_context& in, const v1::DataCommand& x, const execute_answer& to) {
  if (x.words().empty())
    return reply_with(to, error_reply("ERR no command"));
  const auto words = std::vector<std::string_view>{x.words().begin(), x.words().end()};
  const auto found = look_up_command(words);
  if (found.spec == nullptr || !found.spec->is_data())
    return reply_with(
      to,
      error_reply(
        found.spec == nullptr ? found.failure
                              : "ERR '" + x.words(0) + "' does not read or write data"));
  auto parsed = parse_data_command(*found.spec, words);
  if (const auto* wrong = std::get_if<command_syntax_error>(&parsed))
    return reply_with(to, error_reply(wrong->text));
  auto& command = std::get<data_command>(parsed);
  const auto place = place_of_command(in, x, *found.spec);
  if (!place)
    return to.fail(place.error());
  command.origin.database = place->terms;
  command.drop(data_flag::blocks);
  if (const auto refusal
      = refusal_of(command, parts::rights_of(in.who, in.node->locator));
      !refusal.empty())
    return reply_with(to, refusal);
  const auto in_slot = place->home ? place->home : common_slot(command);
  if (!in_slot)
    return reply_with(
      to,
      error_reply(
        "CROSSSLOT Keys in request don't hash to the same slot; give the keys the same {tag}"));
  if (is_write(found.spec->id)) {
    auto request = data_write_request{};
    request.mode = place->ack;
    request.in = *in_slot;
    request.what = encode(command);
    ask_shard(in, std::move(request), to);
    return;
  }
  auto request = data_read_request{};
  request.in = *in_slot;
  request.what = encode(command);
  command.for_each_key([&](std::string_view key) { request.keys.emplace_back(key); });
  ask_shard(in, std::move(request), to);
}

/// The shell may come before the first Redis client, for which the node would read the list of
/// sets and create the standalone one.
void open_and_execute(
  const parts::rpc_context& in, const v1::DataCommand& x, const execute_answer& to) {
  const auto* directory = in.get<database_directory*>();
  const auto databases = in.get<databases_actor>();
  const auto set = x.set() == standalone_set ? standalone_set : "";
  if (!databases || (directory->find(set, 0) && directory->set_of(in.who)))
    return execute(in, x, to);
  in.self
    ->request(databases, 2 * data_deadline, list_edit{[set](database_list& y) {
                return y.add_set(set);
              }})
    .then([in, x, to](caf::ok_atom) { execute(in, x, to); }, to.failed());
}

// -- output for people

/// Makes a Redis command from a shell command, which has the same name and arguments.
template <const char* const& Name>
expected<v1::DataCommand> ask_data(const parts::invocation& call) {
  const auto database = number_of_flag(call, "--database", 0, databases_per_set - 1);
  if (!database)
    return database.error();
  auto result = v1::DataCommand{};
  result.set_set(call.value_of("--set"));
  result.set_database(*database);
  result.add_words(Name);
  for (const auto& word : call.arguments)
    result.add_words(word);
  return result;
}

error error_in(std::string_view line) {
  const auto word = line.substr(0, line.find(' '));
  const auto code = word == "CLUSTERDOWN"                      ? ec::unreachable
                    : word == "TRYAGAIN" || word == "DISKFULL" ? ec::busy
                    : word == "UNKNOWN"                        ? ec::deadline_exceeded
                    : word == "NOPERM"                         ? ec::unauthorized
                                                               : ec::invalid_argument;
  return fail(code, std::string{line});
}

/// Converts a scalar to JSON.
std::string json_of(const resp_scalar& x) {
  if (const auto* text = std::get_if<std::string>(&x))
    return parts::json_text(*text);
  if (const auto* number = std::get_if<std::int64_t>(&x))
    return std::to_string(*number);
  if (const auto* failure = std::get_if<resp_error>(&x))
    return parts::json_text(failure->text);
  return "null";
}

parts::table_cell cell_of(const resp_scalar& x) {
  if (const auto* text = std::get_if<std::string>(&x))
    return {*text};
  const auto json = json_of(x);
  return json == "null" ? parts::table_cell{"(nil)", tone::faint}
                        : parts::table_cell{json};
}

expected<parts::shown>
view_data(const v1::DataCommand::Reply& x, const parts::invocation&) {
  const auto reply = read_reply(x.resp());
  if (!reply)
    return fail(ec::malformed, "the node's reply is not valid RESP");
  auto text = parts::text_table{{{}}, {}, "(empty)"};
  if (const auto* array = std::get_if<resp_array>(&*reply)) {
    for (const auto& element : *array)
      text.rows.push_back({cell_of(element)});
    return parts::shown{"[" + join(*array, ",", json_of) + "]", std::move(text)};
  }
  const auto& scalar = std::get<resp_scalar>(*reply);
  if (const auto* failure = std::get_if<resp_error>(&scalar))
    return error_in(failure->text);
  text.rows.push_back({cell_of(scalar)});
  return parts::shown{json_of(scalar), std::move(text)};
}

constexpr const char* get_word = "get";
constexpr const char* set_word = "set";
constexpr const char* del_word = "del";

} // namespace

parts::rpc data_query() {
  return parts::using_services(parts::answering(open_and_execute));
}

std::vector<parts::command> data_shell_commands() {
  using parts::command_effect;
  const auto flags = std::vector<parts::flag>{{"--set", "SET"}, {"--database", "N"}};
  return {
    {.name = get_word,
     .parameters = {{"KEY", "data", true}},
     .flags = flags,
     .about = "read a key",
     .details
     = "Reads from the master of the key's shard, as a Redis client would. For the keys "
       "behind the printed Redis URL, add --set standalone, also to set and del.",
     .run = parts::showing(ask_data<get_word>, view_data)},
    {.name = set_word,
     .parameters = {{"KEY", "data", true}, {"VALUE", "data", true}},
     .flags = flags,
     .about = "write a key",
     .details = "Answers when the write is as durable as storage.ack demands.",
     .effect = command_effect::cluster,
     .run = parts::showing(ask_data<set_word>, view_data)},
    {.name = del_word,
     .parameters = {{"KEY", "data", true}},
     .flags = flags,
     .about = "delete a key, and show how many keys there were",
     .effect = command_effect::cluster,
     .run = parts::showing(ask_data<del_word>, view_data)},
  };
}

} // namespace troupe::router::redis
