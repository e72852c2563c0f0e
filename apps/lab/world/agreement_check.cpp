#include "apps/lab/world/agreement_check.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/text.hpp"
#include "apps/lab/world/ask.hpp"
#include "cluster/membership/messages.hpp"
#include "registry/registry_actor.hpp"
#include "registry/registry_wire.hpp"
#include "router/data/data_client_actor.hpp"
#include "storage/catalog/catalog_wire.hpp"
#include "storage/catalog/placement_wire.hpp"

#include <array>
#include <set>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto catalog_key_count = std::uint64_t{4};
constexpr auto catalog_pause_max = duration{800ms};
constexpr auto catalog_deadline = duration{2s};
constexpr auto catalog_prefix = "lab/";

storage::catalog_command change_of(random_source& random) {
  const auto key = catalog_prefix + std::to_string(random.below(catalog_key_count));
  if (random.chance(0.3))
    return storage::catalog_delete{key, std::nullopt};
  return storage::catalog_put{key, std::to_string(random()), storage::is_anything{}};
}

std::string list_of(const std::map<std::string, std::string>& x) {
  auto result = std::string{};
  for (const auto& [key, value] : x)
    result += fmt::format(" {}={}", key, value);
  return result;
}

// The most that a replica may remember when all clients have gone.
constexpr auto sessions_per_node = std::size_t{8};

} // namespace

void catalog_probe::act_later() {
  in_.engine->after(random_.between(duration{}, catalog_pause_max), [this] { act(); });
}

void catalog_probe::act() {
  const auto client = in_.any_actor<router::data_client_actor>(random_);
  if (!client) {
    act_later();
    return;
  }
  const auto reads = stopped_;
  const auto answered = [this, reads](const router::data_reply& x) {
    if (const auto reply = storage::decode_catalog_reply(x.reply); reads && reply) {
      read_.emplace();
      for (const auto& entry : reply->entries)
        read_->emplace(entry.key, entry.value);
    }
    act_later();
  };
  const auto failed = [this](const error&) { act_later(); };
  if (reads) {
    auto read = storage::read_of(storage::catalog_list{catalog_prefix, {}, 0});
    ask<router::data_reply>(
      in_.engine->system(), client, 2 * catalog_deadline,
      router::data_read_request{
        storage::catalog_shard, storage::catalog_slot, std::move(read.keys),
        std::move(read.what), read.level, catalog_deadline},
      answered, failed);
  } else {
    ask<router::data_reply>(
      in_.engine->system(), client, 2 * catalog_deadline,
      router::data_write_request{
        storage::catalog_shard,
        storage::catalog_slot,
        storage::encode(change_of(random_)),
        {},
        catalog_deadline},
      answered, failed);
  }
}

std::string
catalog_probe::difference_to(const std::vector<registry::view_entry>& seen) const {
  auto found = entries{};
  for (const auto& x : seen)
    if (x.key.name.starts_with(catalog_prefix))
      found.emplace(x.key.name, as_text(x.value));
  return found == *read_ ? "" : "it has" + list_of(found) + "; not" + list_of(*read_);
}

