#include "router/front/cache/exchange_io.hpp"

#include "actors/engine/asio_loop.hpp"
#include "router/front/cache/fetch_io.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/asio/steady_timer.hpp>

namespace troupe::router {

namespace {

// A slow client has at most twice as much of a page in a buffer of its own.
constexpr std::size_t page_piece_bytes = std::size_t{64} << 10;

constexpr auto cache_status_start = std::string_view{"Cache-Status: troupe; "};

std::int64_t whole_seconds(duration x) {
  return std::chrono::floor<std::chrono::seconds>(x).count();
}

} // namespace

std::string cache_status_line(std::string_view parameters) {
  return std::string{cache_status_start}.append(parameters).append("\r\n");
}

struct cache_exchange::wait {
  boost::asio::steady_timer timer;
  cache_exchange* owner;
};

cache_exchange::cache_exchange(
  loop_cache& cache, cache_client& client, const cache_wish& wish)
    : cache_{cache}, client_{client}, wish_{wish} {}

cache_exchange::~cache_exchange() { leave_fetch(); }

void cache_exchange::leave_fetch() {
  if (const auto fetch = std::exchange(fetch_, {}).lock())
    fetch->lose_client();
}

void cache_exchange::stop_waiting() { wait_.reset(); }

// Routes that a condition chooses share their URLs, but not their pages.
bool cache_exchange::make_key() {
  auto& key = cache_.key;
  key.assign(client_.is_encrypted() ? "s" : "p").append(rule().version).append("\n");
  key.append(head().host).append("\n").append(head().target).append("\n");
  return client_.append_origin_key(key);
}

// A part of a large file must not begin a fetch of all of it.
page_store::query cache_exchange::query(time_point now) const {
  return {
    cache_.key, head(), now, rule().wait_max,
    !wish_.has_range && cache_.has_room_for_fetch()};
}

void cache_exchange::receive(std::string_view, bool last) {
  if (last)
    look(client_.about().since);
}

/// Begins the wait, unless the request has waited before.
page_waiter cache_exchange::waiter() {
  auto& loop = cache_.loop();
  if (!wait_) {
    wait_ = std::make_shared<wait>(
      wait{boost::asio::steady_timer{loop.sockets(), rule().wait_max}, this});
    wait_->timer.async_wait([weak = std::weak_ptr{wait_}](boost::system::error_code) {
      if (const auto x = weak.lock())
        x->owner->waited_too_long();
    });
  }
  return [&loop, weak = std::weak_ptr{wait_}](fetch_end how, const page_ptr& page) {
    loop.post([weak, how, page] {
      if (const auto x = weak.lock())
        x->owner->woken(how, page);
    });
  };
}

/// `now` is not before the arrival of the request, and so not before a purge that it follows.
void cache_exchange::look(time_point now) {
  using kind = page_store::finding::kind;
  const auto& metrics = cache_.shared().metrics();
  if (!make_key())
    return pass("fwd=bypass; detail=request");
  const auto has_waited = wait_ != nullptr;
  auto found = cache_.shared().with_store([&](page_store& store) {
    auto result = store.find(query(now));
    if (result.is == kind::wait)
      store.wait(*result.flight, waiter());
    return result;
  });
  switch (found.is) {
    case kind::fresh:
      (has_waited ? metrics.waited : metrics.hits).add();
      return send_page(found.page, now, "hit");
    case kind::stale:
      metrics.stale.add();
      if (found.flight)
        cache_fetch::make(cache_, client_, found.flight, found.page)->start(nullptr);
      return send_page(found.page, now, "hit");
    case kind::fetch: {
      (void)waiter(); // Only for its deadline.
      const auto fetch = cache_fetch::make(cache_, client_, found.flight, found.page);
      fetch_ = fetch;
      return fetch->start(this);
    }
    case kind::wait:
      return;
    case kind::pass:
      return pass(
        wish_.has_range ? "fwd=miss; detail=range" : "fwd=miss; detail=unshared");
    case kind::bypassed:
      metrics.bypassed.add();
      return pass("fwd=bypass; detail=catalog");
  }
}

void cache_exchange::woken(fetch_end how, const page_ptr& page) {
  const auto now = cache_.shared().clock().now();
  if (page && variant_of(head(), page->vary) == page->variant) {
    cache_.shared().metrics().waited.add();
    return send_page(page, now, "fwd=miss; collapsed");
  }
  if (page || how == fetch_end::outdated)
    return look(now);
  if (how != fetch_end::failed || !send_stale())
    pass("fwd=miss; collapsed=?0");
}

// Its own fetch has the deadlines of the origin.
void cache_exchange::waited_too_long() {
  const auto is_fetching = !fetch_.expired();
  if (!send_stale() && !is_fetching)
    pass("fwd=miss; collapsed=?0");
}

void cache_exchange::pass(std::string_view why) {
  cache_.shared().metrics().passed.add();
  client_.pass_cache(cache_status_line(why));
}

bool cache_exchange::send_stale() {
  const auto now = cache_.shared().clock().now();
  const auto page = make_key() ? cache_.shared().with_store(
                      [&](page_store& store) { return store.find_for_error(query(now)); })
                               : nullptr;
  if (!page)
    return false;
  cache_.shared().metrics().stale.add();
  send_page(page, now, "fwd=stale; detail=error");
  return true;
}

void cache_exchange::send_fetched(
  const page_ptr& page, bool is_validated, std::string_view cookie) {
  cache_.shared().metrics().misses.add();
  send_page(
    page, cache_.shared().clock().now(),
    is_validated ? "fwd=stale; fwd-status=304; stored" : "fwd=miss; stored", cookie);
}

void cache_exchange::send_page(
  const page_ptr& page, time_point now, std::string_view status,
  std::string_view cookie) {
  wait_.reset();
  leave_fetch();
  auto& fields = cache_.fields;
  fields.clear();
  const auto part = part_for(*page, head(), wish_, fields);
  const auto age = std::max<std::int64_t>(whole_seconds(now - page->born), 0);
  append_field("Age", static_cast<std::uint64_t>(age), fields);
  fields.append(cookie).append(cache_status_start).append(status).append("; ttl=");
  fields.append(std::to_string(whole_seconds(page->fresh_until - now))).append("\r\n");
  const auto body = head().method == "HEAD" ? std::string_view{} : part.body;
  const auto first = body.substr(0, page_piece_bytes);
  rest_ = body.substr(first.size());
  if (auto& server = client_.report().result.server; server.empty())
    server = "cache";
  client_.sends_stored_page();
  const auto start = response_start{part.status, fields};
  client_.send({.head = &start, .data = first, .last = rest_.empty()});
  if (!rest_.empty())
    page_ = page;
  send_rest();
}

void cache_exchange::send_rest() {
  while (!rest_.empty()) {
    if (client_.unsent_bytes() > page_piece_bytes)
      return;
    const auto piece = rest_.substr(0, page_piece_bytes);
    rest_.remove_prefix(piece.size());
    client_.send({.data = piece, .last = rest_.empty()});
  }
  client_.finish();
}

void cache_exchange::output_moved() {
  if (page_)
    return send_rest();
  if (const auto fetch = fetch_.lock())
    fetch->output_moved();
}

} // namespace troupe::router
