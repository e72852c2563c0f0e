#include "router/front/certificates/upkeep.hpp"

#include <algorithm>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;
using namespace std::string_literals;

sealer sealer_with(const char* authority) {
  auto result = sealer{};
  result.use(secret{authority});
  return result;
}

void apply_put(tls_entries& to, const storage::catalog_put& x) {
  to[x.key] = {x.key, x.value, to[x.key].version + 1};
}

} // namespace

TEST_CASE("sealer: a text opens only with its key, and at its place") {
  const auto seals = sealer_with("one");
  auto sealed = seals.seal("here", secret{"private key"});
  CHECK(sealed.content.find("private") == std::string::npos);
  CHECK(sealer_with("one").open("here", sealed)->matches("private key"));
  CHECK_FALSE(seals.open("there", sealed));
  CHECK_FALSE(sealer_with("two").open("here", sealed));
  CHECK_FALSE(sealer{}.open("here", sealed));
  sealed.content.back() ^= 1;
  CHECK_FALSE(seals.open("here", sealed));
}

TEST_CASE("sealer: the key follows from the authority as the format says") {
  CHECK(sealer{}.key_id() == "a688f9c8");
  CHECK(sealer_with("one").key_id() == "4ca3e138");
}

TEST_CASE("certificate records: the stored bytes keep their meaning") {
  const auto bytes
    = "\x0A\x01h\x12\x01x\x12\x01y\x1A\x06\x0A\x01i\x12\x01k\x20\x04\x28\x05\x30\x06\x38\x07"
      "\x42\x01p\x48\x01"s;
  const auto record
    = certificate_record{"h", {"x", "y"}, {"i", "k"}, 4, 5, 6, 7, "p", true};
  CHECK(encode_record(record) == bytes);
  auto read = certificate_record{};
  CHECK(decode_record(bytes + "\x78\x01", read)); // With a field of a later release.
  CHECK(read == record);
  CHECK_FALSE(decode_record(bytes.substr(0, 12), read));
  CHECK_FALSE(decode_record(
    encode_record(certificate_record{.name = "h", .ends = INT64_MAX}), read));
}

TEST_CASE("certificate records: the longest host fits into a key of the catalog") {
  const auto key = certificate_key(added_prefix, std::string(253, 'a'));
  CHECK(key.size() <= 256);
  CHECK(key != certificate_key(added_prefix, std::string(252, 'a')));
}

