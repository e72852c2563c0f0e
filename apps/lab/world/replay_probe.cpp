#include "apps/lab/world/replay_probe.hpp"

#include "apps/lab/world/ask.hpp"
#include "apps/lab/world/data_connection.hpp"
#include "router/data/lost_records_actor.hpp"
#include "router/redis/databases/directory.hpp"
#include "router/redis/values/row_types.hpp"
#include "storage/model/row_fetch.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::lab {

namespace {

constexpr auto weak_put_pause = duration{std::chrono::milliseconds{150}};
constexpr auto burst_put_pause = duration{std::chrono::milliseconds{3}};
constexpr auto burst_put_count = 45;
constexpr auto weak_key_life = duration{std::chrono::milliseconds{2'500}};
constexpr auto weak_deadline = duration{std::chrono::seconds{2}};
constexpr auto replay_interval = duration{std::chrono::milliseconds{700}};
constexpr auto dense_replay_interval = duration{std::chrono::milliseconds{200}};
constexpr auto replay_timeout = duration{std::chrono::seconds{20}};

// Each write goes to the slot of the next database of these sets. So a slot is left alone for
// longer than most faults last, which a replay needs.
constexpr auto weak_set_count = std::uint32_t{6};
constexpr auto dense_set_count = std::uint32_t{14};
constexpr auto first_weak_database = router::redis::databases_per_set;

storage::row weak_row(std::string bytes) {
  return {router::redis::string_row, 0, 0, std::move(bytes)};
}

/// A replica that is removed takes its uncommitted records with it.
bool may_remove_replicas(fault_kind x) {
  return x == fault_kind::members || x == fault_kind::outage
         || x == fault_kind::majority_outage || x == fault_kind::shard_outage;
}

error add_weak_sets(std::uint32_t count, router::redis::database_list& to) {
  for (std::uint32_t i = 0; i < count * router::redis::databases_per_set; ++i) {
    const auto set = fmt::format("weak-{}", i / router::redis::databases_per_set);
    if (auto why = to.add_set(set))
      return why;
    if (auto why = to.change(set, i % router::redis::databases_per_set, "ack", "async"))
      return why;
  }
  return {};
}

} // namespace

void replay_probe::start(const fault_plan& plan) {
  keeps_replicas_ = std::ranges::none_of(plan, may_remove_replicas, &planned_fault::kind);
  weaken_databases();
  put_regularly();
  replay();
  for (const auto& x : plan)
    if (is_dense_ && x.kind == fault_kind::isolate && !x.awaits_mark)
      for (auto i = 0; i < burst_put_count; ++i)
        later(x.at + i * burst_put_pause, [this] { put(); });
}

void replay_probe::later(duration pause, std::function<void()> step) {
  in_.engine->after(pause, [this, step = std::move(step)] {
    if (!stopped_)
      step();
  });
}

std::uint32_t replay_probe::set_count() const {
  return is_dense_ ? dense_set_count : weak_set_count;
}

void replay_probe::weaken_databases() {
  if (is_weakened_)
    return;
  later(weak_deadline, [this] { weaken_databases(); });
  if (auto* databases = in_.any_actor<router::redis::database_directory*>(random_)) {
    is_weakened_ = databases->find("weak-0", 0).has_value();
    if (!is_weakened_)
      databases->change(
        {std::bind_front(add_weak_sets, set_count()), [](const error&) {}});
  }
}

// The node's shared client would report the lost writes to the other probes that use it.
router::data_client_actor replay_probe::any_own_client(bool prefers_master) {
  auto index = random_.below(in_.machines->size());
  // A master that is cut off from the others gets writes only from its own node.
  for (std::size_t i = 0; prefers_master && i < in_.machines->size(); ++i)
    if (const auto* watch = in_.at(index).watch();
        watch == nullptr || watch->mastership_count() == 0)
      index = (index + 1) % in_.machines->size();
  const auto& chosen = in_.at(index);
  if (!data_connection::accepts(chosen))
    return {};
  auto& known = clients_[{index, chosen.life_count()}];
  if (known)
    return caf::actor_cast<router::data_client_actor>(known);
  const auto* of_node = chosen.find<const router::data_client_environment*>();
  auto client
    = in_.engine->system().spawn(router::make_data_client, of_node, random_.fork());
  caf::actor_cast<caf::strong_actor_ptr>(of_node->router)
    ->get()
    ->attach_functor([client](const error&) {
      caf::anon_send_exit(client, caf::exit_reason::user_shutdown);
    });
  known = client.address();
  return client;
}

void replay_probe::put_regularly() {
  later(weak_put_pause, [this] { put_regularly(); });
  put();
}

void replay_probe::put() {
  // A second key for the same slot makes records that must be replayed together.
  if (!is_dense_ || !random_.chance(0.2))
    ++database_turn_;
  const auto database
    = first_weak_database
      + database_turn_ % (set_count() * router::redis::databases_per_set);
  const auto at = storage::row_place{
    router::redis::slot_of_database(database), fmt::format("weak-{}", ++put_count_)};
  write(at, weak_row("here"), storage::ack_mode::async, [=, this] {
    if (database % 2 != 0)
      return kept_[at.in.slot].push_back(at.key);
    // Then some of these writes meet the replay of their slot.
    const auto life
      = is_dense_ ? random_.between(duration{}, 2 * weak_key_life) : weak_key_life;
    later(life, [this, at] { replace(at); });
  });
}

void replay_probe::replace(const storage::row_place& at) {
  const auto deletes = !is_dense_ || random_.chance(0.5);
  const auto value = deletes ? std::nullopt : std::optional{weak_row("newer")};
  write(at, value, storage::ack_mode::quorum, [this, at, value] {
    replaced_[at.in.slot][at.key] = value ? std::optional{value->bytes} : std::nullopt;
  });
}

void replay_probe::write(
  const storage::row_place& at, std::optional<storage::row> value, storage::ack_mode mode,
  const std::function<void()>& acknowledged) {
  const auto client = any_own_client(is_dense_ && mode == storage::ack_mode::async);
  if (!client)
    return;
  auto request = router::data_write_request{};
  request.in = at.in.slot;
  request.mode = mode;
  auto what = storage::conditional_write{{}, {{at.key, std::move(value)}}, "done", ""};
  // Such a record is not replayed, and keeps the others of its slot back.
  if (is_dense_ && random_.chance(0.1))
    what.effects.push_back({"weak", weak_row("beside"), storage::space::app});
  request.what = std::move(what);
  request.time_left = weak_deadline;
  ask<router::data_reply>(
    in_.engine->system(), client, 2 * weak_deadline, std::move(request),
    [acknowledged](const router::data_reply&) { acknowledged(); }, [](const error&) {});
}

void replay_probe::replay() {
  later(is_dense_ ? dense_replay_interval : replay_interval, [this] { replay(); });
  const auto keeper = in_.any_actor<router::lost_records_actor>(random_);
  if (!keeper)
    return;
  const auto replayed = [this](const router::lost_replayed& x) {
    written_count_ += x.written;
    if (x.written > 0 && !stopped_)
      check_replaced();
  };
  const auto listed = [=, this](const router::lost_found& x) {
    if (x.ranges.empty() || stopped_)
      return;
    const auto shard = x.ranges[random_.below(x.ranges.size())].range.of.shard;
    ask<router::lost_replayed>(
      in_.engine->system(), keeper, replay_timeout, router::replay_lost{shard}, replayed,
      [](const error&) {});
  };
  ask<router::lost_found>(
    in_.engine->system(), keeper, weak_deadline, router::list_lost{}, listed,
    [](const error&) {});
}

void replay_probe::check() {
  if (!is_dense_)
    return;
  check_replaced();
  if (keeps_replicas_ && std::ranges::none_of(*in_.machines, &machine::damaged))
    check_kept();
}

void replay_probe::check_kept() {
  const auto lost = std::make_shared<std::set<std::string>>();
  for (const auto& x : *in_.machines) {
    auto keys = x->lost_keys();
    if (!keys)
      return in_.violated("lost+found: it cannot be read: " + render(keys.error()));
    lost->merge(*keys);
  }
  const auto client = in_.any_actor<router::data_client_actor>(random_);
  if (!client)
    return in_.violated("replay: a node of an idle cluster takes no reads");
  for (const auto& of_slot : kept_)
    fetch(
      client,
      {std::nullopt, of_slot.first, of_slot.second,
       storage::row_fetch{storage::space::keys}, storage::read_level::lease,
       weak_deadline},
      [this, lost, keys = of_slot.second](const fetched_rows& rows) {
        judged_count_ += keys.size();
        for (std::size_t i = 0; i < keys.size(); ++i)
          if (!rows.at(i) && !lost->contains(keys[i]))
            return in_.violated(fmt::format(
              "lost+found: the acknowledged key {} is neither stored nor saved",
              keys[i]));
      });
}

void replay_probe::check_replaced() {
  const auto client = in_.any_actor<router::data_client_actor>(random_);
  if (!client)
    return later(replay_interval, [this] { check_replaced(); });
  for (const auto& of_slot : replaced_) {
    auto request = router::data_read_request{};
    auto values = std::vector<std::optional<std::string>>{};
    request.in = of_slot.first;
    for (const auto& [key, value] : of_slot.second) {
      request.keys.push_back(key);
      values.push_back(value);
    }
    request.what = storage::row_fetch{storage::space::keys};
    request.time_left = weak_deadline;
    fetch(client, request, [this, values](const fetched_rows& rows) {
      const auto bytes_in = [](const std::optional<storage::row>& x) {
        return x ? std::optional{x->bytes} : std::nullopt;
      };
      if (!std::ranges::equal(rows, values, {}, bytes_in))
        in_.violated("replay: a deleted or overwritten value has returned");
    });
  }
}

// No later read makes up for those after `stop`, so they are repeated until they succeed.
void replay_probe::fetch(
  const router::data_client_actor& through, const router::data_read_request& what,
  const std::function<void(const fetched_rows&)>& judge) {
  const auto is_last = stopped_ && is_dense_;
  last_read_count_ += is_last ? 1 : 0;
  const auto answered = [=, this](const router::data_reply& x) {
    last_read_count_ -= is_last ? 1 : 0;
    if (const auto rows = storage::decode_rows(x.reply))
      judge(*rows);
    else
      in_.violated("replay: a read has a malformed answer");
  };
  const auto failed = [=, this](const error& why) {
    if (!is_last || why == ec::link_lost) // The run has ended.
      return;
    in_.engine->after(weak_put_pause, [=, this] {
      --last_read_count_;
      fetch(through, what, judge);
    });
  };
  ask<router::data_reply>(
    in_.engine->system(), through, 2 * weak_deadline, what, answered, failed);
}

} // namespace troupe::lab
