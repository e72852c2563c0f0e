#include "router/issuers/fetch.hpp"
#include "tests/cluster/keys/issuer_samples.hpp"

#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

struct provider_double : actors::web_client {
  expected<actors::web_response> send(const actors::web_request& x) override {
    asked.push_back(x.url);
    const auto found = pages.find(x.url);
    if (found == pages.end())
      return fail(ec::unreachable, "nobody is there");
    return found->second;
  }

  std::string problem() { return problem_of(fetch_keys(*this, from, {}, {}), from); }

  void configure(const std::string& issuer, const std::string& url) {
    pages[from.url]
      = {200, R"({"issuer":")" + issuer + R"(","jwks_uri":")" + url + "\"}"};
  }

  const key_source from{"login", "https://a", "https://a/first"};
  std::map<std::string, actors::web_response> pages;
  std::vector<std::string> asked;
};

TEST_CASE_FIXTURE(provider_double, "fetch: a configuration leads to the keys") {
  configure("https://a", "https://b/keys");
  pages["https://b/keys"] = {200, test::issuer_sample("keys.json")};
  const auto fetched = fetch_keys(*this, from, {}, {});
  REQUIRE(fetched);
  CHECK(fetched->set.keys.size() == 5);
  CHECK(fetched->text == test::issuer_sample("keys.json"));
}

TEST_CASE_FIXTURE(provider_double, "fetch: a wrong configuration is not followed") {
  configure("https://a/", "https://b/keys");
  CHECK(
    problem() == "https://a/first: the issuer is 'https://a/' there, not 'https://a'");
  for (const auto* url : {"http://b/keys", "http://localhost/keys", "file:///keys"}) {
    configure("https://a", url);
    CHECK(problem().find("must begin with https://") != std::string::npos);
  }
  CHECK(asked == std::vector<std::string>(4, from.url));
  configure("https://a", from.url);
  CHECK(problem() == "https://a/first: the answer has no 'keys'");
}

TEST_CASE_FIXTURE(provider_double, "fetch: a problem names the URL and the cause") {
  CHECK(problem() == "https://a/first: nobody is there");
  pages[from.url] = {302, ""};
  CHECK(problem().ends_with("status 302; write the URL to which it redirects"));
  pages[from.url] = {200, "<html>"};
  CHECK(problem() == "https://a/first: the answer is no JSON object");
  pages[from.url] = {200, R"({"keys":[]})"};
  CHECK(problem() == "https://a/first: the set of keys is empty");
}

} // namespace
} // namespace troupe::router
