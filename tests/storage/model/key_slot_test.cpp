#include "storage/model/key_slot.hpp"

#include <string_view>

#include <doctest/doctest.h>

using namespace troupe;

TEST_CASE("key_slot: the checksum is the one of the specification") {
  CHECK(storage::crc16("123456789") == 0x31c3);
  CHECK(storage::crc16("") == 0);
}

TEST_CASE("key_slot: keys fall where Redis puts them") {
  CHECK(storage::key_slot("") == slot{0});
  CHECK(storage::key_slot("foo") == slot{12'182});
  CHECK(storage::key_slot("bar") == slot{5'061});
  CHECK(storage::key_slot("somekey") == slot{11'058});
  CHECK(storage::key_slot(std::string_view{"\xff\x80\0z", 4}) == slot{12'068});
}

TEST_CASE("key_slot: the first tag that is not empty counts, and nothing else") {
  CHECK(storage::key_slot("{user1000}.following") == storage::key_slot("user1000"));
  CHECK(
    storage::key_slot("{user1000}.following")
    == storage::key_slot("{user1000}.followers"));
  CHECK(storage::key_slot("foo{bar}{zap}") == storage::key_slot("bar"));
  CHECK(storage::key_slot("foo{{bar}}zap") == storage::key_slot("{bar"));
  CHECK(storage::key_slot("foo{}{bar}") == slot{8'363});
  CHECK(storage::key_slot("foo{bar") != storage::key_slot("bar"));
  CHECK(storage::key_slot("}foo{bar}") == storage::key_slot("bar"));
}
