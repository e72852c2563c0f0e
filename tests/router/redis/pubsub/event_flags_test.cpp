#include "router/redis/pubsub/event_flags.hpp"

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::redis;

namespace {

std::string shown_after_setting(std::string_view text) {
  return shown_event_flags(*parse_event_flags(text));
}

TEST_CASE("event_flags: are shown as Redis 7.0.15 shows them") {
  CHECK(shown_after_setting("KEA") == "AKE");
  CHECK(shown_after_setting("Egx") == "gxE");
  CHECK(shown_after_setting("AKEmn") == "AKEm");
  CHECK(shown_after_setting("nmdtKE") == "tdnKEm");
  CHECK(shown_after_setting("g$lshzxet") == "g$lshzxet");
  CHECK(shown_after_setting("") == "");
  CHECK_FALSE(parse_event_flags("Kq"));
}

TEST_CASE("event_flags: the stored letters keep every flag") {
  const auto all = *parse_event_flags("AKEmn");
  CHECK(parse_event_flags(event_letters(all)) == all);
}

TEST_CASE("event_flags: classes cause no events without K or E") {
  CHECK(published_events(*parse_event_flags("A")) == 0);
  CHECK(published_events(*parse_event_flags("Kg")) == 1);
}

TEST_CASE("event_flags: finds the key that a notification shows") {
  CHECK(notified_key("__keyspace@3__:a__:b", "set") == "a__:b");
  CHECK(notified_key("__keyevent@3__:set", "a") == "a");
  CHECK_FALSE(notified_key("chat", "a"));
}

} // namespace

} // namespace troupe::router
