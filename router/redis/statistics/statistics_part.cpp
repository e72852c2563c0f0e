#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/readable.hpp"
#include "actors/parts/rights_of.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/redis/commands/command_rights.hpp"
#include "router/redis/commands/summary_commands.hpp"
#include "router/redis/databases/actions.hpp"
#include "router/redis/databases/directory.hpp"
#include "router/redis/databases/key_walk.hpp"
#include "router/redis/databases/parts.hpp"
#include "router/redis/port/admin.pb.h"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/statistics/keyspace_actor.hpp"
#include "router/redis/statistics/keyspace_totals.hpp"
#include "router/redis/statistics/statistics.pb.h"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

// -- `redis keys`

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

/// Reads the reply to SCAN, which may be an error.
expected<scanned_keys> read_scanned(std::string_view reply) {
  if (reply.starts_with('-')) {
    const auto is_wrong = reply.starts_with("-ERR") || reply.starts_with("-NOPERM");
    return fail(
      is_wrong ? ec::invalid_argument : ec::busy,
      std::string{reply.substr(1, reply.find('\r') - 1)});
  }
  if (auto result = read_scan_reply(reply))
    return result;
  return fail(ec::malformed, "the reply to SCAN does not parse");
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

void summarize_keys(
  const parts::rpc_context& in, const port_client& client, const scanned_keys& scanned,
  const keys_answer& to) {
  const auto all = parts::gathering<keys_page>::make(
    1, [to, next = scanned.cursor](const keys_page& page) {
      if (page.failed)
        return to.fail(page.failed);
      auto reply = v1::RedisKeysQuery::Reply{};
      reply.set_next(next == 0 ? "" : std::to_string(next));
      for (const auto& [key, summary] : page.summaries)
        if (auto row = row_of_key(key, summary))
          *reply.add_keys() = *std::move(row);
      to(std::move(reply));
    });
  const auto reader = in.get<data_client_actor>();
  for (const auto& key : scanned.keys) {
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

constexpr auto databases_usage = "databases [--set SET]";

void prepare_statistics(parts::environment& in) {
  auto* keyspace = in.make<cluster_keyspace>(*in.locator, in.random());
  in.locator->put(keyspace);
  in.locator->put(static_cast<keyspace_source*>(keyspace));
  in.locator->put(std::make_shared<database_metrics>(*in.context.metrics));
}

std::vector<actors::child_spec> statistics_children(parts::environment& in) {
  return {in.child("keyspace", [&in] { return spawn_keyspace(*in.engine, in); })};
}

// -- counts

void tell_own_counts(
  const parts::rpc_context& in, const v1::OwnRedisCountsQuery&,
  const parts::answer<v1::OwnRedisCountsQuery>& to) {
  const auto* keyspace = in.get<cluster_keyspace*>();
  auto reply = v1::OwnRedisCountsQuery::Reply{};
  reply.set_run(keyspace->run());
  for (const auto& [id, x] : keyspace->own_counts()) {
    auto& row = *reply.add_databases();
    row.set_id(id);
    row.set_hits(x.hits);
    row.set_misses(x.misses);
    row.set_expired(x.expired);
    row.set_evicted(x.evicted);
  }
  to(std::move(reply));
}

void collect_counts(
  const parts::rpc_context& in, const v1::RedisCountsQuery&,
  const parts::answer<v1::RedisCountsQuery>& to) {
  const auto reply = std::make_shared<v1::RedisCountsQuery::Reply>();
  const auto take
    = [reply, keyspace = in.get<cluster_keyspace*>()](
        const std::string& node, const expected<v1::OwnRedisCountsQuery::Reply>& x) {
        if (!x)
          return reply->add_silent_nodes(node);
        auto counts = counts_by_database{};
        for (const auto& row : x->databases())
          if (row.id() < database_id_end)
            counts[row.id()] = {row.hits(), row.misses(), row.expired(), row.evicted()};
        keyspace->totals().take(node, x->run(), counts);
      };
  cluster::ask_all<v1::OwnRedisCountsQuery>(
    in, {}, std::min(in.deadline * 2 / 3, 4 * node_counts_deadline), take,
    [reply, to](const error& why) { why ? to.fail(why) : to(std::move(*reply)); });
}

// -- databases

struct databases_found {
  std::map<std::string, std::shared_ptr<database_sizes>> sizes; ///< By set.
  v1::RedisDatabasesQuery::Reply reply;
  error failed;
};

/// Leaves out a database that nobody has used, unless its number is 0.
void add_database_row(
  v1::RedisDatabasesQuery::Reply& out, const std::string& set, std::uint32_t number,
  const database_place& place, const database_sizes& sizes, const key_counts& counts) {
  const auto is_counted = sizes.contains(number);
  const auto size = is_counted ? sizes.at(number) : database_size{};
  const auto is_used = size.keys > 0 || counts != key_counts{} || place.ack
                       || place.is_followed
                       || place.terms != database_terms{.id = place.terms.id};
  if (number != 0 && !is_used)
    return;
  auto& row = *out.add_databases();
  row.set_set(set);
  row.set_number(number);
  if (is_counted) {
    row.set_keys(size.keys);
    row.set_expiring(size.expiring);
  }
  if (place.home) {
    row.set_slot(place.home->value());
    row.set_bytes(size.bytes);
  }
  if (place.terms.bytes_max > 0)
    row.set_max_bytes(place.terms.bytes_max);
  row.set_policy(std::string{to_string(place.terms.policy)});
  if (place.ack)
    row.set_ack(to_string(*place.ack));
  row.set_hits(counts.hits);
  row.set_misses(counts.misses);
  if (const auto reads = counts.hits + counts.misses; reads > 0)
    row.set_hit_ratio(static_cast<double>(counts.hits) / static_cast<double>(reads));
  row.set_expired(counts.expired);
  row.set_evicted(counts.evicted);
  row.set_followed(place.is_followed);
}

/// After a start, no count may have ended yet, and zeros would look like lost data. Only the spread
/// database can be missing in the result, because its count can take minutes.
void find_sizes(
  database_directory& directory, const std::string& set, const sizes_done& done) {
  directory.recent_sizes(set, false, [&directory, set, done](database_sizes recent) {
    if (recent.size() == databases_per_set && has_keys(recent))
      return done(std::move(recent));
    directory.one_slot_sizes(
      set, [&directory, set, done](expected<database_sizes> exact) {
        if (!exact)
          return done(std::move(exact));
        // The shards have masters now, so the count of the spread database may have ended.
        directory.recent_sizes(
          set, false, [all = std::move(*exact), done](database_sizes later) mutable {
            all.merge(later);
            done(std::move(all));
          });
      });
  });
}

void list_databases(
  const parts::rpc_context& in, const v1::RedisDatabasesQuery& x,
  const parts::answer<v1::RedisDatabasesQuery>& to) {
  const auto actor = in.need<keyspace_actor>(to);
  if (!actor)
    return;
  const auto* keyspace = in.get<cluster_keyspace*>();
  const auto list = keyspace->directory().list();
  if (x.has_set() && !list->find(x.set(), 0))
    return to.fail(fail(ec::not_found, "no such set; 'redis databases' lists them"));
  const auto sets = x.has_set() ? std::vector{x.set()} : list->sets();
  const auto all = parts::gathering<databases_found>::make(
    sets.size() + 1, [keyspace, list, to](databases_found& found) {
      if (found.failed)
        return to.fail(found.failed);
      for (const auto& [set, sizes] : found.sizes)
        for (auto number = std::uint32_t{0}; number < databases_per_set; ++number)
          if (const auto place = list->find(set, number))
            add_database_row(
              found.reply, set, number, *place, *sizes,
              keyspace->totals().total_of(place->terms.id));
      to(std::move(found.reply));
    });
  const auto failed = [all](const error& why) {
    all->state.failed = why;
    all->one_less();
  };
  for (const auto& set : sets) {
    const auto sizes = all->state.sizes[set] = std::make_shared<database_sizes>();
    const auto why = std::make_shared<error>();
    const auto count = [=](const std::function<void()>& finished) {
      const auto counted = [=](expected<database_sizes> y) {
        if (y)
          *sizes = std::move(*y);
        else
          *why = y.error();
        finished();
      };
      find_sizes(keyspace->directory(), set, counted);
    };
    in.self->request(actor, in.deadline, outside_work{count})
      .then([=](caf::ok_atom) { *why ? failed(*why) : all->one_less(); }, failed);
  }
  in.ask(
    v1::RedisCountsQuery{},
    [all, failed](const expected<v1::RedisCountsQuery::Reply>& y) {
      if (!y)
        return failed(y.error());
      *all->state.reply.mutable_silent_nodes() = y->silent_nodes();
      all->one_less();
    });
}

// -- the command

expected<v1::RedisDatabasesQuery> ask_databases(const parts::invocation& x) {
  if (x.arguments.size() > 1 || x.flags.size() > (x.has_flag("--set") ? 1U : 0U))
    return fail(ec::invalid_argument, fmt::format("usage: redis {}", databases_usage));
  auto result = v1::RedisDatabasesQuery{};
  if (x.has_flag("--set"))
    result.set_set(x.value_of("--set"));
  return result;
}

parts::shown
view_databases(const v1::RedisDatabasesQuery::Reply& x, const parts::invocation&) {
  const auto number
    = [](std::uint64_t n) { return parts::readable_number(static_cast<double>(n)); };
  const auto bytes
    = [](std::uint64_t n) { return parts::readable_bytes(static_cast<double>(n)); };
  const auto shows_state
    = std::ranges::any_of(x.databases(), [](const auto& y) { return y.followed(); });
  auto text = parts::empty_table("no databases");
  for (const auto& row : x.databases()) {
    text.add(
      {{"SET", row.set().empty() ? parts::table_cell{"(common)", parts::tone::faint}
                                 : parts::table_cell{row.set()}},
       {"DATABASE", row.number()},
       {">KEYS", row.has_keys() ? number(row.keys()) : "counting"},
       {">SIZE", row.has_bytes() ? bytes(row.bytes()) : ""},
       {"BUDGET",
        row.has_max_bytes() ? bytes(row.max_bytes()) + ", " + row.policy() : ""},
       {">HIT RATE", row.has_hit_ratio() ? fixed(100 * row.hit_ratio(), 1) + " %" : ""},
       {">EXPIRED", number(row.expired())},
       {">EVICTED", number(row.evicted())}});
    if (shows_state)
      text.extend(
        {"STATE", row.followed() ? "follows a Redis, read-only" : "",
         parts::tone::warning});
  }
  for (const auto& node : x.silent_nodes())
    text.notes.push_back({node + " does not answer", parts::tone::warning});
  return {parts::to_json(x), std::move(text)};
}

expected<parts::shown>
view_url(const v1::RedisUrlQuery::Reply& x, const parts::invocation&) {
  if (x.url().empty())
    return fail(ec::not_found, x.problem());
  return parts::shown{parts::json_text(x.url()), parts::one_line(x.url())};
}

const std::vector<redis_action>& all_redis_actions() {
  static const auto result = [] {
    auto all = std::vector<redis_action>{
      {"databases", databases_usage, "list the databases with size, budget and hit rate",
       parts::showing(ask_databases, view_databases)},
      keys_action(),
      {"url", "url", "show the URL of this node for applications",
       parts::showing<v1::RedisUrlQuery>(view_url)}};
    for (auto& x : database_actions())
      all.push_back(std::move(x));
    return all;
  }();
  return result;
}

std::string_view redis_details() {
  const auto text_of = [](const redis_action& x) {
    return fmt::format("redis {}\n    {}", x.usage, x.about);
  };
  static const auto result = join(all_redis_actions(), "\n", text_of)
                             + "\n\nWithout an action, it lists the databases.";
  return result;
}

/// Without --set, these actions concern other data than those behind the node's URL.
parts::receiver<parts::shown> with_note_on_set(
  const parts::locator& locator, const parts::invocation& call,
  parts::receiver<parts::shown> done) {
  const auto url = locator.get<v1::RedisUrlQuery::Reply>().url();
  if (url.empty() || call.arguments.empty() || call.has_flag("--set"))
    return done;
  const auto is_used
    = locator.get<database_directory*>()->find(standalone_set, 0).has_value();
  if (call.first_argument() != "limit" && (call.first_argument() != "keys" || !is_used))
    return done;
  return [url, done = std::move(done)](expected<parts::shown> x) {
    if (x)
      x->text.notes.push_back(
        {fmt::format("this is the common set; for {}, add --set {}", url, standalone_set),
         parts::tone::warning});
    done(std::move(x));
  };
}

error run_redis_action(
  const parts::rpc_context& in, const parts::invocation& call,
  parts::receiver<parts::shown> done) {
  const auto name = call.arguments.empty() ? "databases" : call.first_argument();
  auto names = std::vector<std::string_view>{};
  for (const auto& x : all_redis_actions()) {
    if (x.name == name)
      return x.run(in, call, with_note_on_set(*in.node->locator, call, std::move(done)));
    names.push_back(x.name);
  }
  return fail(
    ec::invalid_argument,
    fmt::format("unknown action '{}'; there are: {}", name, fmt::join(names, ", ")));
}

} // namespace

parts::part redis_statistics_part() {
  return {
    .name = "redis_statistics",
    .stage = parts::part_stage::member,
    .needs = {"redis_databases"},
    .prepare = prepare_statistics,
    .children = statistics_children,
    .rpcs
    = {parts::among_nodes(parts::answering(tell_own_counts)), parts::read_only(collect_counts), parts::read_only(list_databases), keys_query()},
    .commands
    = {{.name = "redis", .parameters = {{"ACTION"}, {"ARGUMENT", "", false, true}}, .flags = {{"--set", "SET"}, {"--database", "N"}, {"--type", "TYPE"}, {"--count", "N"}, {"--cursor", "CURSOR"}}, .about = "show and configure the databases of the Redis port", .details = redis_details(), .effect = parts::command_effect::cluster, .run = run_redis_action}},
  };
}

} // namespace troupe::router::redis
