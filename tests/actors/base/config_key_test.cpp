#include "actors/base/config_key.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe {

namespace {

using namespace std::chrono_literals;

enum class colour { red, green };

std::string_view to_string(colour x) { return x == colour::red ? "red" : "green"; }

struct lamp_config {
  std::chrono::milliseconds blink{500};
  std::size_t memory = 1'024;
  colour shade = colour::red;
  std::vector<std::string> rooms;

  static const std::vector<config_key>& keys() {
    constexpr auto key = config_section<lamp_config>{"lamp"};
    static const auto result = std::vector{
      key("blink", &lamp_config::blink, {1ms, 1min}, "Interval. Longer is calmer."),
      key.bytes("memory", &lamp_config::memory, {kib(1), kib(8)}, "Size"),
      key.choice("shade", &lamp_config::shade, {colour::red, colour::green}, "Colour"),
      key("rooms", &lamp_config::rooms, "Places")};
    return result;
  }

  [[nodiscard]] error validate() const { return check_ranges(keys(), *this); }
};

const config_key& key(std::size_t i) { return lamp_config::keys()[i]; }

} // namespace

TEST_CASE("config_key: names, kind, range and summary follow from its row") {
  CHECK(key(0).full() == "lamp.blink");
  CHECK(key(0).variable() == "TROUPE_LAMP_BLINK");
  CHECK(key(0).summary() == "Interval.");
  CHECK(key(0).range == "1 ms to 1 min");
  CHECK(key(2).range == "red, green");
  CHECK(key(1).kind == key_kind::bytes);
  CHECK(key(3).kind == key_kind::list);
}

TEST_CASE("config_key: it reads into its struct what it prints") {
  auto all = config_set{};
  for (const auto& [i, text] :
       {std::pair{0U, "2 s"}, {1U, "2 KiB"}, {2U, "green"}, {3U, "a,b"}}) {
    CHECK_FALSE(key(i).read(all, text));
    CHECK(key(i).print(all) == text);
  }
  const auto& lamp = all.of<lamp_config>();
  CHECK(lamp.blink == 2s);
  CHECK(lamp.memory == 2'048);
  CHECK(lamp.shade == colour::green);
  CHECK(lamp.rooms == std::vector<std::string>{"a", "b"});
}

TEST_CASE("config_key: what cannot be read changes nothing, and is quoted") {
  auto all = config_set{};
  CHECK(sentence_of(key(2).read(all, "blue")) == "'blue' is not one of red green");
  CHECK(sentence_of(key(3).read(all, "a,,b")).starts_with("'a,,b' has an empty element"));
  CHECK(all.of<lamp_config>().shade == colour::red);
}

TEST_CASE("config_key: a typed choice may have any letter case, and names keep theirs") {
  auto all = config_set{};
  CHECK_FALSE(read_setting(key(2), all, "Green\r"));
  CHECK(all.of<lamp_config>().shade == colour::green);
  CHECK_FALSE(read_setting(key(3), all, "Hall"));
  CHECK(all.of<lamp_config>().rooms == std::vector<std::string>{"Hall"});
  CHECK(
    sentence_of(read_setting(key(2), all, "Blue")) == "'Blue' is not one of red green");
  CHECK(sentence_of(read_setting(key(1), all, "1 Kb")).starts_with("'1 Kb' counts bits"));
  auto shade = colour::green;
  CHECK_FALSE(read_typed_choice("RED", shade, {colour::red, colour::green}));
  CHECK(shade == colour::red);
  auto is_on = false;
  CHECK_FALSE(read_value("True", is_on));
  CHECK(is_on);
}

TEST_CASE("config_key: a value out of range names its key as the subject") {
  auto lamp = lamp_config{};
  CHECK_FALSE(lamp.validate());
  lamp.memory = 1;
  const auto failure = lamp.validate();
  CHECK(sentence_of(failure) == "lamp.memory is 1 B; allowed is 1 KiB to 8 KiB");
  CHECK(subject_of(failure) == "lamp.memory");
}

TEST_CASE("config_set: structs have their defaults until they are changed") {
  auto all = config_set{};
  const auto& unchanged = all;
  CHECK(unchanged.of<lamp_config>().blink == 500ms);
  all.of<lamp_config>().blink = 1s;
  const auto copy = all;
  all.of<lamp_config>().blink = 2s;
  CHECK(copy.of<lamp_config>().blink == 1s);
}

} // namespace troupe
