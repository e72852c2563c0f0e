#include "router/front/cache/policy.hpp"
#include "router/front/cache/store.hpp"
#include "tests/router/front/cache/bodies.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;
using found_kind = page_store::finding::kind;

struct store_fixture {
  store_fixture() { store.trust_until(now + 1h); }

  page_store::finding find(const std::string& key = "a") {
    return store.find({key, head, now, 5s});
  }

  /// Fresh for 1 s, stale for 2 s, and for errors for 3 s.
  page_ptr page(std::size_t bytes = 1, const std::vector<std::string>& vary = {}) {
    return std::make_shared<cached_page>(cached_page{
      .body = body_in(store, std::string(bytes, 'x')),
      .vary = vary,
      .variant = variant_of(head, vary),
      .labels = {"tag t"},
      .fresh_until = now + 1s,
      .stale_until = now + 2s,
      .error_until = now + 3s});
  }

  void end(const flight_ptr& flight, fetch_end how, const page_ptr& x = {}) {
    REQUIRE(flight);
    for (const auto& tell : store.end(flight, {how, x}, now))
      tell();
  }

  void fill(const std::string& key, const page_ptr& x) {
    end(find(key).flight, fetch_end::page, x);
  }

  void wait() {
    const auto found = find();
    REQUIRE(found.is == found_kind::wait);
    store.wait(*found.flight, {"a", head, now, 5s}, [this](const fetch_result& x) {
      told.push_back(x.how);
    });
  }