TEST_CASE("certificate upkeep: a new authority seals all entries again, once") {
  for (auto seals : {sealer{}, sealer_with("former")}) {
    const auto key = certificate_key(added_prefix, "a.test");
    auto all = tls_entries{};
    apply_put(
      all, {key,
            encode_record(
              certificate_record{.name = "a.test", .key = seals.seal(key, secret{"k"})}),
            {}});
    apply_put(
      all, {acme_entry_key,
            encode_record(acme_record{seals.seal(acme_entry_key, secret{"account"})}),
            {}});
    apply_put(all, *rotate_tickets(all, seals, 100s, 1'000));
    CHECK(reseal_entries(all, seals).empty());
    seals.use(secret{"next"});
    const auto writes = reseal_entries(all, seals);
    CHECK(writes.size() == 3);
    for (const auto& x : writes)
      apply_put(all, std::get<storage::catalog_put>(x));
    CHECK(reseal_entries(all, seals).empty());
    const auto restarted = sealer_with("next");
    CHECK(restarted.open(key, record_at<certificate_record>(all, key).key));
    CHECK(restarted.open(
      acme_entry_key, record_at<acme_record>(all, acme_entry_key).account));
    CHECK(ticket_keys_at(all, restarted, 1'000).size() == 2);
  }
}

TEST_CASE("certificate upkeep: a ticket key is known before its use, and ends later") {
  const auto seals = sealer_with("one");
  auto all = tls_entries{};
  const auto keys_at = [&](std::int64_t now) {
    if (const auto put = rotate_tickets(all, seals, 100s, now))
      apply_put(all, *put);
    CHECK_FALSE(rotate_tickets(all, seals, 100s, now));
    auto result = std::vector<std::string>{};
    for (const auto& x : ticket_keys_at(all, seals, now))
      result.push_back(x.reveal());
    return result;
  };
  const auto first = keys_at(1'000);
  REQUIRE(first.size() == 2);
  CHECK(keys_at(1'099) == first);
  const auto second = keys_at(1'100);
  REQUIRE(second.size() == 3);
  CHECK(second[0] == first[1]);
  CHECK(second[1] == first[0]);
  const auto third = keys_at(1'200);
  CHECK(third.size() == 3);
  CHECK(std::ranges::count(third, first[0]) == 0);
  CHECK(std::ranges::count(keys_at(9'000), third[0]) == 0);
}

TEST_CASE(
  "certificate upkeep: lost ticket keys are replaced, but not during a rotation") {
  auto all = tls_entries{};
  apply_put(all, *rotate_tickets(all, sealer_with("lost"), 100s, 1'000));
  const auto seals = sealer_with("next");
  CHECK_FALSE(rotate_tickets(all, seals, 100s, 1'001, true));
  const auto put = rotate_tickets(all, seals, 100s, 1'001);
  REQUIRE(put);
  apply_put(all, *put);
  CHECK(ticket_keys_at(all, seals, 1'001).size() == 2);
  CHECK_FALSE(rotate_tickets(all, seals, 100s, 1'001));
}

TEST_CASE("certificate upkeep: a pause beyond the longest one is ignored") {
  constexpr auto day = std::int64_t{86'400};
  CHECK_FALSE(is_order_due({.retry_at = 7 * day + 60}, false, 0));
  CHECK(is_order_due({.retry_at = 8 * day}, false, 0));
  auto all = tls_entries{};
  apply_put(
    all, {certificate_key(automatic_prefix, "a.test"),
          encode_record(certificate_record{.name = "a.test", .retry_at = 365 * day}),
          {}});
  CHECK(forget_entries(all, {}, 8 * day).size() == 1);
}

TEST_CASE("certificate upkeep: the entries leave room in the catalog") {
  auto all = tls_entries{};
  apply_put(all, {"a", std::string(tls_entries_bytes_max - 100, 'x'), {}});
  CHECK_FALSE(check_room(all, "b", 98));
  CHECK(check_room(all, "b", 99) == ec::too_large);
  CHECK_FALSE(check_room(all, "a", 5'000));
}

TEST_CASE("certificate upkeep: only what ACME has left for former hosts is forgotten") {
  constexpr auto week = std::int64_t{7} * 86'400;
  auto all = tls_entries{};
  for (const auto prefix : {added_prefix, automatic_prefix})
    for (const auto* host : {"used.test", "former.test"})
      apply_put(
        all, {certificate_key(prefix, host),
              encode_record(certificate_record{.name = host, .ends = 5}),
              {}});
  CHECK(forget_entries(all, {"used.test"}, 5 + week).empty());
  const auto writes = forget_entries(all, {"used.test"}, 6 + week);
  REQUIRE(writes.size() == 1);
  CHECK(std::get<storage::catalog_delete>(writes[0]).key == "front/tls/auto/former.test");
}

TEST_CASE("ACME settings: mistakes are refused, and what is missing is named") {
  CHECK_FALSE(acme_config{}.validate());
  CHECK(acme_config{}.missing().find("acme.directory") != std::string::npos);
  auto config = acme_config{"https://ca.test/dir", "ann@shop.test"};
  CHECK_FALSE(config.validate());
  CHECK(config.missing().find("acme.agree_to_terms") != std::string::npos);
  CHECK(acme_config{"http://ca.test/dir"}.validate());
  CHECK(acme_config{"ca.test"}.validate());
  CHECK(acme_config{.contact = "a@b.test, c@d.test"}.validate());
  CHECK(acme_config{.retry_max = 1s}.validate());
  CHECK(order_back_off(config, 1) == 2min);
  CHECK(order_back_off(config, 3) == 8min);
  CHECK(order_back_off(config, 4'000'000'000) == 6h);
}

} // namespace troupe::router
