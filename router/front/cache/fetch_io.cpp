#include "router/front/cache/fetch_io.hpp"

#include "actors/base/letter_case.hpp"
#include "actors/engine/asio_loop.hpp"
#include "router/front/cache/exchange_io.hpp"
#include "router/front/routes/path.hpp"
#include "router/front/routes/response_fields.hpp"
#include "router/http/response.hpp"

#include <chrono>
#include <utility>

namespace troupe::router {

namespace {

// A body that drips would pass all deadlines of the origin. After this time, what has come goes
// to the first request, and the fetch ends if that has left.
constexpr auto collecting_max = std::chrono::seconds{60};

std::vector<std::string> labels_of_request(const route_walk& walk) {
  const auto& head = *walk.facts().head;
  auto result
    = std::vector{label_of_url(head.host, head.target), label_of_url("", head.target)};
  for (const auto& tag : walk.route()->cache->tags)
    result.push_back(
      label_of_tag(percent_decoded(tag.expand(walk.facts(), template_place::field))));
  return result;
}

/// These judge one request and not the page, so they must not remove the page that others get.
bool is_about_request(unsigned status) {
  return status == 400 || status == 408 || status == 413 || status == 414 || status == 429
         || status == 431;
}

/// Appends a field to `head`. It points into `line`.
void add_own_field(
  std::string_view name, std::string_view value, std::string& line, request_head& head) {
  if (value.empty())
    return;
  append_field(name, value, line);
  head.fields.push_back({field_id::other, name, value, line});
}

} // namespace

cache_fetch::cache_fetch(
  loop_cache& cache, const cache_client& client, flight_ptr flight, page_ptr old)
    : cache_{cache}, flight_{std::move(flight)}, old_{std::move(old)},
      about_{
        .plan = client.about().plan,
        .where = client.about().where,
        .subject = client.about().subject,
        .client = client.about().client,
        .since = client.about().since,
        .trace = client.about().trace,
        .begins_trace = client.about().begins_trace},
      head_{*client.walk().facts().head}, address_{client.address()},
      is_encrypted_{client.is_encrypted()}, labels_{labels_of_request(client.walk())},
      asked_{cache.shared().clock().now()}, timer_{cache.loop().sockets()} {}

std::shared_ptr<cache_fetch> cache_fetch::make(
  loop_cache& cache, const cache_client& client, flight_ptr flight, page_ptr old) {
  auto result
    = std::make_shared<cache_fetch>(cache, client, std::move(flight), std::move(old));
  // The origin must send the whole page, whatever this client has or wants.
  auto head = result->head_.get();
  head.method = "GET";
  std::erase_if(head.fields, [](const http_field& x) {
    return equals_ignoring_case(x.name, "range")
           || equals_ignoring_case(x.name, "connect-timeout-ms")
           || equals_ignoring_case(x.name.substr(0, 3), "if-");
  });
  // Nor does this client choose the deadline for all.
  const auto& route = *client.walk().route();
  const auto deadline = std::to_string(route.cache->wait_max.count());
  auto deadline_line = std::string{};
  if (route.whole_request)
    add_own_field("Connect-Timeout-Ms", deadline, deadline_line, head);
  auto tag_line = std::string{};
  auto date_line = std::string{};
  if (const auto& page = result->old_; page && page->status == 200) {
    add_own_field("If-None-Match", page->etag, tag_line, head);
    add_own_field("If-Modified-Since", page->last_modified, date_line, head);
  }
  result->origin_ = client.ask_origin_for(*result, head);
  cache.keep(result);
  return result;
}

cache_fetch::~cache_fetch() {
  origin_.reset();
  end_flight(fetch_end::failed);
  cache_.shared().release(reserved_bytes_);
}

void cache_fetch::start(cache_exchange* first) {
  first_ = first;
  watch();
  origin_->receive({}, true);
}

void cache_fetch::watch() {
  timer_.expires_after(collecting_max);
  timer_.async_wait([weak = weak_from_this()](boost::system::error_code) {
    const auto self = weak.lock();
    if (!self || self->has_ended_ || self->relays_)
      return;
    if (self->page_)
      self->relay({});
    else if (self->first_ == nullptr)
      self->end();
    else
      self->watch();
  });
}

void cache_fetch::lose_client() {
  first_ = nullptr;
  if (relays_)
    end();
}

/// The exchange with the origin may be running, so the fetch is destroyed later.
void cache_fetch::end() {
  first_ = nullptr;
  if (std::exchange(has_ended_, true))
    return;
  end_flight(fetch_end::failed);
  cache_.loop().post([weak = weak_from_this()] {
    if (const auto self = weak.lock())
      self->cache_.drop(self);
  });
}

void cache_fetch::end_flight(fetch_end how, const page_ptr& page) {
  if (flight_)
    cache_.shared().end(std::exchange(flight_, nullptr), how, page);
}

/// Ends the fetch. Returns the client of the first request, if it still waits.
cache_client* cache_fetch::take_client() {
  auto* client = first_ != nullptr ? &first_->client() : nullptr;
  end();
  if (client != nullptr && !relays_)
    cache_.shared().metrics().misses.add();
  return client;
}

/// Releases the waiters. The first request leaves too, if it gets a stale page.
void cache_fetch::fail() {
  end_flight(fetch_end::failed);
  if (first_ != nullptr && first_->send_stale())
    end();
}

// -- the response

void cache_fetch::take_status(unsigned status) {
  if (is_server_error(status))
    fail();
  else if (is_about_request(status))
    end_flight(fetch_end::failed);
}

bool cache_fetch::replaces(const response_head& x) {
  take_status(x.status);
  may_be_cut_ = x.body == body_kind::until_close;
  if (first_ == nullptr || (x.status == 304 && old_) || !first_->client().replaces(x))
    return false;
  end_flight(fetch_end::unshared);
  return true;
}

void cache_fetch::replace() {
  if (auto* client = take_client())
    client->replace();
}

void cache_fetch::take_head(const response_start& head) {
  take_status(head.status);
  if (first_ != nullptr) {
    auto& report = first_->client().report();
    report.result.server = report_.result.server;
    report.server = report_.server;
    report.attempts = report_.attempts;
    report.answered = report_.answered;
  }
  const auto& clock = cache_.shared().clock();
  is_validated_ = head.status == 304 && old_;
  first_fields_ = is_validated_ ? refreshed_fields(*old_, head.fields) : head.fields;
  const auto status = is_validated_ ? old_->status : head.status;
  if (flight_ && !may_be_cut_)
    page_ = page_of(
      *about_.where->rule, status, first_fields_,
      {asked_, clock.now(), clock.wall_time()});
  if (page_ && is_validated_)
    page_->body = old_->body;
  if (!page_)
    relay({status, {}, head.body, is_validated_ ? "" : head.reason});
}

/// Gives up sharing. Takes status and body from `page_` if there is one.
void cache_fetch::relay(const response_start& head) {
  relays_ = true;
  end_flight(fetch_end::unshared);
  const auto page = std::exchange(page_, std::nullopt);
  if (first_ == nullptr) {
    cache_.purge_as_told(first_fields_);
    return end();
  }
  cache_.shared().metrics().misses.add();
  first_->stop_waiting();
  auto start = head;
  auto data = is_validated_ ? std::string_view{old_->body} : std::string_view{};
  if (page) {
    start = {page->status};
    start.body = body_facts{first_fields_}.bytes ? body_kind::length : body_kind::chunked;
    data = page->body;
  }
  first_fields_.append(cookie_).append(cache_status_line("fwd=miss"));
  start.fields = first_fields_;
  first_->client().send_head(start, data);
}

void cache_fetch::collect(std::string_view data, bool last) {
  if (page_) {
    if (
      page_->body.size() + data.size() <= page_body_bytes_max
      && cache_.shared().reserve(data.size())) {
      reserved_bytes_ += data.size();
      page_->body += data;
      return;
    }
    relay({});
  }
  if (first_ == nullptr)
    return;
  if (head_.get().method == "HEAD")
    return finish();
  if (!data.empty() || last)
    first_->client().send({.data = data, .last = last});
}

void cache_fetch::send(const response_part& x) {
  if (!has_ended_ && x.head != nullptr)
    take_head(*x.head);
  if (!has_ended_)
    collect(x.data, x.last);
}

void cache_fetch::store() {
  auto& page = *page_;
  page.variant = variant_of(head_.get(), page.vary);
  page.labels.insert(page.labels.end(), labels_.begin(), labels_.end());
  if (status_has_body(page.status))
    append_field("Content-Length", page.body.size(), page.fields);
  page.body.shrink_to_fit();
  const auto kept = cache_.shared().share(std::move(page));
  cache_.shared().release(std::exchange(reserved_bytes_, 0));
  page_.reset();
  end_flight(fetch_end::page, kept);
  auto* first = first_;
  end();
  if (first != nullptr)
    first->send_fetched(kept, is_validated_, cookie_);
}

void cache_fetch::finish() {
  if (page_ && !has_ended_)
    return store();
  if (auto* client = take_client())
    client->finish();
}

// The client has got nothing of a page that was being collected.
void cache_fetch::abort() {
  if (!relays_)
    return refuse(502);
  if (auto* client = take_client())
    client->abort();
}

void cache_fetch::refuse(unsigned status) {
  fail();
  if (auto* client = take_client())
    client->refuse(status);
}

std::size_t cache_fetch::unsent_bytes() const {
  return relays_ && first_ != nullptr ? first_->client().unsent_bytes() : 0;
}

void cache_fetch::output_moved() {
  if (!has_ended_)
    origin_->output_moved();
}

} // namespace troupe::router
