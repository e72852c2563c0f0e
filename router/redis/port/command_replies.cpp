#include "router/redis/port/command_replies.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/redis/values/pattern.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::redis {

namespace {

void put_words(
  std::string& out, resp_version in, const std::vector<std::string_view>& words) {
  put_set(out, in, words.size());
  for (const auto& x : words)
    put_simple(out, x);
}

std::vector<std::string_view> flags_of(const command_spec& x) {
  auto result = split_words(x.flags);
  if (x.find_keys != nullptr && !x.has_flag("movablekeys"))
    result.emplace_back("movablekeys");
  return result;
}

/// Empty if no category belongs to the group.
std::string_view category_of_group(const command_spec& x) {
  constexpr auto categories
    = std::to_array<std::pair<std::string_view, std::string_view>>(
      {{"bitmap", "@bitmap"},
       {"geo", "@geo"},
       {"hash", "@hash"},
       {"hyperloglog", "@hyperloglog"},
       {"list", "@list"},
       {"pubsub", "@pubsub"},
       {"scripting", "@scripting"},
       {"set", "@set"},
       {"sorted-set", "@sortedset"},
       {"stream", "@stream"},
       {"string", "@string"},
       {"transactions", "@transaction"}});
  for (const auto& [group, category] : categories)
    if (group == x.group)
      return category;
  return x.kind == command_kind::connection ? "@connection"
         : x.is_data()                      ? "@keyspace"
                                            : "";
}

/// The ACL categories of a command. They follow from its flags and group.
std::vector<std::string_view> categories_of(const command_spec& x) {
  auto result = std::vector<std::string_view>{};
  if (const auto own = category_of_group(x); !own.empty())
    result.push_back(own);
  if (x.has_flag("readonly"))
    result.emplace_back("@read");
  if (x.has_flag("write"))
    result.emplace_back("@write");
  if (x.has_flag("admin"))
    result.emplace_back("@admin");
  result.emplace_back(x.has_flag("fast") ? "@fast" : "@slow");
  if (x.has_flag("blocking"))
    result.emplace_back("@blocking");
  if (x.has_flag("admin") || x.id == command_id::info)
    result.emplace_back("@dangerous");
  return result;
}

void put_info(std::string& out, resp_version in, const command_spec& x) {
  put_array(out, 10);
  put_bulk(out, x.name);
  put_integer(out, x.arity);
  put_words(out, in, flags_of(x));
  put_integer(out, x.keys.first);
  put_integer(out, x.keys.last);
  put_integer(out, x.keys.step);
  put_words(out, in, categories_of(x));
  put_set(out, in, 0); // Tips.
  put_set(
    out, in, 0); // Key specifications: clients use COMMAND GETKEYS for movable keys.
  if (x.subcommands.empty())
    put_set(out, in, 0);
  else
    put_array(out, x.subcommands.size());
  for (const auto& sub : x.subcommands)
    put_info(out, in, sub);
}

void put_docs(std::string& out, resp_version in, const command_spec& x) {
  put_bulk(out, x.name);
  put_map(out, in, x.subcommands.empty() ? 3 : 4);
  put_pair(out, "summary", x.summary);
  put_pair(out, "since", x.since);
  put_pair(out, "group", x.group);
  if (x.subcommands.empty())
    return;
  put_bulk(out, "subcommands");
  put_map(out, in, x.subcommands.size());
  for (const auto& sub : x.subcommands)
    put_docs(out, in, sub);
}

/// @param kind "pattern", "aclcat" or "module"; `value` is in lower case, too
bool passes_filter(
  const command_spec& x, std::string_view kind, const std::string& value) {
  if (kind == "aclcat")
    return has_element(categories_of(x), '@' + value);
  return kind == "pattern" && matches_pattern(value, x.name);
}

/// Bounds the reply: a name takes some ten bytes in the request and some hundred in the
/// reply.
constexpr std::size_t name_count_max = 1'024;
constexpr std::size_t filter_bytes_max = 1'024;

std::string too_many_names() {
  return error_reply("ERR too many names; ask for 1024 at a time");
}

/// A command, or a subcommand as "container|subcommand".
const command_spec* find_by_full_name(std::string_view name) {
  auto bar = name.find('|');
  const auto* found = find_command(name.substr(0, bar));
  if (found == nullptr || bar == std::string_view::npos)
    return found;
  return find_subcommand(*found, name.substr(bar + 1));
}

} // namespace

std::string command_info_reply(request_arguments names, resp_version in) {
  if (names.size() > name_count_max)
    return too_many_names();
  auto result = std::string{};
  if (names.empty()) {
    put_array(result, all_commands().size());
    for (const auto& x : all_commands())
      put_info(result, in, x);
    return result;
  }
  put_array(result, names.size());
  for (const auto& name : names) {
    if (const auto* found = find_by_full_name(name))
      put_info(result, in, *found);
    else
      put_null(result, in);
  }
  return result;
}

std::string command_docs_reply(request_arguments names, resp_version in) {
  if (names.size() > name_count_max)
    return too_many_names();
  auto body = std::string{};
  auto count = std::size_t{0};
  auto put = [&](const command_spec& x) {
    put_docs(body, in, x);
    ++count;
  };
  if (names.empty())
    std::ranges::for_each(all_commands(), put);
  for (const auto& name : names) {
    if (const auto* found = find_by_full_name(name))
      put(*found);
  }
  auto result = std::string{};
  put_map(result, in, count);
  return result + body;
}

std::string command_list_reply(request_arguments filter) {
  if (
    !filter.empty()
    && (filter.size() != 3 || !equals_ignoring_case(filter[0], "filterby")))
    return error_reply("ERR syntax error");
  const auto kind = lower_case(filter.empty() ? "pattern" : filter[1]);
  const auto value = lower_case(filter.empty() ? "*" : filter[2]);
  if (kind != "pattern" && kind != "aclcat" && kind != "module")
    return error_reply("ERR syntax error");
  if (value.size() > filter_bytes_max)
    return error_reply("ERR the filter is longer than 1024 bytes");
  auto names = std::vector<std::string_view>{};
  for (const auto& x : all_commands()) {
    if (passes_filter(x, kind, value))
      names.push_back(x.name);
    for (const auto& sub : x.subcommands)
      if (passes_filter(sub, kind, value))
        names.push_back(sub.name);
  }
  auto result = std::string{};
  put_bulk_array(result, names);
  return result;
}

std::string command_getkeys_reply(request_arguments request) {
  if (find_command(request[0]) == nullptr)
    return error_reply("ERR Invalid command specified");
  auto found = look_up_command(request);
  if (found.spec == nullptr)
    return error_reply("ERR Invalid number of arguments specified for command");
  if (found.spec->keys.first == 0 && found.spec->find_keys == nullptr)
    return error_reply("ERR The command has no key arguments");
  auto keys = std::vector<std::string_view>{};
  for_each_key(
    *found.spec, request.subspan(1), [&](std::string_view key) { keys.push_back(key); });
  if (keys.empty() && found.spec->group != "scripting")
    return error_reply("ERR Invalid arguments specified for command");
  auto result = std::string{};
  put_bulk_array(result, keys);
  return result;
}

} // namespace troupe::router::redis
