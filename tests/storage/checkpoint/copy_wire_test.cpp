#include "storage/checkpoint/copy_wire.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage {
namespace {

template <class Wire, class T>
bool returns(const T& x) {
  auto wire = Wire{};
  to_wire(x, wire);
  auto bytes = Wire{};
  auto result = T{};
  return bytes.ParseFromString(wire.SerializeAsString()) && from_wire(bytes, result)
         && result == x;
}

copy_list some_list() {
  return {
    std::string{"\0id", 3},
    {epoch{2}, lsn{9}},
    epoch{2},
    {{"000012.sst", 7}, {"M-1", 0}}};
}

bool is_refused(const copy_list& x) {
  return !returns<v1::CopyAnswer>(copy_answer{shard_id{1}, 2, x});
}

} // namespace

TEST_CASE("copy_wire: every message comes back as it was") {
  constexpr auto copy = ~std::uint64_t{0};
  CHECK(returns<v1::CopyQuestion>(copy_query{shard_id{0}, copy, copy_wanted{}}));
  CHECK(returns<v1::CopyQuestion>(copy_query{shard_id{7}, copy, copy_done{}}));
  CHECK(returns<v1::CopyQuestion>(
    copy_query{shard_id{7}, 1, piece_wanted{5, std::uint64_t{1} << 40}}));
  CHECK(returns<v1::CopyAnswer>(copy_answer{shard_id{7}, copy, some_list()}));
  CHECK(returns<v1::CopyAnswer>(
    copy_answer{shard_id{7}, copy, copy_piece{5, 6, std::string{"\0\xff", 2}}}));
  CHECK(returns<v1::CopyAnswer>(copy_answer{shard_id{7}, copy, copy_gone{}}));
  CHECK(returns<v1::CopyAnswer>(copy_answer{shard_id{7}, copy, copy_refused{"no"}}));
}

TEST_CASE("copy_wire: a list cannot name files elsewhere") {
  for (const auto* name :
       {"", ".", "..", "a/b", "/etc/passwd", ".hidden", "a b", "SOURCE", "1.sst.part"}) {
    CAPTURE(name);
    auto list = some_list();
    list.files[0].name = name;
    CHECK(is_refused(list));
  }
  auto twice = some_list();
  twice.files[1].name = twice.files[0].name;
  CHECK(is_refused(twice));
}

TEST_CASE("copy_wire: a list has files of a database, and its source knows their epoch") {
  auto list = some_list();
  list.database.clear();
  CHECK(is_refused(list));
  list = some_list();
  list.files.clear();
  CHECK(is_refused(list));
  list = some_list();
  list.of_source = epoch{1};
  CHECK(is_refused(list));
}

TEST_CASE("copy_wire: a message without content is malformed") {
  auto question = v1::CopyQuestion{};
  auto answer = v1::CopyAnswer{};
  auto one = copy_query{};
  auto other = copy_answer{};
  CHECK(!from_wire(question, one));
  CHECK(!from_wire(answer, other));
}

} // namespace troupe::storage
