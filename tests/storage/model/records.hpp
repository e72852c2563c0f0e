/// Makes records for tests.
#pragma once

#include "storage/model/record.hpp"

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::storage::test {

inline record_ptr
make_record(std::uint64_t at, std::uint64_t seq, record_payload payload) {
  return std::make_shared<const record>(
    position{epoch{at}, lsn{seq}}, std::move(payload));
}

/// Returns a record that writes `key` = `value` in slot 7.
inline record_ptr make_write(
  std::uint64_t at, std::uint64_t seq, std::string key = "k", std::string value = "v") {
  auto write = write_record{};
  write.request = {{node_id{uuid{1, 2}}, incarnation{3}, 4}, seq};
  write.in = slot{7};
  write.effects.push_back({std::move(key), row{1, seq, 0, std::move(value)}});
  write.reply = "+OK\r\n";
  return make_record(at, seq, std::move(write));
}

/// Returns a page of a move with all fields.
inline slot_move_record some_page() {
  const auto client = client_id{node_id{uuid{9, 9}}, incarnation{2}, 3};
  return {
    .move = 4,
    .slots = {slot{5}, slot{9}},
    .page = 2,
    .data = {
      {{slot{5}, {{"a", row{1, 7, 8, "v"}}, {"b", std::nullopt, space::app}}}},
      {{client, 10, {{10, slot{5}, "+OK\r\n"}, {11, slot{6}, std::nullopt}}}},
      {{client.node, client.incarnation, 9, {2, 3}}}}};
}

/// Returns a record of every kind, with all fields and with extreme values: LSN 5 to 10.
inline std::vector<record_ptr> one_of_each() {
  constexpr auto largest = std::numeric_limits<std::uint64_t>::max();
  auto write = write_record{};
  write.request = {{node_id{uuid{9, 9}}, incarnation{largest}, largest}, largest};
  write.answered_below = 2;
  write.in = slot{16383};
  write.effects = {
    {std::string{"a\0b", 3}, std::nullopt},
    {"c", row{255, largest, largest, "\xff"}},
    {"", row{}, space::fields}};
  write.reply = "+OK\r\n";
  auto config = shard_config{};
  config.members = {
    {replica_id{1}, node_id{uuid{0, 1}}, member_role::voter},
    {replica_id{largest}, node_id{uuid{0, 2}}, member_role::learner}};
  config.timing.ack = ack_mode::semi;
  config.timing.lease = duration::zero();
  config.format = 7;
  return {
    make_record(2, 5, write),
    make_record(2, 6, epoch_start_record{{5, largest}}),
    make_record(2, 7, config),
    make_record(
      3, 8, slot_own_record{{{{slot{0}, slot{99}}, 7}, {{slot{16383}, slot{16383}}}}}),
    make_record(3, 9, dedup_trim_record{node_id{uuid{3, 4}}, incarnation{5}, 9, {2, 4}}),
    make_record(3, 10, some_page())};
}

} // namespace troupe::storage::test
