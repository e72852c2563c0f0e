#include "apps/migration/conversion.hpp"
#include "apps/migration/old.pb.h"
#include "router/actors/entities/entity_rows.hpp"
#include "storage/catalog/placement_wire.hpp"
#include "storage/catalog/rows.hpp"
#include "storage/model/record_wire.hpp"

#include <array>
#include <memory>
#include <string>

#include <doctest/doctest.h>

namespace troupe::migration {

namespace {

storage::effect
string_set(std::string key, std::string value, std::uint64_t version = 7) {
  return {std::move(key), storage::row{1, version, 0, std::move(value)}};
}

const router::entity_name tea{"mall.Inventory", "tea"};

TEST_CASE("conversion: the mall's strings also become rows of its entity") {
  auto rules = conversion{shard_id{1}};
  const auto stock = rules.convert(string_set("{tea}:stock", "3 4"));
  REQUIRE(stock.size() == 2);
  CHECK((stock[0] == string_set("{tea}:stock", "3 4")));
  CHECK(
    (stock[1]
     == storage::effect{
       router::state_key(tea), storage::row{0, 7, 0, "\x08\x01\x10\x03\x18\x04"},
       storage::space::app}));
  const auto order = rules.convert(string_set("{tea}:order:o-1", "2 zoe"));
  REQUIRE(order.size() == 2);
  CHECK(
    (order[1]
     == storage::effect{
       router::row_key(tea, "order/o-1"),
       storage::row{0, 7, 0, "\x08\x01\x12\x03zoe\x18\x02"}, storage::space::app}));
}

// Another replica's store has only the last value, and gets no row of the entity from it.
TEST_CASE("conversion: a deletion or a foreign value deletes the entity's row") {
  auto rules = conversion{shard_id{1}};
  for (const auto& x :
       {storage::effect{"{tea}:stock", std::nullopt}, string_set("{tea}:stock", "plenty"),
        string_set("{tea}:stock", "3 4 5"), string_set("{tea}:stock", "")}) {
    const auto made = rules.convert(x);
    REQUIRE(made.size() == 2);
    CHECK((made[0] == x));
    CHECK(
      (made[1]
       == storage::effect{router::state_key(tea), std::nullopt, storage::space::app}));
  }
}

TEST_CASE("conversion: other keys stay as they are") {
  auto rules = conversion{shard_id{1}};
  for (const auto* key :
       {"", "{", "tea:stock", "{}:stock", "{a b}:stock", "{tea}:stocks",
        "{tea}:order:", "{a}{b}:stock", "eplacement/1", "s"}) {
    INFO(key);
    CHECK((rules.convert(string_set(key, "3 4")) == std::vector{string_set(key, "3 4")}));
  }
}

TEST_CASE("conversion: a client's row is the same from the store and from the log") {
  const auto client = storage::client_id{node_id{uuid{0, 1}}, incarnation{1}, 1};
  auto rules = conversion{shard_id{1}};
  auto from_log = storage::dedup_table{};
  auto as_then = storage::dedup_table{};
  auto seq = lsn{0};
  for (const auto number : {std::uint64_t{1}, std::uint64_t{3}, std::uint64_t{2}}) {
    seq = seq.next();
    const auto old = old_record{
      {epoch{2}, seq}, storage::write_record{{client, number}, 1, slot{9}, {}, "+OK"}};
    const auto stored = as_then.apply(
      std::array{std::make_shared<const storage::record>(old.at, old.payload)});
    const auto applied = from_log.apply(std::array{rules.convert(old)});
    CHECK(
      (applied.clients.at(client) == conversion::convert(*stored.clients.at(client))));
    CHECK(
      from_log.look_up({client, number}, {}).what
      == storage::dedup_table::verdict::answered);
  }
}

TEST_CASE("conversion: placements get today's form, and the catalog's size follows") {
  auto with = storage::founding{{}, {{slot{0}, slot{99}}}};
  with.config.members.push_back(
    {replica_id{1}, node_id{uuid{0, 1}}, storage::member_role::voter});
  auto old = v1::Placement{};
  old.set_shard(3);
  storage::put(with.config, *old.add_founding()->mutable_config());
  old.mutable_founding(0)->mutable_config()->clear_format();
  old.add_founding()->mutable_slot_own()->add_slots()->set_last(99);

  auto rules = conversion{storage::catalog_shard};
  const auto made = rules.convert(string_set("eplacement/3", old.SerializeAsString(), 5));
  REQUIRE(made.size() == 1);
  const auto today = encode(storage::new_placement(shard_id{3}, with));
  CHECK(made[0].value->bytes == today);

  const auto bytes_at = [&](std::uint64_t version) {
    const auto size = encode(storage::catalog_size{1, 1'000, 0});
    return storage::decode_catalog_size(
             rules.convert(string_set("s", size, version)).at(0).value->bytes)
      .entry_bytes;
  };
  CHECK(bytes_at(4) == 1'000);
  CHECK(bytes_at(5) == 1'000 + today.size() - old.ByteSizeLong());
}

} // namespace

} // namespace troupe::migration
