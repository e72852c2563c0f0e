#include "actors/parts/journal_note.hpp"
#include "router/redis/databases/admin.pb.h"
#include "router/redis/databases/database_ports.hpp"
#include "router/redis/databases/databases_actor.hpp"
#include "router/redis/databases/parts.hpp"
#include "router/redis/protocol/parser.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

void prepare_databases(parts::environment& in) {
  auto* directory = in.make<database_directory>();
  if (auto* files = in.get<disk*>())
    if (const auto why = load_database_list(*files, *directory))
      in.context.log.error(
        "the stored list of databases cannot be used; Redis clients with a key need the catalog",
        "why", why);
  in.locator->put(directory);
  in.locator->put(
    weak_databases_source{[directory] { return directory->weak_databases(); }});
}

std::vector<actors::child_spec> databases_children(parts::environment& in) {
  const auto start = [&in] {
    auto* directory = in.get<database_directory*>();
    auto actor = in.spawn_blocking(
      make_databases,
      databases_environment{
        &in.context, directory, in.get<const snapshot_cell*>(), in.get<disk*>(),
        in.get<data_client_actor>(), in.config_of<resp_limits>().request_max.bytes},
      in.random.fork());
    directory->work_goes_to(
      [actor](database_work x) { caf::anon_send(actor, passed_work{std::move(x)}); });
    return actor;
  };
  return {in.child("redis-databases", start)};
}

/// Changes the list, or only reads it from the catalog. `then` gets it as it is afterwards.
template <class Query>
void edit_list(
  const parts::rpc_context& in, const parts::answer<Query>& to,
  std::function<error(database_list&)> apply,
  std::function<void(const database_list&)> then) {
  const auto actor = in.get<databases_actor>();
  if (!actor)
    return to.fail(parts::not_joined());
  const auto* directory = in.get<database_directory*>();
  in.self->request(actor, in.deadline, list_edit{std::move(apply)})
    .then(
      [directory, then = std::move(then)](caf::ok_atom) { then(*directory->list()); },
      to.failed());
}

void note_databases(const parts::rpc_context& in, std::string kind, std::string text) {
  parts::note(in, {.kind = std::move(kind), .text = std::move(text), .author = in.who});
}

void list_sets(
  const parts::rpc_context& in, const v1::RedisSetsQuery&,
  const parts::answer<v1::RedisSetsQuery>& to) {
  edit_list(
    in, to, [](database_list&) { return error{}; },
    [to](const database_list& list) {
      auto reply = v1::RedisSetsQuery::Reply{};
      for (auto i = std::size_t{1}; i < list.sets().size(); ++i) {
        auto& row = *reply.add_sets();
        row.set_name(list.sets()[i]);
        for (const auto& [key, set] : list.bindings())
          if (set == row.name())
            row.add_keys(key);
      }
      to(std::move(reply));
    });
}

void bind_key(
  const parts::rpc_context& in, const v1::BindRedisKey& x,
  const parts::answer<v1::BindRedisKey>& to) {
  edit_list(
    in, to,
    [x](database_list& list) {
      if (x.set().empty() && !x.key().empty() && list.set_of(x.key()).empty())
        return fail(
          ec::not_found,
          fmt::format(
            "the key '{}' is bound to no set; 'redis sets' lists those that are",
            x.key()));
      auto why = list.add_set(x.set());
      return why || x.key().empty() ? why : list.bind(x.key(), x.set());
    },
    [in, x, to](const database_list&) {
      if (!x.key().empty())
        note_databases(
          in, "keys",
          fmt::format(
            "The key {} uses the Redis databases of {}.", x.key(),
            x.set().empty() ? "its port" : "the set " + x.set()));
      to({});
    });
}

error apply_settings(database_list& list, const v1::ConfigureRedisDatabase& x) {
  // The operator may come before the first client, which would create this set.
  if (auto why = x.set() == standalone_set ? list.add_set(x.set()) : error{})
    return why;
  for (const std::string_view setting : x.settings()) {
    const auto middle = setting.find('=');
    if (middle == std::string_view::npos)
      return fail(ec::invalid_argument, "a setting is written NAME=VALUE");
    if (
      auto why = list.change(
        x.set(), x.number(), setting.substr(0, middle), setting.substr(middle + 1)))
      return why;
  }
  return {};
}

void configure_database(
  const parts::rpc_context& in, const v1::ConfigureRedisDatabase& x,
  const parts::answer<v1::ConfigureRedisDatabase>& to) {
  edit_list(
    in, to, [x](database_list& list) { return apply_settings(list, x); },
    [in, x, to](const database_list& list) {
      const auto place = list.find(x.set(), x.number());
      if (!place)
        return to.fail(fail(
          ec::not_found, list.find(x.set(), 0)
                           ? std::string{"there is no such database"}
                           : fmt::format("there is no set of databases '{}'", x.set())));
      if (!x.settings().empty())
        note_databases(
          in, "capacity",
          fmt::format(
            "The Redis database {}{}{} has new settings: {}.", x.set(),
            x.set().empty() ? "" : "/", x.number(), fmt::join(x.settings(), " ")));
      auto reply = v1::ConfigureRedisDatabase::Reply{};
      reply.set_id(place->terms.id);
      if (place->home)
        reply.set_slot(place->home->value());
      reply.set_max_bytes(place->terms.bytes_max);
      reply.set_policy(std::string{to_string(place->terms.policy)});
      reply.set_ack(place->ack ? to_string(*place->ack) : "default");
      reply.set_followed(place->is_followed);
      to(std::move(reply));
    });
}

} // namespace

parts::part redis_databases_part() {
  return {
    .name = "redis_databases",
    .stage = parts::part_stage::member,
    .needs = {"data"},
    .config = {schema_of<database_ports_config>()},
    .prepare = prepare_databases,
    .children = databases_children,
    .rpcs
    = {parts::read_only(list_sets), parts::answering(bind_key), parts::answering(configure_database)},
    .documents
    = {{.name = database_list::document, .journal_kind = "keys", .apply = &parts::sent_to<databases_actor>}},
  };
}

} // namespace troupe::router::redis