  page_store store{100'000};
  request_head head;
  time_point now{10s};
  std::vector<fetch_end> told;
};

TEST_CASE_FIXTURE(store_fixture, "page_store: one request fetches, and the others wait") {
  const auto first = find();
  CHECK(first.is == found_kind::fetch);
  wait();
  wait();
  end(first.flight, fetch_end::page, page());
  CHECK(told == std::vector{fetch_end::page, fetch_end::page});
  CHECK(find().is == found_kind::fresh);
}

TEST_CASE_FIXTURE(store_fixture, "page_store: only writes to its own URL spoil a fetch") {
  head.target = "/a";
  const auto url = label_of_url("", head.target);
  auto x = *page();
  x.labels = {url};
  const auto fetched = std::make_shared<const cached_page>(x);
  const auto spoiled = find();
  store.invalidate(url);
  end(spoiled.flight, fetch_end::page, fetched);
  const auto next = find();
  for (auto i = 0; i < 10'000; ++i)
    store.invalidate(label_of_url("", "/order"));
  end(next.flight, fetch_end::page, fetched);
  CHECK(find().is == found_kind::fresh);
  store.invalidate(url);
  CHECK(find().is == found_kind::fetch);
}

TEST_CASE_FIXTURE(
  store_fixture, "page_store: a stale page begins one fetch, and outlasts its failure") {
  fill("a", page());
  now += 1s;
  const auto first = find();
  CHECK(first.is == found_kind::stale);
  CHECK(!find().flight);
  end(first.flight, fetch_end::failed);
  now += 1s;
  CHECK(find().is == found_kind::fetch);
  CHECK(store.find_for_error({"a", head, now, 5s}));
  CHECK(!store.find_for_error({"a", head, now + 1s, 5s}));
}

TEST_CASE_FIXTURE(
  store_fixture, "page_store: an answer that cannot be shared is remembered") {
  const auto first = find();
  wait();
  end(first.flight, fetch_end::unshared);
  CHECK(told == std::vector{fetch_end::unshared});
  CHECK(find().is == found_kind::pass);
  now += page_store::unshared_for;
  const auto slow = find();
  now += 30s;
  end(slow.flight, fetch_end::unshared);
  now += 59s;
  CHECK(find().is == found_kind::pass);
  now += 1s;
  CHECK(find().is == found_kind::fetch);
}

TEST_CASE_FIXTURE(
  store_fixture, "page_store: a fetch across a purge serves only who came before") {
  const auto first = find();
  store.purge("tag other");
  wait();
  store.purge("tag t");
  wait();
  end(first.flight, fetch_end::page, page());
  CHECK(told == std::vector{fetch_end::page, fetch_end::outdated});
  CHECK(find().is == found_kind::fetch);
}

TEST_CASE_FIXTURE(
  store_fixture, "page_store: a slow fetch does not replace the page of a later one") {
  const auto slow = find();
  now += 5s;
  const auto later = page();
  fill("a", later);
  end(slow.flight, fetch_end::page, page());
  CHECK(find().page == later);
}

TEST_CASE_FIXTURE(
  store_fixture, "page_store: each variant has its page, and a purge removes all") {
  fill("a", page(1, {"x"}));
  head.fields.push_back({field_id::other, "X", "1", {}});
  fill("a", page(2, {"x"}));
  CHECK(find().page->body->size() == 2);
  head.fields.clear();
  CHECK(find().page->body->size() == 1);
  store.purge("tag t");
  CHECK(store.page_count() == 0);
}

TEST_CASE_FIXTURE(store_fixture, "page_store: the least recently used page makes room") {
  fill("a", page(40'000));
  fill("b", page(40'000));
  CHECK(find("a").is == found_kind::fresh);
  fill("c", page(40'000));
  CHECK(!store.reserve(*store.make_body(), 200'000));
  CHECK(store.evicted_count() == 1);
  CHECK(store.bytes() <= store.bytes_max());
  CHECK(find("a").is == found_kind::fresh);
  CHECK(find("b").is == found_kind::fetch);
  store.purge(std::string{label_of_all});
  CHECK(store.bytes() == 0);
}

TEST_CASE_FIXTURE(
  store_fixture, "page_store: without trust it gives nothing, not even for errors") {
  fill("a", page());
  store.trust_until(now);
  const auto found = find();
  CHECK(found.is_bypassed);
  CHECK(!found.page);
  CHECK(!store.find_for_error({"a", head, now, 5s}));
}

TEST_CASE_FIXTURE(
  store_fixture, "page_store: a route without strict purges needs no trust") {
  store.trust_until(now);
  fill("a", page());
  const auto lenient = page_store::query{
    .key = "a", .head = head, .now = now, .wait_max = 5s, .is_strict = false};
  CHECK(store.find(lenient).is == found_kind::fresh);
  CHECK(store.find_for_error(lenient));
}

TEST_CASE_FIXTURE(
  store_fixture, "page_store: bodies count while they arrive, and while they are sent") {
  fill("a", page(40'000));
  auto sent = find().page->body;
  const auto arriving = store.make_body();
  CHECK(store.reserve(*arriving, 40'000));
  CHECK(!store.reserve(*arriving, 70'000));
  CHECK(store.page_count() == 1);
  store.purge("tag t");
  CHECK(store.bytes() == 80'000);
  sent.reset();
  CHECK(store.reserve(*arriving, 70'000));
  arriving->append("abc");
  arriving->shrink();
  CHECK(store.bytes() == 3);
}

TEST_CASE("page_store: large bodies leave room for small ones") {
  auto store = page_store{8 << 20};
  const auto large = store.make_body();
  CHECK(store.reserve(*large, 6 << 20));
  CHECK(!store.reserve(*large, 7 << 20));
  CHECK(store.reserve(*store.make_body(), 1 << 20));
}

TEST_CASE_FIXTURE(
  store_fixture, "page_store: variants are fetched together, also after a purge") {
  const auto first = find();
  store.purge("tag t");
  end(first.flight, fetch_end::page, page(1, {"x"}));
  CHECK(find().is == found_kind::fetch);
  head.fields.push_back({field_id::other, "X", "1", {}});
  CHECK(find().is == found_kind::fetch);
}

} // namespace
} // namespace troupe::router
