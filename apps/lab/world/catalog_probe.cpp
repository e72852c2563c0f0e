#include "apps/lab/world/catalog_probe.hpp"

#include "actors/base/bytes.hpp"
#include "apps/lab/world/ask.hpp"
#include "router/data/data_client_actor.hpp"
#include "storage/catalog/catalog_wire.hpp"

#include <utility>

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

} // namespace

void catalog_probe::act_later() {
  in_.engine->after(random_.between(duration{}, catalog_pause_max), [this] { act(); });
}

void catalog_probe::act() {
  const auto& through = *(*in_.machines)[random_.below(in_.machines->size())];
  auto client = router::data_client_actor{};
  if (through.up())
    client = through.find<router::data_client_actor>();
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

} // namespace troupe::lab
