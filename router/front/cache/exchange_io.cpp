#include "router/front/cache/exchange_io.hpp"

#include "actors/engine/asio_loop.hpp"
#include "router/front/cache/fetch_io.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/asio/steady_timer.hpp>

namespace troupe::router::front {

namespace {

// Then others get the loop, even if this client takes all at once.
constexpr std::size_t pieces_per_turn = 16;
constexpr std::size_t compressed_pieces_per_turn = 2;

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
  loop_cache& cache, cache_client& client, route_walk& walk, const cache_request& wanted)
    : cache_{cache}, client_{client}, walk_{walk}, wanted_{wanted} {}

cache_exchange::~cache_exchange() { leave_fetch(); }

void cache_exchange::leave_fetch() {
  if (const auto fetch = std::exchange(fetch_, {}).lock())
    fetch->lose_client();
}

void cache_exchange::begin_relay(const page_body_ptr& collected) {
  wait_.reset();
  if (!collected)
    return;
  body_ = collected;
  rest_ = {0, body_->size()};
  set_alarm({});
}

// Routes that a condition chooses share their URLs, but not their pages.
bool cache_exchange::make_key() {
  auto& key = cache_.key;
  key.assign(client_.is_encrypted() ? "s" : "p").append(rule().version).append("\n");
  key.append(head().host).append("\n").append(head().target).append("\n");
  append_credentials(head(), key);
  return client_.append_origin_key(key);
}

page_store::query cache_exchange::query(time_point now) const {
  return {
    .key = cache_.key,
    .head = head(),
    .now = now,
    .wait_max = rule().wait_max,
    .since = client_.about().since,
    .flights_max = history_.flights_max(),
    .is_strict = rule().strict_purges};
}

void cache_exchange::receive(std::string_view, bool last) {
  if (last)
    look(client_.about().since);
}

void cache_exchange::set_alarm(duration after) {
  if (!wait_)
    wait_ = std::make_shared<wait>(
      wait{boost::asio::steady_timer{cache_.loop().sockets()}, this});
  wait_->timer.expires_after(after);
  wait_->timer.async_wait(
    [weak = std::weak_ptr{wait_}](boost::system::error_code cancelled) {
      if (const auto x = weak.lock(); x && !cancelled)
        x->owner->ring();
    });
}

// Any thread calls the result, also after the exchange has gone. So it touches only the loop,
// which outlives all ports and their fetches.
page_waiter cache_exchange::waiter() {
  if (!wait_)
    set_alarm(rule().wait_max);
  return
    [&loop = cache_.loop(), weak = std::weak_ptr{wait_}](const fetch_result& result) {
      loop.post([weak, result] {
        if (const auto x = weak.lock())
          x->owner->woken(result);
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
    if (result.is == kind::wait && !std::exchange(is_queued_, true))
      store.wait(*result.flight, query(now), waiter());
    return result;
  });
  if (found.is_bypassed && !std::exchange(is_bypassed_, true))
    metrics.bypassed.add();
  switch (found.is) {
    case kind::fresh:
      (has_waited ? metrics.waited : metrics.hits).add();
      walk_.note_cache_status("HIT");
      return send_page(found.page, now, "hit");
    case kind::stale:
      metrics.stale.add();
      walk_.note_cache_status(found.flight ? "STALE" : "UPDATING");
      if (found.flight)
        refresh(found);
      return send_page(found.page, now, "hit");
    case kind::fetch:
      // A part of a large or private file must not begin a fetch of all of it.
      return begin_fetch(
        found, wanted_.has_range && !found.page && head().method == "GET");
    case kind::wait:
      return;
    case kind::pass:
      return pass("fwd=miss; detail=unshared");
  }
}

void cache_exchange::refresh(const page_store::finding& x) {
  if (cache_.has_room_for_fetch())
    cache_fetch::make(cache_, client_, x, false, false)->start(nullptr);
  else
    cache_.shared().end(x.flight, {fetch_end::outdated});
}

void cache_exchange::fetch_whole(flight_ptr flight) {
  begin_fetch({.flight = std::move(flight), .is_bypassed = is_bypassed_}, false);
}

void cache_exchange::begin_fetch(const page_store::finding& x, bool keeps_range) {
  walk_.note_cache_status(x.is_bypassed ? "BYPASS" : x.page ? "EXPIRED" : "MISS");
  const auto fetch = cache_fetch::make(cache_, client_, x, wait_ != nullptr, keeps_range);
  if (!wait_)
    set_alarm(rule().wait_max);
  fetch_ = fetch;
  fetch->start(this);
}

// The fetch of another request has ended. This request may have begun its own meanwhile, after
// `wait_max`. Then it takes a page from the other fetch, but ignores any other result.
void cache_exchange::woken(const fetch_result& x) {
  is_queued_ = false;
  const auto now = cache_.shared().clock().now();
  if (x.page && variant_of(head(), x.page->vary) == x.page->variant) {
    cache_.shared().metrics().waited.add();
    walk_.note_cache_status("HIT");
    return send_page(x.page, now, "fwd=miss; collapsed");
  }
  if (!fetch_.expired() || (x.how == fetch_end::failed && send_stale()))
    return;
  if (x.how == fetch_end::unshared)
    return pass("fwd=miss; collapsed=?0");
  if (history_.goes_on_after(x.how))
    return look(now);
  // It gets only the status, because the body of an error may show the other request.
  cache_.shared().metrics().waited.add();
  walk_.note_cache_status("MISS");
  client_.refuse(x.status);
}

// A wait ends with a fetch, and each fetch has the deadlines of the origin.
void cache_exchange::ring() {
  if (body_)
    return send_rest();
  if (send_stale() || !fetch_.expired())
    return;
  set_alarm(rule().wait_max);
  look(cache_.shared().clock().now());
}

void cache_exchange::pass(std::string_view why) {
  cache_.shared().metrics().passed.add();
  walk_.note_cache_status("MISS");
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
  walk_.note_cache_status("STALE");
  send_page(page, now, "fwd=stale; detail=error");
  return true;
}

void cache_exchange::send_fetched(
  const page_ptr& page, bool is_validated, std::string_view cookie) {
  cache_.shared().metrics().misses.add();
  if (is_validated)
    walk_.note_cache_status("REVALIDATED");
  const auto* status = is_validated       ? "fwd=stale; fwd-status=304; stored"
                       : is_bypassed_     ? "fwd=bypass; detail=catalog"
                       : page->may_be_cut ? "fwd=miss"
                                          : "fwd=miss; stored";
  send_page(page, cache_.shared().clock().now(), status, cookie);
}

void cache_exchange::send_page(
  const page_ptr& page, time_point now, std::string_view status,
  std::string_view cookie) {
  wait_.reset();
  leave_fetch();
  auto& fields = cache_.fields;
  fields.clear();
  const auto part = part_for(*walk_.route(), *page, head(), wanted_, fields);
  const auto age = std::max<std::int64_t>(whole_seconds(now - page->born), 0);
  append_field("Age", static_cast<std::uint64_t>(age), fields);
  fields.append(cookie).append(cache_status_start).append(status).append("; ttl=");
  fields.append(std::to_string(whole_seconds(page->fresh_until - now))).append("\r\n");
  rest_ = head().method == "HEAD" ? byte_range{} : part.body;
  const auto first = take_piece(*page->body);
  if (auto& server = client_.report().result.server; server.empty())
    server = "cache";
  client_.sends_stored_page();
  const auto start = response_start{part.status, fields};
  client_.send({.head = &start, .data = first, .last = rest_.bytes == 0});
  if (rest_.bytes > 0)
    body_ = page->body;
  send_rest();
}

std::string_view cache_exchange::take_piece(const page_body& body) {
  if (rest_.bytes == 0)
    return {};
  const auto result = body.piece_at(rest_.first).substr(0, rest_.bytes);
  rest_ = {rest_.first + result.size(), rest_.bytes - result.size()};
  return result;
}

// A slow client has at most two pieces in a buffer of its own.
void cache_exchange::send_rest() {
  const auto relay = fetch_.lock();
  auto count = walk_.route()->gzip ? compressed_pieces_per_turn : pieces_per_turn;
  for (; rest_.bytes > 0; --count) {
    if (client_.unsent_bytes() > page_body::piece_bytes)
      return;
    if (count == 0)
      return set_alarm({});
    const auto piece = take_piece(*body_);
    client_.send({.data = piece, .last = rest_.bytes == 0 && !relay});
  }
  body_.reset();
  wait_.reset();
  if (relay)
    relay->output_moved();
  else
    client_.finish();
}

void cache_exchange::output_moved() {
  if (body_)
    return send_rest();
  if (const auto fetch = fetch_.lock())
    fetch->output_moved();
}

} // namespace troupe::router::front
