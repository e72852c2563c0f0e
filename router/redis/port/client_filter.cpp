#include "router/redis/port/client_filter.hpp"

#include "actors/base/text.hpp"
#include "router/redis/protocol/integer.hpp"

namespace troupe::router::redis {

client_filter::client_filter(const port_task& task)
    : by_{task.client}, kills_{task.spec->id == command_id::client_kill} {
  const auto failure = kills_ ? read_kill(task.words) : read_list(task.words);
  if (!failure.empty())
    refusal_ = error_reply(failure);
}

std::string client_filter::read_type(const std::string& word) {
  type_ = lower_case(word);
  for (const auto* known : {"normal", "pubsub", "master", "replica", "slave"})
    if (type_ == known)
      return {};
  return "ERR Unknown client type '" + word.substr(0, 128) + "'";
}

/// CLIENT LIST [TYPE type | ID id...]
std::string client_filter::read_list(const std::vector<std::string>& words) {
  if (words.size() == 2)
    return {};
  if (words.size() == 4 && equals_ignoring_case(words[2], "type"))
    return read_type(words[3]);
  if (words.size() < 4 || !equals_ignoring_case(words[2], "id"))
    return "ERR syntax error";
  for (std::size_t i = 3; i < words.size(); ++i) {
    const auto number = parse_integer(words[i]);
    if (!number)
      return "ERR Invalid client ID";
    ids_.insert(static_cast<std::uint64_t>(*number));
  }
  return {};
}

/// CLIENT KILL address, or CLIENT KILL [ID id] [TYPE type] [ADDR address] [USER name] [SKIPME yes]
std::string client_filter::read_kill(const std::vector<std::string>& words) {
  is_old_form_ = words.size() == 3;
  if (is_old_form_) {
    address_ = words[2];
    return {};
  }
  skips_itself_ = true;
  if (words.size() % 2 != 0)
    return "ERR syntax error";
  for (std::size_t i = 2; i < words.size(); i += 2) {
    const auto name = lower_case(words[i]);
    const auto& value = words[i + 1];
    if (name == "id") {
      const auto number = parse_integer(value).value_or(0);
      if (number <= 0)
        return "ERR client-id should be greater than 0";
      ids_ = {static_cast<std::uint64_t>(number)};
    } else if (name == "type") {
      if (auto failure = read_type(value); !failure.empty())
        return failure;
    } else if (name == "addr") {
      address_ = value;
    } else if (name == "user") {
      user_ = value;
    } else if (
      name == "skipme" && (lower_case(value) == "yes" || lower_case(value) == "no")) {
      skips_itself_ = lower_case(value) == "yes";
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

bool client_filter::matches(
  const client_state& x, const client_activity& activity) const {
  const auto is_app = by_.who.role == actors::key_role::app || by_.who.rights;
  if (
    x.database_set != by_.database_set
    || (kills_ && is_app && (x.who.name != by_.who.name || x.who.role != by_.who.role)))
    return false;
  return !(skips_itself_ && x.id == by_.id) && (ids_.empty() || ids_.contains(x.id))
         && (!type_ || *type_ == (activity.is_subscribed() ? "pubsub" : "normal"))
         && (!address_ || *address_ == x.peer) && (!user_ || *user_ == x.user());
}

std::string client_filter::reply(std::size_t count, const std::string& lines) const {
  if (is_old_form_)
    return count > 0 ? simple_reply("OK") : error_reply("ERR No such client");
  if (kills_)
    return integer_reply(static_cast<std::int64_t>(count));
  return verbatim_reply(by_.origin.protocol, lines);
}

} // namespace troupe::router::redis
