#include "monitor/health/tls_expiry.hpp"
#include "router/front/certificates/store_io.hpp"
#include "router/front/certificates/upkeep.hpp"
#include "tests/router/front/certificates/made_certificate.hpp"
#include "tests/support/temporary_directory.hpp"

#include <fstream>
#include <regex>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::front;

namespace {

using test::day;
using test::made_certificate;
using test::today;

std::string pem_mistake_in(const std::vector<actors::pem_text>& texts) {
  const auto result = actors::identities_in(texts);
  return result ? "none" : sentence_of(result.error());
}

known_certificate
known_for(const char* host, certificate_source source, std::int64_t ends = today + day) {
  return {source, host, actors::certificate_summary{{host}, today - 89 * day, ends}};
}

struct store_fixture {
  std::string write(const std::string& name, const std::string& text) {
    auto path = folder.path() + "/" + name;
    std::ofstream{path, std::ios::binary} << text;
    return path;
  }

  [[nodiscard]] std::vector<parts::alert> alerts() const {
    return certificate_alerts(store.all(), {"n1", {}, std::chrono::days{14}, today});
  }

  [[nodiscard]] actors::tls_offer offer() const {
    return store.offer(choose_certificates(store.all(), sites, today));
  }

  test::temporary_directory folder;
  certificate_store store;
  std::vector<front::site> sites;
};

} // namespace

TEST_CASE("PEM: a certificate and its key are one file or two, in either order") {
  const auto a = made_certificate{"A.test"};
  const auto b = made_certificate{"b.test"};
  for (const auto& texts : std::vector<std::vector<actors::pem_text>>{
         {{"a", a.chain + a.key}, {"b", b.key + b.chain}},
         {{"a", a.chain}, {"ak", a.key}, {"bk", b.key}, {"b", b.chain}},
         {{"bk", b.key}, {"a", a.chain}, {"b", b.chain}, {"ak", a.key}}}) {
    const auto found = actors::identities_in(texts);
    REQUIRE(found);
    REQUIRE(found->size() == 2);
    CHECK(found->front().summary.hosts == std::vector<std::string>{"a.test"});
    CHECK(found->front().summary.ends == today + 90 * day);
    CHECK(found->back().origin == "b");
    CHECK(actors::make_tls_context(found->front()));
    CHECK(actors::make_tls_context(found->back()));
  }
}

TEST_CASE("PEM: marks, line ends and indentation of editors change nothing") {
  const auto a = made_certificate{"a.test"};
  const auto chain = a.chain + made_certificate{"issuer.test"}.chain;
  const auto clean = actors::identities_in({{"a", chain + a.key}});
  REQUIRE(clean);
  CHECK(clean->front().chain.size() == 2);
  const auto mark = std::string{"\xEF\xBB\xBF"};
  const auto with = [&](const char* line_end) {
    return std::regex_replace(chain + a.key, std::regex{"\n"}, line_end);
  };
  const auto texts = std::vector<std::string>{
    mark + chain + mark + a.key,
    mark + with("\r\n"),
    with("\r"),
    with("\n    "),
    chain.substr(0, chain.size() - 1) + mark + a.key,
    "Bag Attributes\n  name: a\n" + chain + "a remark\n" + a.key};
  for (const auto& text : texts) {
    const auto found = actors::identities_in({{"a", text}});
    REQUIRE(found);
    CHECK(found->front().chain == clean->front().chain);
    CHECK(found->front().key.matches(clean->front().key.reveal()));
  }
}

