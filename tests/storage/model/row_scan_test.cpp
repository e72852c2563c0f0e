#include "storage/model/row_scan.hpp"

#include <map>
#include <string>

#include <doctest/doctest.h>

namespace troupe::storage::scan_test {
namespace {

using namespace std::string_literals;

class counted_rows final : public row_view {
public:
  [[nodiscard]] std::optional<row> get(slot_space, std::string_view) const override {
    return std::nullopt;
  }
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override {
    ++search_count;
    auto i = all.lower_bound({in, std::string{from}});
    while (i != all.end() && i->first.in == in && visit(i->first.key, i->second))
      ++i;
  }

  void put(const std::string& key, row value = {}) {
    all[{{slot{0}, space::app}, key}] = std::move(value);
  }

  std::map<row_place, row> all;
  mutable int search_count = 0;
};

scan_job in_first_slot(row_scan what) {
  what.last = slot{0};
  return {std::move(what), slot{0}, 1'000, {slot{1}}};
}

std::string keys_in(const row_page& x) {
  auto result = std::string{};
  for (const auto& each : x.rows)
    result += each.at.key + " ";
  return result;
}

TEST_CASE("row scan: the cost does not depend on other rows, nor on those of a head") {
  auto rows = counted_rows{};
  for (const auto& head : {"e\0\0\0\1a"s, "e\0\0\0\1\xff"s, "e\0\0\0\2ab"s}) {
    rows.put(head);
    for (auto i = 0; i < 1'000; ++i)
      for (const auto& before : {head, "d"s, "f"s})
        rows.put(before + std::to_string(i));
  }
  const auto page = read_page(in_first_slot({.prefix = "e", .heads_only = true}), rows);
  CHECK(keys_in(page) == "e\0\0\0\1a e\0\0\0\1\xff e\0\0\0\2ab "s);
  CHECK_FALSE(page.next);
  CHECK(rows.search_count == 4);
}

TEST_CASE("row scan: expired rows and those of other types are left out") {
  auto rows = counted_rows{};
  rows.put("expired", {0, 1, 1'000, {}});
  rows.put("later", {0, 1, 1'001, {}});
  rows.put("other", {1, 1, 0, {}});
  CHECK(keys_in(read_page(in_first_slot({}), rows)) == "later other ");
  CHECK(keys_in(read_page(in_first_slot({.type = 0}), rows)) == "later ");
  CHECK(
    keys_in(read_page(in_first_slot({.with_expired = true}), rows))
    == "expired later other ");
}

TEST_CASE("row scan: a page ends at its limit of bytes, but has at least one row") {
  auto rows = counted_rows{};
  rows.put("a", {0, 1, 0, std::string(9, 'x')});
  rows.put("b", {0, 1, 0, std::string(9, 'x')});
  CHECK(keys_in(read_page(in_first_slot({.bytes_max = 20}), rows)) == "a b ");
  const auto page = read_page(in_first_slot({.bytes_max = 1}), rows);
  CHECK(keys_in(page) == "a ");
  CHECK(page.full);
  CHECK(page.next == scan_place{slot{0}, "a\0"s});
}

TEST_CASE("row scan: one request looks at a limited number of rows") {
  auto rows = counted_rows{};
  for (std::size_t i = 0; i < scan_steps_max; ++i)
    rows.put("a" + std::to_string(i), {1, 1, 0, {}});
  rows.put("b");
  const auto page = read_page(in_first_slot({.type = 0}), rows);
  CHECK(page == row_page{{}, scan_place{slot{0}, "b"}});
}

TEST_CASE("row scan: requests and pages survive their encoding, and damage is noticed") {
  const auto scan
    = row_scan{space::keys, slot{9}, "p", "p\0"s, true, true, true, 3, 7, 8};
  auto sent = to_command(scan);
  CHECK(is_scan(sent));
  CHECK(decode_scan(sent) == scan);
  sent.bytes.pop_back();
  CHECK_FALSE(decode_scan(sent));
  CHECK_FALSE(decode_scan(to_command({.space = space::fields})));
  CHECK_FALSE(decode_scan(to_command({.count_max = 0})));
  CHECK(decode_scan(to_command({.count_max = 9'999})) == row_scan{});

  const auto page
    = row_page{{{{slot{3}, "k"}, {1, 2, 3, "v"}}}, scan_place{slot{3}, "l"}, true};
  const auto bytes = encode(page);
  CHECK(*decode_page(bytes) == page);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK(code_of(decode_page(bytes.substr(0, size)).error()) == ec::malformed);
}

TEST_CASE("row scan: the key behind a prefix") {
  CHECK(key_behind("ab") == "ac");
  CHECK(key_behind("a\x7f") == "a\x80");
  CHECK(key_behind("a\xff\xff") == "b");
  CHECK(key_behind("\xff").empty());
  CHECK(key_behind("").empty());
}

} // namespace
} // namespace troupe::storage::scan_test
