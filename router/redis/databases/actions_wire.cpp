#include "actors/base/text.hpp"
#include "router/redis/databases/actions.hpp"
#include "router/redis/databases/admin.pb.h"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/database.hpp"

#include <cstddef>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

constexpr auto create_usage = "create SET";
constexpr auto bind_usage = "bind KEY SET";
constexpr auto unbind_usage = "unbind KEY";
constexpr auto limit_usage = "limit --database N [--set SET] [NAME=VALUE...]";

error wrong_usage(std::string_view usage) {
  return fail(ec::invalid_argument, fmt::format("usage: redis {}", usage));
}

parts::shown view_sets(const v1::RedisSetsQuery::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table("there is only the common set");
  for (const auto& set : x.sets())
    text.add({{"SET", set.name()}, {"KEYS", join(set.keys(), " ")}});
  return {parts::to_json_array(x.sets()), std::move(text)};
}

/// Returns the request unless the command has another number of arguments, or an empty one.
expected<v1::BindRedisKey> binding_of(
  const parts::invocation& x, std::string_view usage, bool has_key, bool has_set) {
  if (
    x.arguments.size() != 1U + (has_key ? 1U : 0U) + (has_set ? 1U : 0U)
    || x.arguments[1].empty() || x.arguments.back().empty())
    return wrong_usage(usage);
  auto result = v1::BindRedisKey{};
  result.set_key(has_key ? x.arguments[1] : "");
  result.set_set(has_set ? x.arguments.back() : "");
  return result;
}

expected<v1::BindRedisKey> ask_create(const parts::invocation& x) {
  return binding_of(x, create_usage, false, true);
}
expected<v1::BindRedisKey> ask_bind(const parts::invocation& x) {
  return binding_of(x, bind_usage, true, true);
}
expected<v1::BindRedisKey> ask_unbind(const parts::invocation& x) {
  return binding_of(x, unbind_usage, true, false);
}

parts::shown view_binding(const v1::BindRedisKey::Reply&, const parts::invocation& x) {
  const auto& words = x.arguments;
  const auto sentence
    = words[0] == "create" ? fmt::format("the set {} is ready", words[1])
      : words.size() == 2
        ? fmt::format(
          "new and open connections of {} use the set of their port", words[1])
        : fmt::format(
          "new and open connections of {} use the set {}", words[1], words[2]);
  return {parts::json_text(words[1]), parts::one_line(sentence)};
}

expected<v1::ConfigureRedisDatabase> ask_limit(const parts::invocation& x) {
  if (!parse_integer(x.value_of("--database")))
    return wrong_usage(limit_usage);
  const auto number = number_of_flag(x, "--database", 0, databases_per_set - 1);
  if (!number)
    return number.error();
  auto result = v1::ConfigureRedisDatabase{};
  result.set_set(x.value_of("--set"));
  result.set_number(*number);
  for (auto i = std::size_t{1}; i < x.arguments.size(); ++i)
    result.add_settings(x.arguments[i]);
  return result;
}

parts::shown
view_limit(const v1::ConfigureRedisDatabase::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table();
  text.add(
    {{"SLOT", x.has_slot() ? std::to_string(x.slot()) : "all"},
     {">MAX_BYTES", x.max_bytes() == 0 ? "none" : std::to_string(x.max_bytes())},
     {"POLICY", x.policy()},
     {"ACK", x.ack()}});
  return {parts::to_json(x), std::move(text)};
}

} // namespace

expected<std::uint32_t> number_of_flag(
  const parts::invocation& x, std::string_view flag, std::uint32_t least,
  std::uint32_t most) {
  if (!x.has_flag(flag))
    return std::uint32_t{0};
  const auto number = parse_integer(x.value_of(flag));
  if (!number || *number < least || *number > most)
    return fail(
      ec::invalid_argument,
      fmt::format("{} takes a number from {} to {}", flag, least, most));
  return static_cast<std::uint32_t>(*number);
}

std::vector<redis_action> database_actions() {
  return {
    {"sets", "sets", "list the sets of databases, and the keys that are bound to them",
     parts::showing<v1::RedisSetsQuery>(view_sets)},
    {"create", create_usage, "create a set of databases",
     parts::showing(ask_create, view_binding)},
    {"bind", bind_usage,
     "give the clients with this key a set of databases, and create the set",
     parts::showing(ask_bind, view_binding)},
    {"unbind", unbind_usage,
     "let the clients with this key use the set of their port again",
     parts::showing(ask_unbind, view_binding)},
    {"limit", limit_usage, "show or change max_bytes, policy and ack of a database",
     parts::showing(ask_limit, view_limit)},
  };
}

} // namespace troupe::router::redis
