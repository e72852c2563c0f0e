#include "router/redis/statistics/key_rpcs.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/readable.hpp"
#include "actors/parts/rights_of.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/redis/commands/command_rights.hpp"
#include "router/redis/commands/summary_commands.hpp"
#include "router/redis/databases/directory.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/statistics/keyspace_actor.hpp"
#include "router/redis/statistics/statistics.pb.h"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

using keys_answer = parts::answer<v1::RedisKeysQuery>;

constexpr auto keys_usage
  = "keys [PATTERN] [--set SET] [--database N] [--type TYPE] [--count N] [--cursor C]";
constexpr auto keys_per_page = std::uint32_t{50};
constexpr auto keys_per_page_max = std::uint32_t{1'000};

/// Keys may have megabytes, and the reply must fit into a frame of a link.
constexpr auto shown_key_bytes_max = std::size_t{1'024};

std::string escaped_key_text(std::string_view bytes) {
  auto result = std::string{};
  while (!bytes.empty()) {
    const auto first = static_cast<unsigned char>(bytes.front());
    const auto size = first < 0x20 || first == 0x7f ? 0 : utf8_size(bytes);
    if (size == 0)
      result += fmt::format("\\x{:02x}", first);
    else
      result += first == '\\' ? "\\\\" : bytes.substr(0, size);
    bytes.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return result;
}

/// Reads the cursor and then the keys from the reply to SCAN.
expected<std::vector<std::string>> read_scanned(std::string_view reply) {
  if (reply.starts_with('-')) {
    const auto is_wrong = reply.starts_with("-ERR") || reply.starts_with("-NOPERM");
    return fail(
      is_wrong ? ec::invalid_argument : ec::busy,
      std::string{reply.substr(1, reply.find('\r') - 1)});
  }
  const auto malformed = fail(ec::malformed, "the reply to SCAN does not parse");
  constexpr auto pair = std::string_view{"*2\r\n"};
  const auto keys_at = reply.find('*', 1);
  if (!reply.starts_with(pair) || keys_at == std::string_view::npos)
    return malformed;
  const auto cursor = read_reply(reply.substr(pair.size(), keys_at - pair.size()));
  const auto keys = read_reply(reply.substr(keys_at));
  if (
    !cursor || !keys || !std::holds_alternative<resp_scalar>(*cursor)
    || !std::holds_alternative<resp_array>(*keys))
    return malformed;
  auto all = std::get<resp_array>(*keys);
  all.insert(all.begin(), std::get<resp_scalar>(*cursor));
  auto result = std::vector<std::string>{};
  for (auto& x : all) {
    if (!std::holds_alternative<std::string>(x))
      return malformed;
    result.push_back(std::get<std::string>(std::move(x)));
  }
  return result;
}

/// Returns none if the key is gone. A master of an earlier version knows no summaries, so
/// then the row has only the key.
std::optional<v1::RedisKeysQuery::Key>
row_of_key(std::string_view key, std::string_view summary) {
  auto result = v1::RedisKeysQuery::Key{};
  result.set_key(
    escaped_key_text(key.substr(0, shown_key_bytes_max))
    + (key.size() > shown_key_bytes_max ? "..." : ""));
  const auto reply = read_reply(summary);
  const auto* all = reply ? std::get_if<resp_array>(&*reply) : nullptr;
  if (all == nullptr)
    return result;
  if (all->size() < 3)
    return std::nullopt;
  if (const auto* type = std::get_if<std::string>(&all->at(0)))
    result.set_type(*type);
  if (const auto* ttl = std::get_if<std::int64_t>(&all->at(1));
      ttl != nullptr && *ttl >= 0)
    result.set_ttl_ms(*ttl);
  if (const auto* size = std::get_if<std::int64_t>(&all->at(2)))
    result.set_size(static_cast<std::uint64_t>(*size));
  for (const auto& x : std::span{*all}.subspan(3))
    if (const auto* text = std::get_if<std::string>(&x))
      result.add_start(escaped_key_text(*text));
  return result;
}

struct keys_page {
  std::map<std::string, std::string> summaries; ///< By key.
  error failed;
};

/// @param scanned the cursor and the keys
void summarize_keys(
  const parts::rpc_context& in, const port_client& client,
  const std::vector<std::string>& scanned, const keys_answer& to) {
  const auto all = parts::gathering<keys_page>::make(
    1, [to, next = scanned.front()](const keys_page& page) {
      if (page.failed)
        return to.fail(page.failed);
      auto reply = v1::RedisKeysQuery::Reply{};
      reply.set_next(next == "0" ? "" : next);
      for (const auto& [key, summary] : page.summaries)
        if (auto row = row_of_key(key, summary))
          *reply.add_keys() = *std::move(row);
      to(std::move(reply));
    });
  const auto reader = in.get<data_client_actor>();
  for (const auto& key : std::span{scanned}.subspan(1)) {
    auto command = summary_of_key(key);
    command.origin = client.origin;
    if (!refusal_of(command, client.who.rights).empty())
      continue;
    auto request = data_read_request{};
    request.in = client.home ? *client.home : storage::key_slot(key);
    request.what = encode(command);
    request.time_left = in.deadline / 2;
    ++all->missing;
    in.self->request(reader, in.deadline, std::move(request))
      .then(
        [all, key](const data_reply& x) {
          all->state.summaries[key] = x.reply;
          all->one_less();
        },
        [all](const error& why) {
          all->state.failed = why;
          all->one_less();
        });
  }
  all->one_less();
}

void list_keys(
  const parts::rpc_context& in, const v1::RedisKeysQuery& x, const keys_answer& to) {
  const auto& locator = *in.node->locator;
  const auto actor = locator.get<keyspace_actor>();
  if (!actor || !locator.get<data_client_actor>())
    return to.fail(parts::not_joined());
  auto* directory = locator.get<database_directory*>();
  const auto place = directory->find(x.set(), x.number());
  if (!directory->find(x.set(), 0))
    return to.fail(fail(ec::not_found, "no such set; 'redis sets' lists them"));
  if (!place)
    return to.fail(fail(ec::not_found, "no such database; 'redis databases' lists them"));
  const auto count
    = x.count() == 0 ? keys_per_page : std::min(x.count(), keys_per_page_max);
  auto task = port_task{};
  task.spec = find_command("scan");
  task.words
    = {"scan", x.cursor().empty() ? "0" : x.cursor(), "count", std::to_string(count)};
  if (!x.match().empty())
    task.words.insert(task.words.end(), {"match", x.match()});
  if (!x.type().empty())
    task.words.insert(task.words.end(), {"type", x.type()});
  task.client.who = {.name = in.who, .rights = parts::rights_of(in.who, &locator)};
  task.client.origin.database = place->terms;
  task.client.home = place->home;
  task.client.database_set = x.set();
  task.client.database_number = x.number();
  const auto reply = std::make_shared<std::string>();
  const auto scan = [directory, task, reply](const std::function<void()>& finished) {
    directory->run(task, [reply, finished](std::string bytes) {
      *reply = std::move(bytes);
      finished();
    });
  };
  in.self->request(actor, in.deadline, outside_work{scan})
    .then(
      [in, client = task.client, reply, to](caf::ok_atom) {
        if (const auto scanned = read_scanned(*reply))
          summarize_keys(in, client, *scanned, to);
        else
          to.fail(scanned.error());
      },
      to.failed());
}

// -- the command

expected<v1::RedisKeysQuery> ask_keys(const parts::invocation& x) {
  if (x.arguments.size() > 2)
    return fail(ec::invalid_argument, fmt::format("usage: redis {}", keys_usage));
  const auto number = number_of_flag(x, "--database", 0, databases_per_set - 1);
  const auto count = number_of_flag(x, "--count", 1, keys_per_page_max);
  if (!number || !count)
    return number ? count.error() : number.error();
  constexpr auto types = std::to_array<std::string_view>(
    {"string", "list", "set", "zset", "hash", "stream"});
  const auto type = lower_case(x.value_of("--type"));
  if (x.has_flag("--type") && !has_element(types, std::string_view{type}))
    return fail(
      ec::invalid_argument,
      fmt::format("--type takes one of: {}", fmt::join(types, ", ")));
  auto result = v1::RedisKeysQuery{};
  result.set_set(x.value_of("--set"));
  result.set_number(*number);
  result.set_match(x.arguments.size() > 1 ? x.arguments[1] : "");
  result.set_type(x.value_of("--type"));
  result.set_cursor(x.value_of("--cursor"));
  result.set_count(*count);
  return result;
}

parts::shown view_keys(const v1::RedisKeysQuery::Reply& x, const parts::invocation&) {
  constexpr auto start_bytes_max = std::size_t{60};
  auto text = parts::empty_table("no keys");
  for (const auto& key : x.keys()) {
    const auto all = join(key.start(), " ");
    auto end = std::size_t{0};
    while (end < std::min(all.size(), start_bytes_max))
      end += std::max<std::size_t>(utf8_size(std::string_view{all}.substr(end)), 1);
    const auto size = static_cast<double>(key.size());
    const auto ttl_s = static_cast<double>(key.ttl_ms()) / 1000;
    text.add(
      {{"KEY", key.key()},
       {"TYPE", key.type()},
       {">SIZE", key.type() == "string" ? parts::readable_bytes(size)
                                        : parts::readable_number(size)},
       {">EXPIRES IN", key.has_ttl_ms() ? parts::readable_seconds(ttl_s) : ""},
       {"BEGINS WITH", all.substr(0, end) + (end < all.size() ? "..." : "")}});
  }
  if (!x.next().empty())
    text.notes.push_back({"more with --cursor " + x.next(), parts::tone::faint});
  return {parts::to_json(x), std::move(text)};
}

} // namespace

redis_action keys_action() {
  return {
    "keys", keys_usage, "list keys in pages, with the start of their values",
    parts::showing(ask_keys, view_keys)};
}

parts::rpc keys_query() {
  auto result = parts::answering(list_keys);
  result.print = nullptr; // The log would call it a change, and show keys of users.
  return result;
}

} // namespace troupe::router::redis