TEST_CASE("PEM: each mistake names its file and its cause") {
  const auto a = made_certificate{"a.test"};
  const auto b = made_certificate{"b.test"};
  const auto key = test::key_in(a.key);
  auto password = std::string{"password"};
  const auto encrypted = test::written_by([&](BIO* out) {
    PEM_write_bio_PrivateKey(
      out, key.get(), EVP_aes_128_cbc(), nullptr, 0, nullptr, password.data());
  });
  const auto formerly_encrypted = test::written_by([&](BIO* out) {
    PEM_write_bio_PrivateKey_traditional(
      out, key.get(), EVP_aes_128_cbc(), nullptr, 0, nullptr, password.data());
  });
  const auto der = actors::identities_in({{"a", a.chain + a.key}})->front();
  const auto cases = std::vector<std::pair<std::vector<actors::pem_text>, std::string>>{
    {{{"c", a.chain}}, "the key of the certificate in c is missing"},
    {{{"c", a.chain}, {"b", b.chain + b.key}},
     "the key of the certificate in c is missing"},
    {{{"k", a.key}}, "k has a key, but its certificate is missing"},
    {{{"c", a.chain}, {"k", b.key}}, "the key in k does not fit the certificate in c"},
    {{{"c", a.chain + b.key}}, "the key in c does not fit the certificate in c"},
    {{{"c", b.chain + a.chain}, {"k", a.key}},
     "the certificates in c are in the wrong order"},
    {{{"c", a.chain}, {"k", encrypted}}, "the key in k is encrypted"},
    {{{"c", a.chain + formerly_encrypted}}, "the key in c is encrypted"},
    {{{"c", der.chain[0]}, {"k", a.key}}, "c is in DER"},
    {{{"c", a.chain}, {"k", der.key.reveal()}}, "k is in DER"},
    {{{"c", a.key + a.chain + b.chain.substr(0, 200)}},
     "c has a certificate or key that is damaged"},
    {{{"c", "\xFF\xFE-"}}, "c is in UTF-16"},
    {{{"c", "\n"}}, "c is empty"},
    {{{"c", "junk"}}, "c has neither a certificate nor a private key"},
    {{{"c", std::string(2 << 20, 'x')}}, "c has more than 1 MiB"}};
  for (const auto& each : cases)
    CHECK(pem_mistake_in(each.first).substr(0, each.second.size()) == each.second);
}

TEST_CASE(
  "certificate choice: the site's wish, then the source, then the version decides") {
  using source = certificate_source;
  auto all = std::vector{
    known_for("a.test", source::automatic), known_for("a.test", source::setting),
    known_for("a.test", source::added), known_for("a.test", source::added),
    known_for("other.test", source::site)};
  all[3].version = 7;
  all[4].named_by.certificate = "file";
  const auto chosen = [&](const site_tls& tls) {
    return choose_certificates(all, {{.hosts = {"a.test"}, .tls = tls}}, today)
      .by_host.at("a.test");
  };
  CHECK(chosen({}) == 3);
  CHECK(chosen({.is_automatic = true}) == 0);
  CHECK(chosen({.certificate = "file"}) == 4);
  all[2].summary->ends = all[3].summary->ends = all[0].summary->ends = today - 1;
  CHECK(chosen({.is_automatic = true}) == 1);
}

TEST_CASE_FIXTURE(
  store_fixture, "PEM: the monitor knows the end of each form that is served") {
  const auto a = made_certificate{"a.test"};
  const auto whole = a.chain + a.key;
  for (const auto& text :
       {whole, "  " + std::regex_replace(whole, std::regex{"\n"}, "\n  "),
        std::regex_replace(whole, std::regex{"\n"}, "\r"),
        std::regex_replace(whole, std::regex{" CERTIFICATE-"}, " TRUSTED CERTIFICATE-"),
        a.chain.substr(0, a.chain.size() - 1) + a.key,
        a.key.substr(0, a.key.size() - 1) + a.chain}) {
    CHECK(actors::identities_in({{"a", text}}));
    const auto left = monitor::certificate_left(write("fullchain.pem", text), today);
    CHECK(left.value_or(std::chrono::seconds{}).count() == 90 * day);
    CHECK((monitor::certificate_left(folder.path(), today) == left));
  }
  CHECK_FALSE(monitor::certificate_left(write("a.key", a.key), today).has_value());
}

TEST_CASE("certificate choice: an expired certificate yields to a valid wildcard") {
  const auto all = std::vector{
    known_for("old.a.test", certificate_source::added, today - 1),
    known_for("new.a.test", certificate_source::added),
    known_for("*.a.test", certificate_source::added)};
  const auto choice = choose_certificates(all, {}, today);
  CHECK(choice.by_host.at("old.a.test") == 2);
  CHECK(choice.by_host.at("new.a.test") == 1);
}

TEST_CASE("certificate choice: the fallback is the first file, or the default site's") {
  auto all = std::vector{known_for("*.a.test", certificate_source::added)};
  auto sites = std::vector<front::site>{{.hosts = {"www.a.test"}}};
  CHECK_FALSE(choose_certificates(all, sites, today).fallback);
  sites[0].is_default = true;
  CHECK(choose_certificates(all, sites, today).fallback == 0U);
  all.push_back(known_for("b.test", certificate_source::site));
  all[1].named_by.certificate = sites[0].tls.certificate = "file";
  CHECK(choose_certificates(all, sites, today).fallback == 1U);
  all.push_back(known_for("c.test", certificate_source::setting));
  CHECK(choose_certificates(all, sites, today).fallback == 2U);
}

