#include "storage/model/record_bytes.hpp"
#include "storage/model/record_view.hpp"
#include "tests/storage/model/records.hpp"

#include <set>
#include <thread>

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

std::size_t block_count_of(const std::vector<record_ptr>& records) {
  return std::set<record_ptr, std::owner_less<>>{records.begin(), records.end()}.size();
}

write_record write_with_all_forms() {
  auto result = std::get<write_record>(one_of_each().front()->payload());
  result.effects.push_back({"p", row{1, 9, 8, "new"}, space::app, row_patch{7, 40, 2}});
  return result;
}

} // namespace

TEST_CASE("record_view: a view shows what was written") {
  const auto write = write_with_all_forms();
  auto buffer = record_buffer{};
  const auto x = buffer.add({epoch{2}, lsn{5}}, write);
  CHECK(*x == *make_record(2, 5, write));
  CHECK(write_in(*x).value().copy() == write);
  CHECK(x->payload() == record_payload{write});
  CHECK(x->get_if<shard_config>() == nullptr);
  CHECK(!write_in(*make_record(2, 6, epoch_start_record{})));
}

TEST_CASE("record_view: the changes of writes and of moves are visited in their order") {
  auto keys = std::string{};
  for (const auto& x : {make_write(1, 1, "k"), make_record(1, 2, some_page())})
    for_each_change(*x, [&](slot in, const effect_view& e) {
      keys += to_string(in) + std::string{e.key} + (e.has_value ? "+" : "-");
    });
  CHECK(keys == "7k+5a+5b-");
}

TEST_CASE(
  "record_buffer: a hundred small records share a block, and outlive the buffer") {
  auto made = std::vector<record_ptr>{};
  auto bytes = byte_buffer{};
  {
    auto buffer = record_buffer{};
    for (std::uint64_t i = 1; i <= 1'000; ++i)
      made.push_back(
        buffer.add({epoch{1}, lsn{i}}, *make_write(1, i)->get_if<write_record>()));
  }
  append_records(bytes, made);
  const auto decoded = decode_records(bytes);
  REQUIRE(decoded);
  CHECK(block_count_of(made) <= 10);
  CHECK(block_count_of(*decoded) <= 10);
  for (std::uint64_t i = 1; i <= 1'000; ++i)
    REQUIRE(*decoded->at(i - 1) == *make_write(1, i));
}

TEST_CASE("record_buffer: a small record keeps no large one alive") {
  auto bytes = byte_buffer{};
  append_records(
    bytes, std::vector{
             make_write(1, 1), make_write(1, 2, "k", std::string(5'000, 'v')),
             make_write(1, 3)});
  auto decoded = decode_records(bytes);
  REQUIRE(decoded);
  const auto large = std::weak_ptr{decoded->at(1)};
  decoded->at(1).reset();
  CHECK(large.expired());
  CHECK(block_count_of({decoded->at(0), decoded->at(2)}) == 1);
}

TEST_CASE("record: threads that decode a write at once get the same payload") {
  auto buffer = record_buffer{};
  const auto x = buffer.add({epoch{2}, lsn{5}}, write_with_all_forms());
  const record_payload* theirs = nullptr;
  auto other = std::thread{[&] { theirs = &x->payload(); }};
  const auto* ours = &x->payload();
  other.join();
  CHECK(ours == theirs);
}

} // namespace troupe::storage::test
