#include "apps/lab/world/world_clients.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/text.hpp"
#include "apps/lab/plan/sim_options.hpp"
#include "apps/lab/world/ask.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "storage/model/dedup.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>
#include <utility>

namespace troupe::lab {

namespace {

constexpr auto key_operations_max = std::size_t{250};
constexpr auto key_unknown_max = std::size_t{6};

// Some values are so large that two of them can fill a small queue.
constexpr auto values_per_large_one = 30;
constexpr auto padding_bytes = std::size_t{40} << 10;
constexpr auto padding = '_';

// Nodes repeat a request after a second without an answer. Undisturbed, they need not.
constexpr auto answered_within = duration{std::chrono::milliseconds{900}};
constexpr auto calm_before = duration{std::chrono::seconds{5}};

// Earlier ledgers stay, so that moves of slots have rows to copy that nobody writes again.
constexpr auto entries_per_generation = std::size_t{40};
constexpr auto own_read_after_max = duration{std::chrono::seconds{3}};
constexpr auto short_deadline_max = duration{std::chrono::milliseconds{150}};

std::string value_of(std::uint64_t number) { return "v" + std::to_string(number) + "."; }

/// Returns `values` as clients write them. Some values are made large by padding.
std::string padded(const std::string& values) {
  auto result = std::string{};
  for (auto rest = std::string_view{values}; !rest.empty();) {
    const auto value = rest.substr(0, rest.find('.') + 1);
    rest.remove_prefix(value.size());
    result += value;
    if (std::stoull(std::string{value.substr(1)}) % values_per_large_one == 0)
      result.append(padding_bytes, padding);
  }
  return result;
}

std::string without_padding(std::string values) {
  std::erase(values, padding);
  return values;
}

storage::command request_of(const std::vector<std::string>& words) {
  return router::redis::encode_request(
    std::vector<std::string_view>{words.begin(), words.end()});
}

/// Some registers are a field of a hash. They are written and read, and unset by deleting
/// the hash.
constexpr auto hash_mark = 'h';

/// The other field of these hashes. With it, a change of a small hash is logged as a patch. A
/// large value makes the hash a family.
constexpr auto other_field_bytes = std::size_t{48};

bool is_in_hash(const std::string& key) { return key.ends_with(hash_mark); }

/// The operation as a command of Redis.
/// @pre there is one.
std::vector<std::string> words_of(const std::string& key, const register_operation& x) {
  if (is_in_hash(key) && x.call == register_call::read)
    return {"hget", key, "field"};
  if (is_in_hash(key) && x.argument.empty())
    return {"del", key};
  if (is_in_hash(key))
    return {"hset",  key,
            "field", padded(x.argument),
            "other", std::string(other_field_bytes, padding)};
  if (x.call == register_call::read)
    return {"get", key};
  if (x.call == register_call::append)
    return {"append", key, padded(x.argument)};
  TROUPE_ASSERT(x.call != register_call::compare_and_set);
  return {x.call == register_call::write ? "set" : "getset", key, padded(x.argument)};
}

/// The reply to a conditional write. Belongs to one operation, and is long enough to count
/// towards the limits of kept replies.
std::string reply_to(const register_operation& x, bool succeeded) {
  return x.argument + (succeeded ? " set" : " refused")
         + std::string(storage::short_reply_bytes, '.');
}

std::variant<storage::conditional_write, storage::command>
written(const std::string& key, const register_operation& x) {
  if (x.call != register_call::compare_and_set)
    return request_of(words_of(key, x));
  auto condition = storage::precondition{key, storage::has_bytes{padded(x.expected)}};
  if (x.expected.empty())
    condition.what = storage::is_absent{};
  auto value = storage::row{router::redis::string_row, 0, 0, padded(x.argument)};
  return storage::conditional_write{
    {std::move(condition)},
    {{key, std::move(value)}},
    reply_to(x, true),
    reply_to(x, false)};
}

/// A hash tag whose slot is in the `index`-th of `count` equal parts of all slots.
std::string tag_in(std::size_t index, std::size_t count, std::size_t number) {
  for (auto i = std::size_t{0};; ++i) {
    auto tag = "k" + std::to_string(number) + "-" + std::to_string(i);
    const auto in = std::size_t{storage::key_slot(tag).value()};
    if (in * count / storage::slot_count == index)
      return tag;
  }
}

/// Stores the content of `reply` in `x`. Returns false when the reply does not fit.
bool take_reply(const std::string& key, const std::string& reply, register_operation& x) {
  if (x.call == register_call::compare_and_set) { // Its replies are not in RESP.
    x.succeeded = reply == reply_to(x, true);
    return x.succeeded || reply == reply_to(x, false);
  }
  const auto value = router::redis::read_reply(reply);
  const auto* scalar = value ? std::get_if<router::redis::resp_scalar>(&*value) : nullptr;
  if (scalar == nullptr)
    return false;
  const auto* text = std::get_if<std::string>(scalar);
  if (
    x.call == register_call::append
    || (x.call == register_call::write && is_in_hash(key)))
    return std::holds_alternative<std::int64_t>(*scalar);
  if (x.call == register_call::write)
    return text != nullptr && *text == "OK";
  if (std::holds_alternative<std::monostate>(*scalar))
    x.read = std::string{}; // An unset key reads as the empty string.
  else if (text != nullptr)
    x.read = without_padding(*text);
  return x.read.has_value();
}

router::data_read_request read_of_ledger(const std::string& name, duration time_left) {
  auto result = router::data_read_request{};
  result.in = storage::key_slot(name);
  result.keys = {name};
  result.what = request_of({"get", name});
  result.time_left = time_left;
  return result;
}

template <class T>
std::optional<T> scalar_in(const std::string& reply) {
  const auto value = router::redis::read_reply(reply);
  const auto* scalar = value ? std::get_if<router::redis::resp_scalar>(&*value) : nullptr;
  const auto* found = std::get_if<T>(scalar);
  return found != nullptr ? std::optional{*found} : std::nullopt;
}

/// Whether the error means that the request was not and will not be executed.
bool is_refusal(const error& why) {
  return why == ec::unreachable || why == ec::busy || why == ec::not_found;
}

} // namespace

world_clients::world_clients(
  const environment& in, const world_clients_config& config, random_source random)
    : in_{in}, config_{config}, random_{random}, clients_(config.client_count) {
  connecting_.engine = in.engine;
  connecting_.violated = in.violated;
  connecting_.repeats_follow_slots = config.keeps_ledgers;
  connecting_.deadline = config.deadline;
  connecting_.lease_read_ratio = config.lease_read_ratio;
  for (std::size_t i = 0; i < config_.shard_count * config_.keys_per_shard; ++i)
    keys_.push_back({.tag = tag_in(i % config_.shard_count, config_.shard_count, i)});
}

void world_clients::start() {
  for (std::size_t i = 0; i < config_.client_count; ++i)
    think(i);
}

void world_clients::think(std::size_t client) {
  in_.engine->after(
    random_.between(duration{}, config_.think_max), [this, client] { begin(client); });
}

std::int64_t world_clients::stamp() { return ++stamp_; }

/// Now and then, a client connects to another node. Returns whether it is connected.
bool world_clients::connect(client_state& x) {
  constexpr auto move_chance = 0.1;
  constexpr auto idle_time = duration{std::chrono::seconds{8}};
  if (x.connection && x.connection->open() && !random_.chance(move_chance))
    return true;
  // An idle connection has not confirmed its last replies, so shards must keep them.
  if (config_.keeps_ledgers && x.connection)
    in_.engine->after(idle_time, [idle = x.connection] {});
  x.connection.reset();
  auto usable = std::vector<machine*>{};
  for (const auto& each : *in_.machines)
    if (data_connection::accepts(*each))
      usable.push_back(each.get());
  if (!usable.empty()) {
    const auto forked = random_.fork();
    x.connection = std::make_shared<data_connection>(
      connecting_, *usable[random_.below(usable.size())], forked);
  }
  return x.connection != nullptr;
}

std::size_t world_clients::pick_key() {
  const auto i = random_.below(keys_.size());
  auto& key = keys_[i];
  if (key.operations >= key_operations_max || key.unknown >= key_unknown_max)
    key = {.tag = key.tag, .generation = key.generation + 1};
  ++key.operations;
  return i;
}

std::string world_clients::name_of(const operation& x) const {
  auto result = "{" + keys_[x.key].tag + "}-" + std::to_string(x.generation);
  // With a focus, shards have too few keys to spare one of each for hashes.
  if (
    config_.keeps_ledgers ? (x.key + x.generation) % 3 == 1
                          : x.key / config_.shard_count % 3 == 2)
    result += hash_mark;
  return result;
}

/// Null when the key was replaced since.
world_clients::key_state* world_clients::present_key(const operation& x) {
  auto& key = keys_[x.key];
  return key.generation == x.generation ? &key : nullptr;
}

void world_clients::begin(std::size_t client) {
  auto& state = clients_[client];
  if (stopped_) {
    state.connection.reset();
    return;
  }
  if (!connect(state)) {
    think(client);
    return;
  }
  constexpr auto calls = std::array{register_call::read,  register_call::read,
                                    register_call::read,  register_call::read,
                                    register_call::write, register_call::write,
                                    register_call::write, register_call::append,
                                    register_call::swap,  register_call::compare_and_set};
  const auto count = random_.between(1, config_.pipeline_max);
  for (auto i = std::uint64_t{0}; i < count; ++i) {
    const auto call = calls[random_.below(calls.size())];
    begin_one(client, pick_key(), call);
  }
  constexpr auto renewal_chance = 0.2;
  if (random_.chance(renewal_chance))
    renew(client, random_.below(keys_.size()));
  if (config_.keeps_ledgers && random_.chance(0.5))
    append_to_ledger(client);
}

/// The client does not wait for the answer. So it goes on writing while a shard has no master.
void world_clients::append_to_ledger(std::size_t client) {
  const auto number = ledger_entry_count_++;
  const auto name = "{" + keys_[random_.below(config_.shard_count)].tag + "}-ledger-"
                    + std::to_string(number / entries_per_generation);
  auto& entries = ledgers_[name];
  entries.push_back({"<" + std::to_string(number) + ">"});
  auto request = router::data_write_request{};
  request.in = storage::key_slot(name);
  request.what = request_of({"append", name, entries.back().text});
  // Only at its deadline must a node decide whether a write may have been executed.
  request.time_left = random_.chance(0.5)
                        ? config_.deadline
                        : random_.between(duration{}, short_deadline_max);
  const auto through = clients_[client].connection;
  const auto end = [this, name, through,
                    index = entries.size() - 1](write_fate fate, std::size_t length) {
    --under_way_;
    auto& x = ledgers_.at(name).at(index);
    if (through->open()) // A process that was killed could not answer.
      x = {x.text, fate, length};
    in_.trace->add(
      in_.engine->now(), "ledgers", "done",
      name + " " + x.text + " " + std::to_string(x.length));
  };
  ++under_way_;
  ask<router::data_reply>(
    in_.engine->system(), through->client(), 2 * config_.deadline, std::move(request),
    [this, end, name, through, text = entries.back().text](const router::data_reply& x) {
      if (through->open() && random_.chance(0.25))
        in_.engine->after(
          random_.between(duration{}, own_read_after_max),
          [this, name, text, seen = x.seen] { read_own_entry(name, text, seen); });
      end(
        write_fate::done,
        static_cast<std::size_t>(scalar_in<std::int64_t>(x.reply).value_or(0)));
    },
    [end](const error& why) {
      end(is_refusal(why) ? write_fate::refused : write_fate::unknown, 0);
    });
}

/// A session must see its write through any node, also after the slot has moved.
void world_clients::read_own_entry(
  const std::string& name, const std::string& text, const router::seen_record& seen) {
  const auto through = in_.any_actor<router::data_client_actor>(random_);
  if (stopped_ || !through)
    return;
  auto request = read_of_ledger(name, config_.deadline);
  request.level = storage::read_level::session;
  request.seen = seen;
  ++under_way_;
  ask<router::data_reply>(
    in_.engine->system(), through, 2 * config_.deadline, std::move(request),
    [this, name, text](const router::data_reply& x) {
      --under_way_;
      if (!has_substring(x.reply, text))
        in_.violated("ledgers: a session does not see its own " + text + " in " + name);
    },
    [this](const error&) { --under_way_; });
}

void world_clients::check_ledger(
  const std::string& name, const std::shared_ptr<data_connection>& through) {
  auto request = read_of_ledger(name, config_.deadline);
  ++under_way_;
  ask<router::data_reply>(
    in_.engine->system(), through->client(), 2 * config_.deadline, std::move(request),
    [this, name, through](const router::data_reply& x) {
      --under_way_;
      const auto value = scalar_in<std::string>(x.reply).value_or("");
      if (const auto why = fault_in_ledger(ledgers_.at(name), value))
        in_.violated("ledgers: " + *why + "; " + name + " is '" + value + "'");
    },
    [this, name](const error& why) {
      --under_way_;
      in_.violated("ledgers: an idle cluster does not show " + name + ": " + render(why));
    });
}

/// The key expires long after the run. So its history must not show the renewal, whatever the
/// answer is.
void world_clients::renew(std::size_t client, std::size_t key) {
  constexpr auto years_in_seconds = "100000000";
  auto which = operation{};
  which.key = key;
  which.generation = keys_[key].generation;
  const auto name = name_of(which);
  auto request = router::data_write_request{};
  request.in = storage::key_slot(name);
  request.what = random_.chance(0.75) ? request_of({"expire", name, years_in_seconds})
                                      : request_of({"persist", name});
  request.time_left = config_.deadline;
  ask<router::data_reply>(
    in_.engine->system(), clients_[client].connection->client(), 2 * config_.deadline,
    std::move(request), [](const router::data_reply&) {}, [](const error&) {});
}

void world_clients::check() {
  checking_ = true;
  for_each_pair([this](std::size_t client, std::size_t key) {
    begin_one(client, key, register_call::write);
  });
  for (const auto& [name, entries] : ledgers_)
    check_ledger(name, clients_.back().connection);
}

void world_clients::write_large_values() {
  expected_ = answers::late;
  for_each_pair([this](std::size_t client, std::size_t key) {
    // The next value is a large one.
    value_count_ += values_per_large_one - 1 - value_count_ % values_per_large_one;
    begin_one(client, key, register_call::write);
  });
}

void world_clients::check_large_answers() {
  constexpr auto reads_at_once = 4;
  expected_ = answers::quick;
  for_each_pair([this](std::size_t client, std::size_t key) {
    if (key == client % config_.shard_count) // More would take long over small windows.
      for (auto i = 0; i < reads_at_once; ++i)
        begin_one(client, key, register_call::read);
  });
}

/// Calls `use` with a new client of each node and the key of each shard.
void world_clients::for_each_pair(
  const std::function<void(std::size_t client, std::size_t key)>& use) {
  for (const auto& x : *in_.machines) {
    auto& state = clients_.emplace_back();
    state.connection = std::make_shared<data_connection>(connecting_, *x, random_.fork());
    for (std::size_t key = 0; key < config_.shard_count; ++key)
      use(clients_.size() - 1, key);
  }
}

void world_clients::begin_one(std::size_t client, std::size_t key, register_call what) {
  auto x = std::make_shared<operation>();
  x->client = client;
  x->key = key;
  x->generation = keys_[x->key].generation;
  x->through = clients_[client].connection;
  x->begun = in_.engine->now();
  x->seen.client = client;
  x->seen.invoked = stamp();
  const auto in_hash = is_in_hash(name_of(*x));
  x->seen.call = in_hash && what != register_call::read ? register_call::write : what;
  if (x->seen.call != register_call::read)
    x->seen.argument = value_of(++value_count_);
  if (in_hash && value_count_ % 4 == 0)
    x->seen.argument.clear();
  if (x->seen.call == register_call::compare_and_set)
    x->seen.expected = keys_[x->key].last_seen;
  in_.trace->add(
    in_.engine->now(), "client-" + std::to_string(client), "ask",
    name_of(*x) + " " + describe(x->seen));
  ++under_way_;
  ++clients_[client].under_way;
  if (x->through->commands() && x->seen.call != register_call::compare_and_set)
    command(x);
  else if (x->seen.call == register_call::read)
    read(x);
  else
    write(x);
}

void world_clients::command(const operation_ptr& x) {
  x->through->commands()->send(
    words_of(name_of(*x), x->seen), [this, x](const expected<router::data_reply>& reply) {
      if (reply)
        answered(x, *reply);
      else
        failed(x, reply.error());
    });
}

void world_clients::write(const operation_ptr& x) {
  auto request = router::data_write_request{};
  request.in = storage::key_slot(name_of(*x));
  request.what = written(name_of(*x), x->seen);
  request.time_left = config_.deadline;
  // The client in the node keeps the deadline. This one is for a node that ends.
  ask<router::data_reply>(
    in_.engine->system(), x->through->client(), 2 * config_.deadline, std::move(request),
    [this, x](const router::data_reply& reply) { answered(x, reply); },
    [this, x](const error& why) { failed(x, why); });
}

void world_clients::read(const operation_ptr& x) {
  auto request = router::data_read_request{};
  request.in = storage::key_slot(name_of(*x));
  const auto key = name_of(*x);
  request.keys = {key};
  request.what = request_of(words_of(key, x->seen));
  request.level = random_.chance(config_.lease_read_ratio) ? storage::read_level::lease
                                                           : storage::read_level::master;
  request.time_left = config_.deadline;
  ask<router::data_reply>(
    in_.engine->system(), x->through->client(), 2 * config_.deadline, std::move(request),
    [this, x](const router::data_reply& reply) { answered(x, reply); },
    [this, x](const error& why) { failed(x, why); });
}

void world_clients::answered(const operation_ptr& x, const router::data_reply& reply) {
  if (!x->through->open()) {
    failed(x, fail(ec::stopping, "the process was killed")); // It could not answer.
    return;
  }
  x->seen.returned = stamp();
  if (!take_reply(name_of(*x), reply.reply, x->seen)) {
    misanswered(x, reply.reply);
    return;
  }
  if (x->seen.call != register_call::read) {
    if (reply.at.seq > lsn{0}) // Else the write has no record, or an old one.
      in_.groups->acknowledged(reply.shard, reply.at);
    // By the shard that the key was in at first. Another one may have no keys left.
    auto& last = last_begun_[shard_id{
      static_cast<std::uint32_t>(x->key % config_.shard_count + 1)}];
    last = std::max(last, x->begun);
  }
  ++acked_count_;
  histories_[name_of(*x)].push_back(x->seen);
  auto* key = present_key(*x);
  if (key != nullptr && x->seen.call == register_call::read)
    key->last_seen = *x->seen.read;
  else if (key != nullptr && x->seen.call != register_call::append && x->seen.succeeded)
    key->last_seen = x->seen.argument;
  done(x, "answered");
}

void world_clients::misanswered(const operation_ptr& x, const std::string& reply) {
  in_.violated(
    "clients: " + describe(x->seen) + " of " + name_of(*x) + " was answered with '"
    + reply + "'");
  done(x, "misanswered");
}

void world_clients::failed(const operation_ptr& x, const error& why) {
  if (checking_)
    in_.violated(
      "clients: " + describe(x->seen) + " through " + x->through->to().name()
      + " to an idle cluster fails: " + render(why));
  if (is_refusal(why))
    return done(x, "refused: " + render(why));
  x->seen.returned.reset();
  x->seen.read.reset();
  if (x->seen.call != register_call::read) {
    ++unknown_count_;
    histories_[name_of(*x)].push_back(x->seen);
    if (auto* key = present_key(*x))
      ++key->unknown;
  }
  done(x, "unknown: " + render(why));
}

/// Whether all nodes run, and no fault struck since some time before the operation.
bool world_clients::undisturbed(const operation& x) const {
  const auto& machines = *in_.machines;
  for (std::size_t i = 0; i < machines.size(); ++i) {
    auto since = machines[i]->undisturbed_since();
    for (std::size_t other = 0; other < i; ++other)
      since = std::max(since, in_.calm->calm_since(i, other));
    if (!machines[i]->ready() || machines[i]->paused() || since + calm_before > x.begun)
      return false;
  }
  return true;
}

bool world_clients::must_be_quick(const operation& x) const {
  return expected_ == answers::quick
         || (expected_ == answers::quick_if_undisturbed && !config_.competes_for_room && undisturbed(x));
}

void world_clients::done(const operation_ptr& x, const std::string& how) {
  const auto took = in_.engine->now() - x->begun;
  if (took > answered_within && must_be_quick(*x))
    in_.violated(
      "clients: " + describe(x->seen) + " of " + name_of(*x) + " through "
      + x->through->to().name() + " takes " + print_seconds(took)
      + " s, though nothing disturbs it");
  in_.trace->add(
    in_.engine->now(), "client-" + std::to_string(x->client), "done",
    name_of(*x) + " " + describe(x->seen) + " " + how);
  --under_way_;
  if (--clients_[x->client].under_way == 0)
    think(x->client);
}

std::set<shard_id> world_clients::shards_written_since(duration since) const {
  auto result = std::set<shard_id>{};
  for (const auto& [shard, begun] : last_begun_)
    if (begun >= since)
      result.insert(shard);
  return result;
}

world_clients::judgement world_clients::judge() const {
  auto result = judgement{};
  // With the default limit, the search gives up on about one history in 3,000.
  constexpr auto search_steps_max = std::size_t{100'000'000};
  for (const auto& [key, history] : histories_) {
    const auto found = check_linearizable(history, search_steps_max);
    ++result.judged;
    if (found.what == verdict::undecided)
      ++result.undecided;
    if (found.what == verdict::violated)
      result.violations.push_back(
        "I10: the history of " + key + " is not linearizable\n" + found.report);
  }
  return result;
}

} // namespace troupe::lab
