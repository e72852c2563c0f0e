#include "storage/model/storage.pb.h"
#include "storage/store/store_wire.hpp"

#include <limits>
#include <string>

#include <doctest/doctest.h>

namespace troupe::storage {
namespace {

constexpr auto stored_max = std::numeric_limits<std::uint64_t>::max();

shard_config stored_config() {
  auto result = shard_config{};
  result.members = {
    {replica_id{1}, node_id{uuid{0, 1}}, member_role::voter},
    {replica_id{2}, node_id{uuid{0, 2}}, member_role::learner}};
  result.timing.ack = ack_mode::async;
  return result;
}

template <class T>
bool is_corrupt(const expected<T>& x) {
  return !x && code_of(x.error()) == ec::corrupt;
}

/// "\xff" begins a tag that does not end.
constexpr auto garbage = "\xff";

} // namespace

TEST_CASE("store_wire: every own row comes back as it was") {
  const auto applied = applied_row{{epoch{3}, lsn{stored_max}}, 5};
  CHECK(*decode_applied(encode_applied(applied)) == applied);
  const auto epochs
    = std::vector<epoch_start>{{epoch{1}, lsn{1}}, {epoch{stored_max}, lsn{stored_max}}};
  CHECK(*decode_epochs(encode_epochs(epochs)) == epochs);
  CHECK(decode_epochs("")->empty());
  CHECK(*decode_config(encode_config(stored_config())) == stored_config());
  const auto slots = slot_ownership{
    {{{slot{0}, slot{5}}, stored_max}, {{slot{16'383}, slot{16'383}}}},
    {stored_max, move_step::receive, {slot{6}, slot{9}}, 3}};
  CHECK(*decode_slots(encode_slots(slots)) == slots);
  CHECK(*decode_slots(encode_slots({})) == slot_ownership{});
  auto replies = client_row{
    7,
    {{7, {}},
     {8, {"long", lsn{9}, false, slot{16'383}}},
     {9, {"", {}, true}},
     {stored_max, {"+OK\r\n"}}}};
  for (const auto& x : {client_row{}, replies})
    CHECK(*decode_client(encode_client(x)) == x);
  CHECK(*decode_limits(encode_limits({5, stored_max})) == reply_limits{5, stored_max});
  for (const auto& x :
       {node_row{}, node_row{incarnation{stored_max}, 9, {1, stored_max}}})
    CHECK(*decode_node(encode_node(x)) == x);
}

TEST_CASE("store_wire: garbage is damage") {
  CHECK(is_corrupt(decode_applied(garbage)));
  CHECK(is_corrupt(decode_config(garbage)));
  CHECK(is_corrupt(decode_slots(garbage)));
  CHECK(is_corrupt(decode_client(garbage)));
  CHECK(is_corrupt(decode_node(garbage)));
  CHECK(is_corrupt(decode_limits(garbage)));
  CHECK(is_corrupt(decode_epochs(garbage)));
}

TEST_CASE("store_wire: rows that nothing writes are damage") {
  CHECK(is_corrupt(decode_applied("")));
  CHECK(is_corrupt(decode_config(encode_config({}))));
  CHECK(is_corrupt(
    decode_slots(encode_slots(slot_ownership{{owned_range{{slot{5}, slot{4}}}}}))));
  CHECK(
    is_corrupt(decode_epochs(encode_epochs({{epoch{2}, lsn{5}}, {epoch{2}, lsn{9}}}))));
  CHECK(is_corrupt(decode_client(encode_client({7, {{6, {}}}}))));
  CHECK(
    is_corrupt(decode_client(encode_client({7, {{7, {"", {}, false, slot{16'384}}}}}))));
  auto twice = v1::DedupRow{};
  twice.add_replies()->set_request(1);
  twice.add_replies()->set_request(1);
  CHECK(is_corrupt(decode_client(twice.SerializeAsString())));
}

TEST_CASE("store_wire: a store of another format is refused by name") {
  for (const auto format : {4, 6}) {
    auto other = v1::Applied{};
    other.set_format(static_cast<std::uint32_t>(format));
    auto found = decode_applied(other.SerializeAsString());
    REQUIRE(!found);
    CHECK(code_of(found.error()) == ec::version_mismatch);
    const auto named = "format " + std::to_string(format);
    CHECK(sentence_of(found.error()).find(named) != std::string::npos);
  }
}

} // namespace troupe::storage
