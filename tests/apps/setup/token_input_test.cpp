#include "apps/setup/token_input.hpp"

#include <doctest/doctest.h>

namespace troupe::apps {

TEST_CASE("token_input: a token is read as people paste it, and no message has it") {
  const auto line = cluster::cluster_key_line(std::string(32, 'a'));
  const auto keys = *cluster::key_ring::parse(line);
  const auto token = *keys.make({cluster::key_role::join, "join-1", 1, 2});
  for (const auto& text :
       {token, "\xEF\xBB\xBF" + token + "\r\n", " '" + token + "' \n\n",
        token.substr(0, 80) + "\n" + token.substr(80)}) {
    const auto read = parse_join_token(text);
    REQUIRE(read);
    CHECK(read->own().psk.matches(cluster::key_ring::parse(token)->own().psk.reveal()));
  }
  for (const auto& text :
       {std::string{"\n"}, token.substr(0, token.size() - 1), line,
        *keys.make({cluster::key_role::op, "ann", 1, 2})}) {
    const auto read = parse_join_token(text);
    REQUIRE_FALSE(read);
    CHECK(read.error() == ec::invalid_argument);
    CHECK(
      sentence_of(read.error()).find(token.substr(token.size() - 20, 10))
      == std::string::npos);
  }
}

} // namespace troupe::apps
