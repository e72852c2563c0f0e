#include "router/redis/protocol/read_reply.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace troupe::router;
using namespace troupe::router::redis;

TEST_CASE("reply_parts: a reply ends where its last element does, and no earlier") {
  for (const std::string reply :
       {"+OK\r\n", "$-1\r\n", "*-1\r\n", "_\r\n", "$0\r\n\r\n", "$4\r\n*1\r\n\r\n",
        "*0\r\n", "=5\r\ntxt:a\r\n", "%1\r\n+a\r\n~2\r\n,1.5\r\n#t\r\n",
        "*2\r\n*1\r\n:1\r\n-ERR x\r\n"}) {
    CAPTURE(reply);
    CHECK(size_of_first_reply(reply + ":7\r\n") == reply.size());
    for (std::size_t size = 0; size < reply.size(); ++size)
      CHECK(size_of_first_reply(reply.substr(0, size)) == 0);
  }
  CHECK(size_of_first_reply("$-2\r\n") == 0);
  CHECK(size_of_first_reply("%9223372036854775807\r\n") == 0);
}

TEST_CASE("reply_parts: only a whole array has elements") {
  CHECK(
    elements_of_reply("*2\r\n*1\r\n:1\r\n_\r\n")
    == std::vector<std::string_view>{"*1\r\n:1\r\n", "_\r\n"});
  for (const auto* other : {"*-1\r\n", "-ERR x\r\n", "*2\r\n:1\r\n", "*0\r\n:1\r\n", ""})
    CHECK_FALSE(elements_of_reply(other));
}
