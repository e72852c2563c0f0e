#include "router/redis/port/port_commands.hpp"

#include "actors/base/text.hpp"
#include "router/redis/port/cluster_view.hpp"
#include "router/redis/port/command_replies.hpp"
#include "router/redis/port/sentinel.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/pattern.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <set>
#include <utility>

namespace troupe::router::redis {

namespace {

using id = command_id;
using std::to_string;

constexpr auto ok = std::string_view{"OK"};

/// Limit for each text that a client may store in its connection.
constexpr std::size_t name_bytes_max = 512;

bool is_plain(std::string_view text) {
  return text.size() <= name_bytes_max
         && std::ranges::all_of(text, [](char c) { return c >= '!' && c <= '~'; });
}

std::string ping(request_arguments request) {
  if (request.size() > 2)
    return error_reply("ERR wrong number of arguments for 'ping' command");
  return request.size() == 2 ? bulk_reply(request[1]) : simple_reply("PONG");
}

std::string not_served(const command_spec& spec) {
  return error_reply("ERR this port does not serve '" + std::string{spec.name} + "'");
}

std::string select_database(
  std::string_view index, client_state& client, const port_environment& in) {
  const auto number = parse_integer(index);
  constexpr auto most = std::numeric_limits<std::int32_t>::max();
  if (!number)
    return error_reply(not_an_integer);
  if (*number < -most - 1 || *number > most)
    return error_reply(
      "ERR value is out of range, value must between -2147483648 and 2147483647");
  if (*number < 0 || *number >= databases_per_set)
    return error_reply("ERR DB index is out of range");
  client.database_number = static_cast<std::uint32_t>(*number);
  find_database(client, in);
  return simple_reply(ok);
}

std::string set_name(std::string_view name, client_state& client) {
  if (!is_plain(name))
    return error_reply(
      "ERR Client names cannot contain spaces, newlines or special characters.");
  client.name = name;
  return simple_reply(ok);
}

std::string
set_info(std::string_view attribute, std::string_view value, client_state& client) {
  auto name = lower_case(attribute);
  if (name != "lib-name" && name != "lib-ver")
    return error_reply("ERR Unrecognized option '" + std::string{attribute} + "'");
  if (!is_plain(value))
    return error_reply(
      "ERR " + name + " cannot contain spaces, newlines or special characters.");
  (name == "lib-name" ? client.library : client.library_version) = value;
  return simple_reply(ok);
}

/// CLIENT NO-EVICT and TRACKING
std::string switch_of_client(const command_spec& spec, std::string_view word) {
  const auto value = lower_case(word);
  if (value != "on" && value != "off")
    return error_reply("ERR syntax error");
  if (spec.id == id::client_tracking && value == "on")
    return error_reply(
      "ERR CLIENT TRACKING is not supported; turn client-side caching off in the library");
  return simple_reply(ok);
}

/// TIME and LASTSAVE
std::string time_of_day(const command_spec& spec, const port_environment& in) {
  if (in.wall_time == nullptr)
    return not_served(spec);
  const auto since_1970 = (*in.wall_time)().time_since_epoch();
  const auto microseconds
    = std::chrono::duration_cast<std::chrono::microseconds>(since_1970).count();
  if (spec.id == id::lastsave)
    return integer_reply(microseconds / 1'000'000);
  auto out = std::string{};
  put_array(out, 2);
  put_bulk(out, to_string(microseconds / 1'000'000));
  put_bulk(out, to_string(microseconds % 1'000'000));
  return out;
}

/// The replies of a Redis whose slow log and latency monitor are switched off, as CONFIG GET says.
std::string answer_for_monitors(const command_spec& spec, resp_version protocol) {
  auto out = std::string{};
  if (spec.id == id::latency_histogram)
    put_map(out, protocol, 0);
  else if (spec.id == id::latency_reset || spec.id == id::slowlog_len)
    put_integer(out, 0);
  else if (spec.id == id::slowlog_reset)
    put_simple(out, ok);
  else
    put_array(out, 0);
  return out;
}

std::string greeting(const client_state& client) {
  auto out = std::string{};
  put_map(out, client.protocol, 7);
  put_pair(out, "server", "redis");
  put_pair(out, "version", redis_version);
  put_number_pair(out, "proto", static_cast<std::uint64_t>(client.protocol));
  put_number_pair(out, "id", client.id);
  put_pair(out, "mode", client.is_standalone() ? "standalone" : "cluster");
  put_pair(out, "role", "master"); // Each node accepts writes.
  put_bulk(out, "modules");
  put_array(out, 0);
  return out;
}

/// Returns an error, or nothing.
std::string log_in(
  std::string_view user, std::string_view key, client_state& client,
  const port_environment& in) {
  constexpr auto wrong
    = std::string_view{"WRONGPASS invalid username-password pair or user is disabled."};
  if (in.keys == nullptr) // Like a Redis without a password.
    return user == "default" ? std::string{} : error_reply(wrong);
  auto who = (*in.keys)(key, client.peer);
  if (!who)
    return error_reply("WRONGPASS " + troupe::sentence_of(who.error()));
  if (user != "default" && user != who->name)
    return error_reply(wrong);
  if (auto refusal = refusal_of_set(*who, client, in); !refusal.empty())
    return refusal;
  client.who = std::move(*who);
  client.key = key;
  client.checked_at = in.key_version;
  find_database(client, in);
  return {};
}

/// AUTH [user] key
std::string
auth(request_arguments request, client_state& client, const port_environment& in) {
  if (request.size() > 3)
    return error_reply("ERR syntax error");
  if (in.keys == nullptr && request.size() == 2)
    return error_reply(
      "ERR AUTH <password> called without any password configured for the default user. Are "
      "you sure your configuration is correct?");
  const auto failure = request.size() == 2 ? log_in("default", request[1], client, in)
                                           : log_in(request[1], request[2], client, in);
  return failure.empty() ? simple_reply(ok) : failure;
}

/// HELLO [version [AUTH user password] [SETNAME name]]
std::string
hello(request_arguments request, client_state& client, const port_environment& in) {
  auto protocol = client.protocol;
  if (request.size() > 1) {
    const auto number = parse_integer(request[1]);
    if (!number)
      return error_reply("ERR Protocol version is not an integer or out of range");
    // Masters make the replies. Clients that fall back to RESP2 must go on doing so in an upgrade.
    if (*number != 2 && (*number != 3 || in.cluster.has_node_without_resp3()))
      return error_reply("NOPROTO unsupported protocol version");
    protocol = static_cast<resp_version>(*number);
  }
  auto name = client.name;
  for (std::size_t i = 2; i < request.size(); ++i) {
    auto left = request.size() - i - 1;
    if (equals_ignoring_case(request[i], "auth") && left >= 2) {
      if (auto failure = log_in(request[i + 1], request[i + 2], client, in);
          !failure.empty())
        return failure;
      i += 2;
    } else if (equals_ignoring_case(request[i], "setname") && left >= 1) {
      name = request[++i];
    } else {
      return error_reply(
        "ERR Syntax error in HELLO option '" + std::string{request[i]} + "'");
    }
  }
  if (in.keys != nullptr && client.who.role == actors::key_role::none)
    return error_reply(
      "NOAUTH HELLO must be called with the client already authenticated, otherwise the "
      "HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and "
      "select the RESP protocol version at the same time");
  if (auto reply = set_name(name, client); reply.starts_with('-'))
    return reply;
  client.protocol = protocol;
  return greeting(client);
}

std::string answer_for_cluster(
  const command_spec& spec, request_arguments request, client_state& client,
  const cluster_view& cluster) {
  switch (spec.id) {
    case id::cluster_slots:
      client.asked_for_map = true;
      return cluster_slots_reply(cluster, client.protocol);
    case id::cluster_shards:
      client.asked_for_map = true;
      return cluster_shards_reply(cluster, client.protocol);
    case id::cluster_nodes:
      client.asked_for_map = true;
      return cluster_nodes_reply(cluster, client.protocol);
    case id::cluster_keyslot:
      return integer_reply(storage::key_slot(request[2]).value());
    case id::cluster_myid:
      return bulk_reply(shown_id(cluster.self()));
    case id::cluster_info:
      return cluster_info_reply(cluster, client.protocol);
    default:
      return not_served(spec);
  }
}

std::string answer_for_server(
  const command_spec& spec, request_arguments request, const client_state& client,
  const port_environment& in) {
  switch (spec.id) {
    case id::command:
      return command_info_reply({}, client.protocol);
    case id::command_count:
      return integer_reply(static_cast<std::int64_t>(all_commands().size()));
    case id::command_docs:
      return command_docs_reply(request.subspan(2), client.protocol);
    case id::command_getkeys:
      return command_getkeys_reply(request.subspan(2));
    case id::command_info:
      return command_info_reply(request.subspan(2), client.protocol);
    case id::command_list:
      return command_list_reply(request.subspan(2));
    case id::config_get:
      return config_get_reply(request.subspan(2), client, in);
    case id::info:
      return info_reply(request.subspan(1), in.info, port_client_of(client));
    case id::role:
      return "*3\r\n" + bulk_reply("master") + ":0\r\n*0\r\n"; // It has no single offset.
    case id::lastsave:
    case id::time:
      return time_of_day(spec, in);
    default:
      return spec.name.starts_with("latency|") || spec.name.starts_with("slowlog|")
               ? answer_for_monitors(spec, client.protocol)
               : not_served(spec);
  }
}

} // namespace

std::string answer_at_port(
  const command_spec& spec, request_arguments request, client_state& client,
  const client_activity& activity, const port_environment& in) {
  if (spec.kind == command_kind::cluster)
    return answer_for_cluster(spec, request, client, in.cluster);
  if (spec.group == "sentinel" && in.info.sentinel != nullptr)
    return sentinel_reply(
      spec, request, client.protocol, in.cluster, client.terms.database_set,
      *in.info.sentinel);
  if (spec.kind == command_kind::server)
    return answer_for_server(spec, request, client, in);
  switch (spec.id) {
    case id::acl_whoami:
      return bulk_reply(client.user());
    case id::auth:
      return auth(request, client, in);
    case id::ping:
      return ping(request);
    case id::echo:
      return bulk_reply(request[1]);
    case id::select:
      return select_database(request[1], client, in);
    case id::hello:
      return hello(request, client, in);
    case id::readonly:
      client.readonly = true;
      return simple_reply(ok);
    case id::readwrite:
      client.readonly = false;
      return simple_reply(ok);
    case id::client_getname:
      return client.name.empty() ? null_reply(client.protocol) : bulk_reply(client.name);
    case id::client_id:
      return integer_reply(static_cast<std::int64_t>(client.id));
    case id::client_info:
      return verbatim_reply(client.protocol, client_line(client, activity, in.now));
    case id::client_no_evict:
    case id::client_tracking:
      return switch_of_client(spec, request[2]);
    case id::asking: // A node never answers -ASK.
    case id::quit:
      return simple_reply(ok);
    case id::client_setinfo:
      return set_info(request[2], request[3], client);
    case id::client_setname:
      return set_name(request[2], client);
    default:
      return not_served(spec);
  }
}

namespace {

constexpr auto config_request_bytes_max = std::size_t{64} << 10;

struct config_entry {
  std::string value;
  port_feature* owner = nullptr; ///< Null: it cannot be set.
};

std::map<std::string, config_entry>
config_entries(const client_state& client, const port_environment& in) {
  auto result = std::map<std::string, config_entry>{
    {"appendonly", {"yes"}}, // Acknowledged writes are on disk.
    {"cluster-enabled", {client.is_standalone() ? "no" : "yes"}},
    {"latency-monitor-threshold", {"0"}},
    {"maxclients", {std::to_string(in.info.connection_count_max)}},
    {"port", {std::to_string(in.info.port)}},
    {"save", {""}},
    {"slowlog-log-slower-than", {"-1"}},
    {"timeout", {"0"}}};
  if (in.features == nullptr)
    return result;
  for (auto* feature : in.features->all()) {
    auto values = config_values{};
    feature->add_config(port_client_of(client), values);
    for (auto& [name, value] : values)
      result[name] = {std::move(value), feature};
  }
  return result;
}

class config_set_job final : public port_job {
public:
  explicit config_set_job(request_arguments pairs)
      : words_{pairs.begin(), pairs.end()}, bytes_{bytes_of_words(pairs)} {}

