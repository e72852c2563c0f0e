#include "actors/base/random.hpp"
#include "router/documents/pieces.hpp"
#include "storage/catalog/evaluator.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

std::string incompressible_text(std::size_t size) {
  auto random = random_source{size};
  auto result = std::string(size, ' ');
  for (auto& x : result)
    x = static_cast<char>(random());
  return result;
}

/// Returns the head.
std::string
add_pieces(const std::string& text, std::vector<storage::catalog_entry>& all) {
  const auto cut
    = router::cut_into_pieces("front", *router::packed_document(text), 1, all);
  for (const auto& x : cut.pieces) {
    CHECK(x.value.size() <= storage::catalog_limits{}.value_bytes_max);
    all.push_back({x.key, x.value});
  }
  return cut.head;
}

TEST_CASE("pieces: a new text takes free keys, and leaves the former one whole") {
  auto all = std::vector<storage::catalog_entry>{};
  const auto first = add_pieces(incompressible_text(100'000), all);
  const auto second = add_pieces("b", all);
  CHECK(router::keys_of_pieces(second) == std::vector<std::string>{"pieces/front/3"});
  CHECK((*router::whole_document(first, all) == incompressible_text(100'000)));
  CHECK(*router::whole_document(second, all) == "b");
  CHECK(*router::whole_document("a = 1", all) == "a = 1");
}

TEST_CASE("pieces: a piece that is missing, cut or of another text is noticed") {
  auto own = std::vector<storage::catalog_entry>{};
  auto other = own;
  const auto head = add_pieces("a", own);
  add_pieces("b", other);
  own.back().value.pop_back();
  CHECK_FALSE(router::whole_document(head, {}));
  CHECK_FALSE(router::whole_document(head, other));
  CHECK_FALSE(router::whole_document(head, own));
}

TEST_CASE("pieces: a text cannot fill the catalog") {
  CHECK(router::packed_document(incompressible_text(240'000)));
  CHECK_FALSE(router::packed_document(incompressible_text(241'000)));
}

} // namespace
} // namespace troupe::apps
