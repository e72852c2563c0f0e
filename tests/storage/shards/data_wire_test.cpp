#include "storage/model/data.pb.h"
#include "storage/shards/data_wire.hpp"
#include "tests/storage/replica/data_samples.hpp"

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

data_request conditional_of(conditional_write what) {
  auto write = data_write{};
  write.request = {{node_number(7), incarnation{2}, 3}, 4};
  write.answered_below = 3;
  write.what = std::move(what);
  write.mode = ack_mode::semi;
  return {9, slot{16'383}, std::move(write), 1s};
}

conditional_write some_conditional() {
  return {
    {{"a", is_absent{}}, {"b", has_version{12}}, {"c", has_bytes{"x"}, space::app}},
    {{"a", row{1, 0, 99, "v"}},
     {std::string{"b\0", 2}, std::nullopt},
     {"a", row{}, space::app}},
    "done",
    "refused",
    "owner"};
}

/// Encodes and decodes a request; none if it is refused.
std::optional<data_request> sent(const data_request& x) {
  auto back = decode_requests(encode(remote_requests{shard_id{3}, {x}}));
  if (!back)
    return std::nullopt;
  CHECK(back->shard == shard_id{3});
  REQUIRE(back->requests.size() == 1);
  return back->requests.front();
}

} // namespace

TEST_CASE("data_wire: a conditional write comes back as it was") {
  auto asked = conditional_of(some_conditional());
  auto back = sent(asked);
  REQUIRE(back);
  CHECK(back->id == 9);
  CHECK(back->in == slot{16'383});
  CHECK(back->time_left == duration{1s});
  const auto& before = std::get<data_write>(asked.what);
  const auto& after = std::get<data_write>(back->what);
  CHECK(after.request == before.request);
  CHECK(after.answered_below == 3);
  CHECK(after.mode == ack_mode::semi);
  CHECK(
    std::get<conditional_write>(after.what) == std::get<conditional_write>(before.what));
}

TEST_CASE("data_wire: commands, reads, waits and closings come back as they were") {
  auto write = sent(write_of(5, "put k v"));
  REQUIRE(write);
  const auto& command_write = std::get<data_write>(write->what);
  CHECK(std::get<command>(command_write.what).bytes == "put k v");
  CHECK(!command_write.mode);

  auto read = sent(read_of(6, {"a", "b"}));
  REQUIRE(read);
  CHECK(std::get<data_read>(read->what).keys == std::vector<std::string>{"a", "b"});
  CHECK(
    std::get<data_read>(read->what).what
    == decltype(data_read::what){command{"get a b"}});
  CHECK(std::get<data_read>(read->what).level == read_level::lease);

  for (const auto level : {read_level::session, read_level::slave, read_level::any}) {
    auto old = read_of(6, {"a"});
    auto& terms = std::get<data_read>(old.what);
    terms.level = level;
    terms.seen = {epoch{2}, lsn{9}};
    terms.lag_max = 5s;
    const auto back = sent(old);
    REQUIRE(back);
    CHECK(std::get<data_read>(back->what).level == level);
    CHECK(std::get<data_read>(back->what).seen == terms.seen);
    CHECK(std::get<data_read>(back->what).lag_max == duration{5s});
  }

  const auto rows = row_fetch{space::app, true};
  auto fetch = sent({7, slot{1}, data_read{read_level::master, {"a"}, rows}, 1s});
  REQUIRE(fetch);
  CHECK(std::get<row_fetch>(std::get<data_read>(fetch->what).what) == rows);

  auto wait = sent({7, slot{1}, data_wait{{epoch{2}, lsn{3}}, 4, 7s}, 1s});
  REQUIRE(wait);
  CHECK(std::get<data_wait>(wait->what).at == position{epoch{2}, lsn{3}});
  CHECK(std::get<data_wait>(wait->what).replica_count == 4);
  CHECK(std::get<data_wait>(wait->what).timeout == duration{7s});

  auto closed = dedup_trim_record{node_number(7), incarnation{1}, 9, {2, 5}};
  auto said = sent({8, slot{0}, closed, 1s});
  REQUIRE(said);
  CHECK(std::get<dedup_trim_record>(said->what) == closed);
}

TEST_CASE("data_wire: answers come back as they were") {
  auto all = remote_answers{
    shard_id{3},
    {{1, answer_status::ok, "v", {epoch{1}, lsn{2}}, std::nullopt},
     {2, answer_status::session_expired, "", {}, node_number(4)},
     {3, answer_status::too_large, "", {}, {}},
     {4, answer_status::disk_full, "", {}, {}}}};
  auto back = decode_answers(encode(all));
  REQUIRE(back);
  CHECK(back->shard == shard_id{3});
  CHECK(back->answers == all.answers);
}

TEST_CASE("data_wire: earlier versions take a full disk for a busy shard") {
  auto message = v1::DataAnswers{};
  REQUIRE(message.ParseFromString(
    encode(remote_answers{shard_id{3}, {{1, answer_status::disk_full, "", {}, {}}}})));
  CHECK(message.answers(0).status() == v1::DataAnswer::BUSY);
}

TEST_CASE("data_wire: what nobody asks is malformed") {
  auto twice = some_conditional();
  twice.effects.push_back(twice.effects.front());
  CHECK(!sent(conditional_of(twice)));
  auto unnumbered = write_of(0, "put k v");
  CHECK(!sent(unnumbered));
  auto nowhere = write_of(1, "put k v");
  nowhere.in = slot{16'384};
  CHECK(!sent(nowhere));
  auto leveled = read_of(1, {"k"});
  std::get<data_read>(leveled.what).level = read_level{0};
  CHECK(!sent(leveled));
  std::get<data_read>(leveled.what).level = read_level::slave;
  std::get<data_read>(leveled.what).lag_max = -1ms;
  CHECK(!sent(leveled));
  auto spaced = some_conditional();
  spaced.when.front().space = space{5};
  CHECK(!sent(conditional_of(spaced)));
  auto unsorted = dedup_trim_record{node_number(7), incarnation{1}, 9, {5, 2}};
  CHECK(!sent({8, slot{0}, unsorted, 1s}));
}

TEST_CASE("data_wire: answers of no known status are malformed") {
  CHECK(!decode_answers(
    encode(remote_answers{shard_id{1}, {{1, answer_status{99}, {}, {}, {}}}})));
  CHECK(!decode_answers(
    encode(remote_answers{shard_id{1}, {{1, answer_status{0}, {}, {}, {}}}})));
}

TEST_CASE("data_wire: every truncation is refused, or is a shorter list") {
  auto bytes = encode(
    remote_requests{shard_id{1}, {write_of(1, "put k v"), read_of(2, {"a", "b"})}});
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    auto back = decode_requests(std::string_view{bytes}.substr(0, i));
    if (back)
      CHECK(back->requests.size() < 2);
    else
      CHECK(back.error() == ec::malformed);
  }
}

} // namespace troupe::storage::test
