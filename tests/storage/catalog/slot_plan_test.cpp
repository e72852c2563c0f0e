#include "storage/catalog/genesis.hpp"
#include "storage/catalog/placement_wire.hpp"
#include "storage/catalog/slot_plan.hpp"
#include "storage/model/slot_request.hpp"
#include "tests/storage/model/records.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {

TEST_CASE(
  "slot_plan: slots that get another owner move from each of their present ones") {
  const auto present = initial_slots(4);
  const auto wanted = with_owner(present, {slot{4'000}, slot{9'000}}, shard_id{2});
  CHECK(wanted.ranges.size() == 4);
  CHECK(
    transfers(present, wanted)
    == std::vector<slot_transfer>{
      {{slot{4'000}, slot{4'095}}, shard_id{1}, shard_id{2}},
      {{slot{8'192}, slot{9'000}}, shard_id{3}, shard_id{2}}});
  CHECK(transfers(present, {}).empty());
}

TEST_CASE("slot_plan: a new shard gets its share, and nothing else moves") {
  for (auto count = std::uint32_t{1}; count < 12; ++count) {
    auto shards = std::vector<shard_id>{};
    for (auto i = std::uint32_t{1}; i <= count + 1; ++i)
      shards.emplace_back(i);
    const auto wanted = balanced(initial_slots(count), shards);
    auto sizes = std::map<shard_id, std::size_t>{};
    for (const auto& x : wanted.ranges)
      sizes[x.shard] += x.slots.size();
    for (const auto shard : shards)
      CHECK(sizes[shard] - slot_count / shards.size() <= 1);
    for (const auto& x : transfers(initial_slots(count), wanted))
      CHECK(x.to == shards.back());
    CHECK(balanced(wanted, shards) == wanted);
  }
}

TEST_CASE("slot_plan: the catalog's entry comes back as it was, and is a slot map too") {
  auto plan = slot_plan{initial_slots(2), 7, {}, "trouble"};
  plan.owners.arrivals[shard_id{2}] = {epoch{3}, lsn{40}};
  plan.move
    = slot_move{{{slot{1}, slot{2}}, shard_id{1}, shard_id{2}}, move_stage::committed, 9};
  CHECK(*decode_slot_plan(as_bytes(encode(plan))) == plan);
  CHECK(*decode_slot_map(as_bytes(encode(plan))) == plan.owners);
}

TEST_CASE("slot_request: requests and replies come back as they were, and only whole") {
  const auto cursor = export_cursor{
    lsn{5}, {{slot{6}, space::app}, "key"}, {node_id{uuid{1, 2}}, incarnation{3}, 4}};
  const auto wanted
    = slot_export{export_kind::clients, {slot{5}, slot{9}}, cursor, 1'000};
  const auto census = slot_census{{cursor.row, {slot{slot_count}, {}}, 7}};
  for (const auto& x :
       std::vector<slot_request>{prepare_move{}, wanted, census, some_page()}) {
    const auto bytes = encode(x);
    CHECK(*decode_slot_request(bytes) == x);
    CHECK(!decode_slot_request(bytes + "x"));
    CHECK(!decode_slot_request(bytes.substr(0, bytes.size() - 1)));
  }
  const auto reply = slot_reply{slot_status::overtaken, cursor, true, 8, some_page()};
  CHECK(*decode_slot_reply(encode(reply)) == reply);
  CHECK(!decode_slot_reply(encode(reply) + "x"));
}

} // namespace troupe::storage::test
