#include "router/redis/databases/directory.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/redis/commands/database_commands.hpp"
#include "router/redis/databases/shard_client.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

std::string config_set_failure(std::string_view name, std::string_view why) {
  return error_reply(fmt::format(
    "ERR CONFIG SET failed (possibly related to argument '{}') - {}", name, why));
}

/// Returns the reply if the setting cannot have the value; else nothing.
std::string config_refusal(const std::string& name, const std::string& value) {
  if (name == "maxmemory")
    return parse_memory(value)
             ? ""
             : config_set_failure(name, "argument must be a memory value");
  if (name != "maxmemory-policy")
    return config_set_failure(name, "can't set immutable config");
  if (parse_eviction_policy(lower_case(value)))
    return {};
  return config_set_failure(
    name,
    "argument(s) must be one of the following: volatile-lru, volatile-lfu, "
    "volatile-random, volatile-ttl, allkeys-lru, allkeys-lfu, allkeys-random, noeviction");
}

} // namespace

bool has_keys(const database_sizes& x) {
  return std::ranges::any_of(x, [](const auto& each) { return each.second.keys > 0; });
}

void refuse(const database_work& x, const error& why) {
  if (const auto* change = std::get_if<list_change>(&x))
    change->done(why);
  else if (const auto* count = std::get_if<size_count>(&x))
    count->done(why);
  else
    std::get<keyspace_command>(x).done(error_reply(redis_error_of(why)));
}

std::shared_ptr<const database_list> database_directory::list() const {
  const auto guard = std::lock_guard{mutex_};
  return list_;
}

std::optional<std::string> database_directory::set_of(std::string_view key_name) const {
  const auto guard = std::lock_guard{mutex_};
  if (!entry_version_ && !key_name.empty())
    return std::nullopt;
  return list_->set_of(key_name);
}

void database_directory::open(std::string set, std::function<void(std::string)> done) {
  change(
    {[set = std::move(set)](database_list& x) { return x.add_set(set); },
     [done = std::move(done)](const error& why) {
       done(why ? redis_error_of(why) : "");
     }});
}

void database_directory::one_slot_sizes(std::string set, sizes_done done) {
  pass_on(size_count{std::move(set), false, false, std::move(done)});
}

void database_directory::recent_sizes(
  std::string set, bool own_shards_only, std::function<void(database_sizes)> done) {
  pass_on(size_count{
    std::move(set), own_shards_only, true,
    [done = std::move(done)](expected<database_sizes> x) {
      done(x ? std::move(*x) : database_sizes{});
    }});
}

bool database_directory::serves(const command_spec& spec) const {
  constexpr auto served = std::array{
    scan_id,
    keys_id,
    dbsize_id,
    randomkey_id,
    flushdb_id,
    flushall_id,
    command_id::cluster_countkeysinslot,
    command_id::cluster_getkeysinslot};
  return has_element(served, spec.id);
}

void database_directory::run(port_task task, task_done done) {
  pass_on(keyspace_command{std::move(task), std::move(done)});
}

void database_directory::add_config(const port_client& client, config_values& out) const {
  const auto terms
    = find(client.database_set, client.database_number).value_or(database_place{}).terms;
  out.emplace_back("databases", std::to_string(databases_per_set));
  out.emplace_back("maxmemory", std::to_string(terms.bytes_max));
  out.emplace_back("maxmemory-policy", std::string{to_string(terms.policy)});
}

void database_directory::set_config(
  const port_client& client, const std::string& name, const std::string& value,
  task_done done) {
  if (auto refusal = config_refusal(name, value); !refusal.empty())
    return done(std::move(refusal));
  if (!covers_all_keys(
        client.who.rights, actors::right::write)) // Evictions delete any key.
    return done(no_right_to_all_keys());
  change(
    {[set = client.database_set, number = client.database_number, name,
      value](database_list& x) {
       return x.change(set, number, name == "maxmemory" ? "max_bytes" : "policy", value);
     },
     [name, done = std::move(done)](const error& why) {
       if (why == ec::invalid_argument)
         done(config_set_failure(name, sentence_of(why)));
       else
         done(why ? error_reply(redis_error_of(why)) : simple_reply("OK"));
     }});
}

bool database_directory::replace(database_list x, std::uint64_t entry_version) {
  const auto guard = std::lock_guard{mutex_};
  for (const auto& [id, place] : x.changed())
    if (const auto weak
        = weak_database{place.home, place.ack.value_or(storage::ack_mode::quorum)};
        weak.ack != storage::ack_mode::quorum && !has_element(weak_, weak))
      weak_.push_back(weak);
  if (entry_version_ && entry_version <= *entry_version_)
    return false;
  list_ = std::make_shared<database_list>(std::move(x));
  entry_version_ = entry_version;
  ++version_;
  return true;
}

std::vector<weak_database> database_directory::weak_databases() const {
  const auto guard = std::lock_guard{mutex_};
  return weak_;
}

void database_directory::work_goes_to(std::function<void(database_work)> worker) {
  const auto guard = std::lock_guard{mutex_};
  worker_ = std::move(worker);
}

void database_directory::pass_on(database_work x) {
  auto guard = std::unique_lock{mutex_};
  const auto worker = worker_;
  guard.unlock();
  if (worker)
    worker(std::move(x));
  else
    refuse(x, fail(ec::busy, "this node has not joined its cluster yet"));
}

} // namespace troupe::router::redis
