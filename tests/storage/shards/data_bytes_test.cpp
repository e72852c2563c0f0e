#include "storage/shards/data_bytes.hpp"
#include "storage/shards/data_wire.hpp"
#include "tests/storage/replica/data_samples.hpp"

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

remote_requests flat_requests() {
  auto write = write_of(5, "put k v");
  write.in = slot{16'383};
  std::get<data_write>(write.what).answered_below = 3;
  std::get<data_write>(write.what).mode = ack_mode::semi;
  auto read = read_of(6, {"a", "b"});
  auto& terms = std::get<data_read>(read.what);
  terms.level = read_level::slave;
  terms.seen = {epoch{2}, lsn{9}};
  terms.lag_max = 7ms;
  return {shard_id{3}, {write, read, write_of(7, "")}, true};
}

remote_answers flat_answers() {
  return {
    shard_id{3},
    {{1, answer_status::ok, "r", {epoch{2}, lsn{3}}, {}, false, {epoch{4}, lsn{5}}, 6},
     {2, answer_status::not_master, {}, {}, node_number(2)},
     {3, answer_status::restoring, {}, {}, {}}},
    true};
}

} // namespace

TEST_CASE("data_bytes: flat requests say the same as those in Protobuf") {
  auto sent = flat_requests();
  const auto bytes = encode(sent);
  CHECK(is_flat(bytes));
  auto back = decode_requests(bytes);
  REQUIRE(back);
  sent.is_flat = back->is_flat = false;
  CHECK(!is_flat(encode(sent)));
  CHECK(encode(*back) == encode(sent));
}

TEST_CASE("data_bytes: both forms keep the order of requests") {
  auto sent = flat_requests();
  const auto order = read_order{{{node_number(7), incarnation{1}, 2}, 6}, 3, 5, 1'000};
  std::get<data_write>(sent.requests[0].what).after = 4;
  std::get<data_read>(sent.requests[1].what).order = order;
  for (const auto flat : {true, false}) {
    sent.is_flat = flat;
    const auto back = decode_requests(encode(sent));
    REQUIRE(back);
    CHECK(std::get<data_write>(back->requests[0].what).after == 4);
    CHECK(std::get<data_read>(back->requests[1].what).order == order);
    CHECK(!std::get<data_write>(back->requests[2].what).after);
  }
}

TEST_CASE("data_bytes: flat answers come back as they were") {
  const auto bytes = encode(flat_answers());
  CHECK(is_flat(bytes));
  const auto back = decode_answers(bytes);
  REQUIRE(back);
  CHECK(back->shard == shard_id{3});
  CHECK(back->answers == flat_answers().answers);
}

TEST_CASE("data_bytes: a message with other requests than commands stays in Protobuf") {
  auto sent = flat_requests();
  sent.requests.push_back({8, slot{0}, data_wait{}, 1s});
  CHECK(!is_flat(encode(sent)));
  CHECK(decode_requests(encode(sent))->requests.size() == 4);
}

TEST_CASE("data_bytes: cut or longer bytes and values out of range are refused") {
  const auto requests = encode(flat_requests());
  const auto answers = encode(flat_answers());
  for (std::size_t i = 1; i < requests.size(); ++i)
    CHECK(!decode_requests(requests.substr(0, i)));
  for (std::size_t i = 1; i < answers.size(); ++i)
    CHECK(!decode_answers(answers.substr(0, i)));
  CHECK(!decode_requests(requests + "x"));
  const auto is_refused = [](const auto& spoil) {
    auto x = flat_requests();
    spoil(x.requests, std::get<data_write>(x.requests[0].what));
    return !decode_requests(encode(x));
  };
  CHECK(is_refused([](auto& all, auto&) { all[0].in = slot{16'384}; }));
  CHECK(is_refused([](auto&, auto& write) { write.request.number = 0; }));
  CHECK(is_refused([](auto&, auto& write) { write.mode = ack_mode{4}; }));
  CHECK(
    is_refused([](auto& all, auto&) { std::get<data_read>(all[1].what).level = {}; }));
  CHECK(is_refused(
    [](auto& all, auto&) { std::get<data_read>(all[1].what).lag_max = -1ms; }));
  auto unknown = flat_answers();
  unknown.answers[0].status = answer_status{99};
  CHECK(!decode_answers(encode(unknown)));
}

} // namespace troupe::storage::test