void agreement_check::compare(std::size_t service_count) {
  using enum registry::entry_kind;
  using comparison
    = void (agreement_check::*)(machine&, const std::vector<registry::view_entry>&);
  constexpr auto comparisons = std::array<std::pair<registry::entry_kind, comparison>, 3>{
    {{provider, &agreement_check::compare_providers},
     {shard_role, &agreement_check::compare_masters},
     {config, &agreement_check::compare_catalog}}};
  service_count_ = service_count;
  disagreements_.clear();
  answers_missing_ = (comparisons.size() + 1) * in_.machines->size();
  for (const auto& x : *in_.machines) {
    auto& of = *x;
    if (!of.up()) {
      answers_missing_ -= comparisons.size() + 1;
      disagreements_.push_back("views: " + of.name() + " does not run");
      continue;
    }
    const auto failed = [this, &of](const error& why) {
      --answers_missing_;
      disagreements_.push_back(
        "views: " + of.name() + " does not answer: " + render(why));
    };
    ask<std::vector<cluster::member>>(
      in_.engine->system(), of.find<cluster::membership_actor>(), length_max,
      cluster::atom::members_v,
      [this, &of](const std::vector<cluster::member>& seen) {
        --answers_missing_;
        compare_members(of, seen);
      },
      failed);
    for (const auto& [kind, compare] : comparisons)
      ask<std::vector<registry::view_entry>>(
        in_.engine->system(), of.find<registry::registry_actor>(), length_max,
        registry::lookup{kind, {}},
        [this, &of, method = compare](const std::vector<registry::view_entry>& seen) {
          --answers_missing_;
          (this->*method)(of, seen);
        },
        failed);
  }
  // Each node has a few sessions of its own.
  const auto sessions = in_.groups->session_count_max();
  if (sessions > sessions_per_node * in_.machines->size())
    disagreements_.push_back(
      "sessions: a replica remembers " + std::to_string(sessions)
      + " sessions, though all clients have gone");
}

void agreement_check::compare_members(
  machine& of, const std::vector<cluster::member>& seen) {
  auto alive = std::set<cluster::node_identity>{};
  for (const auto& x : seen)
    if (x.state == cluster::member_state::alive)
      alive.insert(x.node);
  for (const auto& x : *in_.machines)
    if (
      alive.erase({x->identity()->id, x->identity()->name, x->identity()->incarnation})
      == 0)
      disagreements_.push_back(
        "membership: " + of.name() + " does not see that " + x->name() + " is alive");
  for (const auto& x : alive)
    disagreements_.push_back(
      "membership: " + of.name() + " sees an ended life of " + x.name.value()
      + " as alive");
}

void agreement_check::compare_providers(
  machine& of, const std::vector<registry::view_entry>& seen) {
  auto present = std::multiset<std::pair<node_id, incarnation>>{};
  for (const auto& x : seen) {
    const auto entry = registry::decode_provider(x.value);
    if (entry && !entry->draining && !x.unconfirmed)
      present.insert({entry->node, entry->incarnation});
  }
  for (const auto& x : *in_.machines) {
    const auto count = present.count({x->identity()->id, x->identity()->incarnation});
    if (count != service_count_)
      disagreements_.push_back(
        "registry: " + of.name() + " sees " + std::to_string(count)
        + " providers that can be used at " + x->name());
  }
  if (seen.size() != in_.machines->size() * service_count_)
    disagreements_.push_back(
      "registry: " + of.name() + " sees " + std::to_string(seen.size())
      + " providers in all");
}

void agreement_check::compare_masters(
  machine& of, const std::vector<registry::view_entry>& seen) {
  const auto words = [](shard_id shard, const node_id& node, epoch at) {
    return "shard " + to_string(shard) + " at " + to_string(node) + " in epoch "
           + to_string(at);
  };
  auto announced = std::multiset<std::string>{};
  for (const auto& x : seen)
    if (const auto role = storage::decode_shard_role(x.value))
      announced.insert(words(role->shard, role->node, role->at));
  auto masters = std::multiset<std::string>{};
  for (const auto shard : in_.groups->shards())
    for (const auto& x : *in_.machines)
      if (const auto* master = in_.groups->master_of(shard); master == x->watch())
        masters.insert(words(shard, x->identity()->id, *in_.groups->epoch_of(shard)));
  if (announced != masters)
    disagreements_.push_back(
      "registry: " + of.name() + " sees the masters\n  " + join(announced, "\n  ")
      + "\nand not\n  " + join(masters, "\n  "));
}

void agreement_check::compare_catalog(
  machine& of, const std::vector<registry::view_entry>& seen) {
  const auto difference = in_.catalog->difference_to(seen);
  if (!difference.empty())
    disagreements_.push_back(
      "registry: " + of.name() + " differs from the catalog: " + difference);
}

} // namespace troupe::lab
