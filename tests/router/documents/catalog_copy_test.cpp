#include "actors/os/read_text.hpp"
#include "router/documents/catalog_copy.hpp"
#include "router/documents/pieces.hpp"
#include "tests/support/source_path.hpp"

#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps {

namespace {

const auto open_site = storage::catalog_entry{"front", "open", 5};
const auto closed_site = storage::catalog_entry{"front", "deny\nall", 9};
const auto certificate = storage::catalog_entry{"front/tls/added/a", "x", 12};

registry::push
push_of(const std::vector<storage::catalog_entry>& all, bool removed = false) {
  auto changes = std::make_shared<std::vector<registry::view_change>>();
  for (const auto& x : all) {
    const auto bytes = as_bytes(x.value);
    changes->push_back(
      {{{registry::entry_kind::config, x.key, {}},
        registry::owner_id::catalog(),
        {1, x.version},
        {bytes.begin(), bytes.end()},
        false},
       removed});
  }
  return {{}, {}, 1, false, changes};
}

router::catalog_copy restarted_with(const std::vector<storage::catalog_entry>& all) {
  auto before = router::catalog_copy{};
  before.catalog_read(all, 20);
  return router::catalog_copy::decode(before.encode()).value();
}

std::string routes_in(const router::catalog_copy& x) {
  const auto& head = x.entries().at("front").value;
  const auto text = router::whole_document(head, router::pieces_in(x.entries(), head));
  return text ? *text : "incomplete";
}

} // namespace

TEST_CASE(
  "catalog_copy: routes in pieces stay whole through a restart during a restore") {
  const auto entries_of = [](const char* text, std::uint64_t version) {
    const auto cut
      = router::cut_into_pieces("front", *router::packed_document(text), 1, {});
    return std::vector<storage::catalog_entry>{
      {"front", cut.head, version}, {cut.pieces[0].key, cut.pieces[0].value, version}};
  };
  for (const auto first : {0U, 1U}) {
    auto catalog = entries_of("present", 5);
    auto x = restarted_with(catalog);
    catalog[first] = entries_of("restored", 30)[first];
    x.pushed(push_of(catalog));
    x = router::catalog_copy::decode(x.encode()).value();
    CHECK(routes_in(x) == "present");
    x.catalog_read(catalog, 30);
    CHECK(routes_in(x) == "present");
    CHECK(x.lacks_piece());
    catalog[1 - first] = entries_of("restored", 31)[1 - first];
    x.pushed(push_of(catalog));
    CHECK(routes_in(x) == "restored");
    CHECK_FALSE(x.lacks_piece());
  }
}

TEST_CASE("catalog_copy: the stored sample has routes in pieces") {
  const auto stored = actors::read_text(
    "the sample", troupe::test::source_path("tests/data/catalog-copy"));
  const auto x = router::catalog_copy::decode(stored.value()).value();
  CHECK(router::keys_of_pieces(x.entries().at("front").value).size() == 2);
  CHECK(routes_in(x).ends_with("text = \"the last route\"}]\n"));
}

TEST_CASE("catalog_copy: the registry alone does not make it known") {
  auto x = router::catalog_copy{};
  x.pushed(push_of({open_site}));
  CHECK_FALSE(x.is_known());
  CHECK(x.entries().empty());
}

TEST_CASE("catalog_copy: a replica that is behind changes nothing") {
  auto x = restarted_with({closed_site, certificate, {"slots", "", 2}});
  x.pushed(push_of({open_site}));
  CHECK(
    x.entries()
    == router::copied_entries{{"front", closed_site}, {certificate.key, certificate}});
  CHECK_FALSE(x.take_change());
  x.pushed(push_of({{"front", "restored", 30}}));
  CHECK(x.entries() == router::copied_entries{{"front", {"front", "restored", 30}}});
  CHECK(x.take_change());
}

TEST_CASE("catalog_copy: a deleted entry does not return after a restart") {
  auto x = restarted_with({certificate});
  x.pushed(push_of({certificate}));
  x.pushed(push_of({certificate}, true));
  x = router::catalog_copy::decode(x.encode()).value();
  x.pushed(push_of({certificate}));
  x.pushed(push_of({certificate}));
  x.catalog_read({}, 13);
  CHECK(x.entries().empty());
}

TEST_CASE("catalog_copy: only a read shows that rules do not exist") {
  auto x = restarted_with({closed_site});
  x.pushed(push_of({{"slots", "", 15}}));
  CHECK(x.entries() == router::copied_entries{{"front", closed_site}});
  x.catalog_read({}, 15);
  CHECK(x.entries().empty());
}

TEST_CASE("catalog_copy: a late reply does not undo a push") {
  auto x = restarted_with({open_site});
  x.pushed(push_of({closed_site}));
  x.catalog_read({open_site}, 6);
  CHECK(x.entries().at("front") == closed_site);
}

TEST_CASE("catalog_copy: it follows a catalog that has lost records") {
  auto x = restarted_with({closed_site});
  SUBCASE("while the node was down") { x.catalog_read({}, 3); }
  SUBCASE("while the node runs") { x.pushed(push_of({closed_site})); }
  x.pushed(push_of({open_site}));
  CHECK(x.entries().at("front") == open_site);
}

TEST_CASE("catalog_copy: a file that is cut or changed is refused") {
  const auto file = restarted_with({closed_site}).encode();
  for (std::size_t i = 0; i < file.size(); ++i) {
    auto changed = file;
    changed[i] ^= 1;
    CHECK_FALSE(router::catalog_copy::decode(changed));
    CHECK_FALSE(router::catalog_copy::decode(file.substr(0, i)));
  }
}

} // namespace troupe::apps
