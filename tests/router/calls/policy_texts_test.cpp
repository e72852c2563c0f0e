#include "router/calls/policy_texts.hpp"

#include <cstddef>
#include <string>

#include <doctest/doctest.h>

namespace troupe::apps {

TEST_CASE("policy_texts: the file has all texts, and any damage is found") {
  auto texts = router::policy_texts{};
  CHECK(router::policy_texts::decode(texts.encode())->are_known());
  texts.put("rules", {7, "a\nservice 1 1\nb"});
  texts.put("service", {9, ""});
  const auto bytes = texts.encode();
  const auto read = router::policy_texts::decode(bytes);
  REQUIRE(read);
  CHECK(read->all().at("rules").text == "a\nservice 1 1\nb");
  CHECK(read->all().at("service").version == 9);
  for (auto i = std::size_t{0}; i < bytes.size(); ++i) {
    auto changed = bytes;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    CHECK_FALSE(router::policy_texts::decode(changed));
    CHECK_FALSE(router::policy_texts::decode(bytes.substr(0, i)));
  }
}

TEST_CASE("policy_texts: a source that is behind does not replace a newer text") {
  using source = router::policy_texts::source;
  auto texts = router::policy_texts{};
  texts.put("rules", {7, "", source::file});
  CHECK_FALSE(texts.accepts("rules", {6, "", source::registry}));
  CHECK(texts.accepts("rules", {7, "", source::registry}));
  CHECK(texts.accepts("rules", {0, "", source::catalog}));
  texts.put("rules", {7, "", source::registry});
  CHECK_FALSE(texts.accepts("rules", {6, "", source::catalog}));
  CHECK(texts.accepts("rules", {8, "", source::catalog}));
  CHECK(texts.accepts("rules", {6, "", source::registry}));
}

} // namespace troupe::apps
