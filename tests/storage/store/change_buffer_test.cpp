#include "storage/model/families.hpp"
#include "storage/model/store_rows.hpp"
#include "storage/store/change_buffer.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::storage {
namespace {

std::string shown(const change_buffer& in, const std::string& key, change_number as_of) {
  const auto found = in.find(key, as_of);
  return found.is_known ? std::string{found.bytes.value_or("deleted")} : "unknown";
}

TEST_CASE("change_buffer: a reader sees the changes up to its number") {
  auto buffer = change_buffer{};
  const auto key = row_key(slot{1}, "k");
  buffer.put(key, "a", "1");
  CHECK(shown(buffer, key, buffer.published()) == "unknown");
  buffer.publish();
  const auto first = buffer.published();
  buffer.drop({slot{0}, slot{1}});
  buffer.publish();
  const auto second = buffer.published();
  buffer.put(key, "b", "2");
  CHECK(shown(buffer, key, first) == "a1");
  CHECK(shown(buffer, key, second) == "deleted");
  CHECK(shown(buffer, key, all_changes) == "b2");
  CHECK(shown(buffer, row_key(slot{0}, "other"), second) == "deleted");
  CHECK(shown(buffer, row_key(slot{2}, "other"), second) == "unknown");
}

TEST_CASE("change_buffer: a key that a batch changes many times takes its memory once") {
  auto buffer = change_buffer{};
  CHECK(buffer.bytes() == 0);
  const auto value = std::string(1'000, 'x');
  for (auto i = 0; i < 1'000; ++i)
    buffer.put(row_key(slot{1}, "k"), {}, value);
  CHECK(buffer.bytes() < 4 * value.size());
}

TEST_CASE("change_buffer: a value that grows within a batch is seldom copied") {
  auto buffer = change_buffer{};
  auto value = std::string{};
  for (auto i = 0; i < 1'000; ++i)
    buffer.put(row_key(slot{1}, "k"), {}, value.append("xy"));
  CHECK(buffer.bytes() < 8 * value.size());
}

TEST_CASE("change_buffer: a copy without old versions has all that is present") {
  auto buffer = change_buffer{};
  const auto dropped = row_key(slot{1}, "dropped");
  const auto later = row_key(slot{1}, "later");
  const auto removed = row_key(slot{2}, "removed");
  const auto family
    = row_key({slot{2}, space::fields}, std::string(family_id_bytes, 'f'));
  for (const auto& key : {dropped, later, removed, family + "ended"})
    buffer.put(key, {}, "old");
  buffer.publish();
  buffer.drop({slot{0}, slot{1}});
  buffer.remove(removed);
  buffer.remove(family);
  buffer.put(family + "later", {}, "new");
  buffer.put(later, {}, "new", 7);
  buffer.publish();
  const auto copy = buffer.without_old_versions();
  const auto now = copy->published();
  CHECK(now == buffer.published());
  for (const auto& key : {dropped, removed, family + "ended", row_key(slot{0}, "stored")})
    CHECK(shown(*copy, key, now) == "deleted");
  CHECK(shown(*copy, later, now) == "new");
  CHECK(shown(*copy, family + "later", now) == "new");
  CHECK(copy->in_order()->size() == buffer.in_order()->size());
  CHECK(copy->take_expiry(7).value().what->key() == later);
  copy->put(later, {}, "raw");
  CHECK(shown(*copy, later, now) == "new");
}

TEST_CASE("change_buffer: a value can be made of its own ends") {
  auto buffer = change_buffer{};
  const auto key = row_key(slot{1}, "k");
  buffer.put(key, "a", "front-back");
  buffer.publish();
  for (const std::string middle : {"123456", "", "123", "1234567", "123456789"}) {
    const auto old = *buffer.find(key, all_changes).bytes;
    buffer.put_pieces(key, "b", {old.substr(1, 5), middle, old.substr(old.size() - 4)});
    CHECK(shown(buffer, key, all_changes) == "bfront" + middle + "back");
  }
  CHECK(shown(buffer, key, buffer.published()) == "afront-back");
}

TEST_CASE("change_buffer: keys are sorted again only when there are new ones") {
  auto buffer = change_buffer{};
  for (const auto* key : {"d", "b"})
    buffer.put(std::string{key}, {}, "1");
  buffer.publish();
  const auto first = buffer.in_order();
  buffer.put(std::string{"b"}, {}, "2");
  buffer.publish();
  CHECK(buffer.in_order() == first);
  for (const auto* key : {"e", "c", "a"})
    buffer.put(std::string{key}, {}, "3");
  buffer.publish();
  auto keys = std::string{};
  const auto second = buffer.in_order();
  for (const auto& x : *second)
    keys += x.what->key();
  CHECK(keys == "abcde");
  CHECK(first->size() == 2);
}

} // namespace
} // namespace troupe::storage
