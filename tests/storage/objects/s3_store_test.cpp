#include "storage/objects/s3_store.hpp"

#include <algorithm>
#include <deque>
#include <set>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace std::chrono_literals;

namespace {

struct scripted_s3 {
  class client final : public actors::web_client {
  public:
    explicit client(scripted_s3& script) : script_{&script} {}

    expected<actors::web_response> send(const actors::web_request& request) override {
      script_->urls.push_back(request.url);
      REQUIRE(!script_->replies.empty());
      auto result = script_->replies.front();
      if (script_->replies.size() > 1 || !script_->last_reply_stays)
        script_->replies.pop_front();
      return result;
    }

  private:
    scripted_s3* script_;
  };

  void reply(int status, const std::string& body = {}) {
    replies.emplace_back(actors::web_response{status, body});
  }

  void page(const std::string& content) {
    reply(200, "<ListBucketResult xmlns=\"x\">" + content + "</ListBucketResult>");
  }

  std::unique_ptr<object_store> store_with(int attempts_max) {
    return make_s3_store(
      {.place = {"http://e", "b", "p/", "r"},
       .credentials = [] { return s3_credentials{}; },
       .retry_for = object_store_settings{}.retry_for,
       .attempts_max = attempts_max,
       .pause =
         [this](auto time) {
           pauses_ms.push_back(time.count());
           now += time;
         },
       .now = [this] { return now; },
       .wall_time = [] { return wall_point{}; }},
      std::make_unique<client>(*this));
  }

  std::deque<expected<actors::web_response>> replies;
  std::vector<std::string> urls;
  std::vector<long> pauses_ms;
  bool last_reply_stays = false;
  time_point now;
  std::unique_ptr<object_store> store = store_with(0);
};

} // namespace

TEST_CASE_FIXTURE(
  scripted_s3, "s3_store: passing failures are tried again, but not for ever") {
  store = store_with(3);
  reply(503);
  replies.emplace_back(fail(ec::link_lost, "reset"));
  reply(200);
  CHECK(!store->put("a", "x"));
  CHECK(pauses_ms.size() == 2);
  for (auto i = 0; i < 3; ++i)
    reply(500);
  CHECK(
    sentence_of(store->put("a", "x"))
    == "cannot write s3://b/p/a at http://e: the store answers 500 (attempt 3)");
}

TEST_CASE_FIXTURE(scripted_s3, "s3_store: a refusal is final, and shows no token") {
  reply(
    403, "<Error><Code>SignatureDoesNotMatch</Code><Message>no\n</Message>"
         "<CanonicalRequest>token</CanonicalRequest></Error>");
  CHECK(
    sentence_of(store->remove("a"))
    == "cannot remove s3://b/p/a at http://e: the store answers 403 SignatureDoesNotMatch "
       "(no?); check the credentials and their permissions");
}

TEST_CASE_FIXTURE(
  scripted_s3, "s3_store: only NoSuchKey says that an object is missing") {
  reply(404, "<Error><Code>NoSuchKey</Code></Error>");
  CHECK(store->get("a").error() == ec::not_found);
  reply(404, "<Error><Code>NoSuchBucket</Code></Error>");
  CHECK(store->get("a").error() == ec::wrong_state);
  last_reply_stays = true;
  reply(404, "<html>a proxy</html>");
  CHECK(store->get("a").error() == ec::busy);
}

TEST_CASE_FIXTURE(scripted_s3, "s3_store: a listing has all pages") {
  page("<IsTruncated>true</IsTruncated><NextContinuationToken>t=</NextContinuationToken>"
       "<Contents><Key>p/f/a&amp;b</Key><Size>7</Size></Contents>");
  page(
    "<IsTruncated>false</IsTruncated><Contents><Key>p/f/c/</Key><Size>0</Size></Contents>"
    "<Contents><Size>5000000000</Size><Key>p/f/c/d</Key></Contents>");
  CHECK(
    *store->list("f")
    == std::vector<listed_object>{{"f/a&b", 7}, {"f/c/d", 5'000'000'000}});
  CHECK(urls.back() == "http://e/b?continuation-token=t%3D&list-type=2&prefix=p%2Ff%2F");
}

TEST_CASE_FIXTURE(scripted_s3, "s3_store: a listing that may be incomplete is an error") {
  last_reply_stays = true;
  SUBCASE("cut off") { reply(200, "<ListBucketResult><Contents>"); }
  SUBCASE("another document") { reply(200, "<html></html>"); }
  SUBCASE("with entities") { reply(200, "<!DOCTYPE a []><ListBucketResult/>"); }
  SUBCASE("no token") { page("<IsTruncated>true</IsTruncated>"); }
  SUBCASE("the same token") {
    for (auto i = 0; i < 2; ++i)
      page(
        "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>");
  }
  const auto listed = store->list("f");
  REQUIRE(!listed);
  CHECK(listed.error() == ec::malformed);
}

TEST_CASE_FIXTURE(scripted_s3, "s3_store: each outage is waited for once, for minutes") {
  last_reply_stays = true;
  reply(503);
  CHECK(store->put("a", "x") == ec::busy);
  CHECK(store->remove("a") == ec::busy);
  CHECK(now >= time_point{5min});
  CHECK(now <= time_point{5min + 10s});
  CHECK(std::ranges::max(pauses_ms) <= 10'000);
  CHECK(std::set(pauses_ms.begin(), pauses_ms.end()).size() > 20);
  replies.clear();
  for (const auto status : {200, 503, 200})
    reply(status);
  CHECK(!store->remove("a"));
  CHECK(!store->remove("a"));
}

TEST_CASE_FIXTURE(scripted_s3, "s3_store: what is not known to be final is repeated") {
  for (const std::string code : {"BadDigest", "ExpiredToken", "NeverHeardOf"})
    reply(400, "<Error><Code>" + code + "</Code></Error>");
  reply(307, "<Error><Code>TemporaryRedirect</Code></Error>");
  reply(200, "<ListBucketResult><Contents>");
  page("");
  CHECK(store->list("f"));
}