  std::optional<std::string> advance(job_steps& steps) override {
    if (is_waiting_)
      return std::nullopt;
    if (owners_.empty())
      failure_ = find_owners(steps);
    if (!failure_.empty())
      return failure_;
    if (done_count_ == owners_.size())
      return simple_reply("OK");
    is_waiting_ = true;
    steps.start([owner = owners_[done_count_], client = port_client_of(steps.client()),
                 name = lower_case(words_[2 * done_count_]),
                 value = words_[2 * done_count_ + 1]](task_done done) {
      owner->set_config(client, name, value, std::move(done));
    });
    return std::nullopt;
  }

  void answered(std::string reply) override {
    is_waiting_ = false;
    ++done_count_;
    if (reply.starts_with('-'))
      failure_ = std::move(reply);
  }

  [[nodiscard]] std::size_t held_bytes() const override { return bytes_; }

private:
  /// Returns an error, or nothing.
  std::string find_owners(const job_steps& steps) {
    if (words_.size() % 2 != 0)
      return error_reply("ERR syntax error");
    const auto known = config_entries(steps.client(), steps.environment());
    auto names = std::set<std::string>{};
    for (std::size_t i = 0; i < words_.size(); i += 2) {
      const auto shown = words_[i].substr(0, 128);
      const auto found = known.find(lower_case(shown));
      if (found == known.end())
        return error_reply(
          "ERR Unknown option or number of arguments for CONFIG SET - '" + shown + "'");
      auto* owner = found->second.owner;
      if (owner == nullptr || !names.insert(found->first).second)
        return error_reply(
          "ERR CONFIG SET failed (possibly related to argument '" + shown + "') - "
          + (owner == nullptr ? "can't set immutable config" : "duplicate parameter"));
      owners_.push_back(owner);
    }
    return {};
  }

  std::vector<std::string> words_;
  std::size_t bytes_;
  std::vector<port_feature*> owners_;
  std::size_t done_count_ = 0;
  bool is_waiting_ = false;
  std::string failure_;
};

} // namespace

std::string config_get_reply(
  request_arguments patterns, const client_state& client, const port_environment& in) {
  if (bytes_of_words(patterns) > config_request_bytes_max)
    return error_reply("ERR the patterns are longer than 64 KiB");
  auto known = config_entries(client, in);
  std::erase_if(known, [&](const auto& x) {
    return std::ranges::none_of(patterns, [&](std::string_view pattern) {
      return matches_pattern(lower_case(pattern), x.first);
    });
  });
  auto result = std::string{};
  put_map(result, client.protocol, known.size());
  for (const auto& [name, entry] : known)
    put_pair(result, name, entry.value);
  return result;
}

std::unique_ptr<port_job> make_config_set_job(request_arguments pairs) {
  return std::make_unique<config_set_job>(pairs);
}

} // namespace troupe::router::redis