TEST_CASE_FIXTURE(store_fixture, "certificate store: a wrong file harms no other site") {
  const auto a = made_certificate{"a.test"};
  const auto b = made_certificate{"b.test"};
  sites = {
    {.hosts = {"a.test"}, .tls = {false, write("a.crt", a.chain), write("a.key", a.key)}},
    {.hosts = {"b.test"}, .tls = {false, folder.path() + "/b.pem"}}};
  CHECK(store.read_files({}, sites));
  CHECK_FALSE(store.read_files({}, sites));
  CHECK(offer().by_host.size() == 1);
  REQUIRE(alerts().size() == 1);
  CHECK(alerts()[0].is_critical);
  CHECK(alerts()[0].text.find("b.pem: No such file") != std::string::npos);
  write("b.pem", b.chain + b.key);
  CHECK(store.read_files({}, sites));
  CHECK(offer().by_host.size() == 2);
  CHECK(alerts().empty());
  sites.pop_back();
  CHECK(store.read_files({}, sites));
  CHECK(offer().by_host.size() == 1);
}

TEST_CASE_FIXTURE(
  store_fixture, "certificate store: half of a renewal keeps the former one") {
  const auto former = made_certificate{"a.test"};
  const auto next = made_certificate{"a.test"};
  write("fullchain.pem", former.chain);
  write("privkey.pem", former.key);
  store.read_files({folder.path()}, {});
  const auto before = offer().fallback;
  REQUIRE(before);
  write("fullchain.pem", next.chain);
  store.read_files({folder.path()}, {});
  CHECK(offer().fallback == before);
  REQUIRE(alerts().size() == 1);
  CHECK_FALSE(alerts()[0].is_critical);
  write("privkey.pem", next.key);
  store.read_files({folder.path()}, {});
  CHECK(offer().fallback != before);
  CHECK(alerts().empty());
}

TEST_CASE_FIXTURE(
  store_fixture, "certificate store: an entry needs the key that has sealed it") {
  const auto made = made_certificate{"a.test"};
  const auto identity = actors::identities_in({{"a", made.chain + made.key}})->front();
  const auto key = certificate_key(added_prefix, "a.test");
  auto ours = sealer{};
  ours.use(secret{"ours"});
  auto next = sealer{};
  next.use(secret{"next"});
  const auto sealed_by = [&](const sealer& seals, std::uint64_t version) {
    const auto record
      = certificate_record{"a.test", identity.chain, seals.seal(key, identity.key)};
    return tls_entries{{key, {key, encode_record(record), version}}};
  };
  CHECK(store.read_entries(sealed_by(next, 1), ours));
  CHECK(offer().by_host.empty());
  REQUIRE(alerts().size() == 1);
  CHECK(alerts()[0].condition == "site_certificate_unusable");
  CHECK(store.read_entries(sealed_by(ours, 2), ours));
  CHECK_FALSE(store.read_entries(sealed_by(ours, 2), ours));
  CHECK(alerts().empty());
  store.read_entries(sealed_by(next, 3), ours);
  CHECK(offer().by_host.contains("a.test"));
  store.read_entries({{key, {key, "\xFF", 4}}}, ours);
  CHECK(offer().by_host.empty());
  CHECK(alerts().size() == 1);
  CHECK(store.read_entries({}, ours));
  CHECK(store.all().empty());
}

TEST_CASE(
  "certificate alerts: they come before the end, and for ACME after the renewal was due") {
  const auto alerts_for
    = [](certificate_source source, std::int64_t life, std::int64_t left) {
        auto x = known_for("a.test", source, today + left);
        x.summary->begins = today + left - life;
        return certificate_alerts({x}, {"n1", {"a.test"}, std::chrono::days{14}, today});
      };
  CHECK(alerts_for(certificate_source::added, 90 * day, 15 * day).empty());
  const auto soon = alerts_for(certificate_source::added, 90 * day, 13 * day);
  REQUIRE(soon.size() == 1);
  CHECK(
    soon[0].text.starts_with("the certificate a.test expires at 2024-10-17 00:00 UTC"));
  CHECK_FALSE(soon[0].is_critical);
  CHECK(alerts_for(certificate_source::site, 90 * day, -1).at(0).is_critical);
  CHECK(alerts_for(certificate_source::automatic, 6 * day, 2 * day).empty());
  CHECK(alerts_for(certificate_source::automatic, 6 * day, day - 1).size() == 1);
}

} // namespace troupe::router
