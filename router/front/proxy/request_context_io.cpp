// Between the client and the exchange that answers. Part of `request_context`.
#include "router/front/proxy/request_context_io.hpp"

#include "actors/base/text.hpp"
#include "router/front/proxy/login_connections_io.hpp"
#include "router/front/routes/response_fields.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::front {

namespace {

request_info info_of(
  const request_head& head, const request& about, const http_client& client,
  const visit_origin& origin) {
  const auto said
    = origin.names_scheme ? head.find("x-forwarded-proto") : std::string_view{};
  return {
    .head = &head,
    .entrance = origin.entrance,
    .is_encrypted = said.empty() ? client.is_encrypted() : said == "https",
    .client = about.client,
    .trace = about.trace.trace()};
}

} // namespace

request_context::request_context(
  visit_tools& tools, front::request request, const request_head& head,
  http_client& client, const visit_origin& origin)
    : tools_{tools}, about_{std::move(request)}, client_{client}, head_{head},
      walk_{
        about_.plan->rules(), about_.plan->finder(),
        info_of(head_.get(), about_, client, origin)},
      from_proxy_{origin.from_proxy}, body_{tools.shared.spools, spool::content::request},
      has_all_body_{
        head.body == body_kind::none
        || (head.body == body_kind::length && head.body_bytes == 0)},
      output_{client, tools.shared} {}

request_context::~request_context() {
  exchange_.reset();
  auto& result = report_.result;
  if (result.status == 0)
    result.status = 499;
  result.body_bytes = output_.body_bytes();
  result.took = tools_.clock.now() - about_.since;
  tools_.reporter.ended(report_);
}

void request_context::start() {
  guarded([this] { enter(walk_.begin()); });
}

void request_context::start_with(const own_answer& x) {
  guarded([&] { answer(x); });
}

/// May destroy the visit.
void request_context::settle() {
  if (phase_ == phase::aborted)
    return client_.abort();
  if (phase_ == phase::finished && !output_.has_kept())
    return client_.finish();
  report_memory();
  if (owes_resume_ && has_room_for_body()) {
    owes_resume_ = false;
    client_.resume();
  }
}

void request_context::report_memory() {
  const auto bytes = body_.memory_bytes() + passed_.size() + output_.memory_bytes();
  if (std::exchange(held_bytes_, bytes) != bytes)
    client_.holds(bytes);
}

// -- the request

bool request_context::wants_body() const {
  const auto result = has_room_for_body();
  owes_resume_ = owes_resume_ || !result;
  return result;
}

bool request_context::has_room_for_body() const {
  if (phase_ == phase::collecting)
    return true;
  if (phase_ == phase::routing)
    return !body_.is_full();
  return phase_ == phase::answering && !drops_body_ && body_.empty()
         && exchange_->wants_body();
}

// A service tells its limit in the form of its other errors.
bool request_context::is_too_large() const {
  const auto& route = *walk_.route();
  return !is_tunnel_ && route.service.empty() && body_bytes_ > route.body_bytes_max();
}

/// Whether the request has a login that no field shows, or begins one.
bool request_context::has_login_at_server() {
  const auto& servers = about_.where->servers;
  return servers != nullptr
         && (binds_login(head_.get()) || login_connections::find(*this, *servers));
}

void request_context::pass(std::string_view piece, bool last) {
  passed_bytes_ += piece.size();
  if (!walk_.route()->error_pages.empty() && passed_bytes_ <= spool::memory_bytes_max)
    passed_ += piece;
  has_passed_all_ = last;
  exchange_->receive(piece, last);
}

void request_context::receive(std::string_view payload, bool last) {
  if (has_all_body_ || phase_ > phase::answering)
    return;
  has_all_body_ = last;
  if (drops_body_)
    return;
  guarded([&] {
    body_bytes_ += payload.size();
    if (is_too_large()) {
      if (report_.result.status != 0)
        phase_ = phase::aborted;
      else
        fail({413});
    } else if (phase_ == phase::answering && body_.empty()) {
      pass(payload, last);
    } else {
      body_.append(payload, phase_ == phase::collecting);
      if (phase_ == phase::collecting && last)
        ask_servers();
      else if (phase_ == phase::collecting && body_.is_full())
        fail({body_bytes_ > tools_.shared.spools.bytes_max ? 413U : 503U});
    }
  });
}

/// Gives the exchange what was collected, as far as it wants it.
void request_context::pass_body() {
  for (auto piece = std::string{}; phase_ == phase::answering && !has_passed_all_;) {
    const auto has_more = !drops_body_ && !body_.empty();
    if (has_more ? !exchange_->wants_body() : !has_all_body_ && !drops_body_)
      return;
    piece.clear();
    if (has_more && !body_.take(piece)) {
      phase_ = phase::aborted;
      return;
    }
    pass(piece, drops_body_ || (has_all_body_ && body_.empty()));
  }
}

void request_context::skip_body() {
  if (!has_all_body_)
    client_.skip_body();
}

void request_context::resume() {
  guarded([] {});
}

void request_context::upgrade() {
  is_tunnel_ = true;
  has_all_body_ = false;
  has_passed_all_ = false;
  client_.upgrade();
}

// An EventSource connects again by itself. A stream that answers a POST must not be cut early.
bool request_context::is_endless() const {
  const auto& head = head_.get();
  return is_tunnel_
         || (head.method == "GET" && head.find("accept") == "text/event-stream");
}

void request_context::client_ended() {
  has_client_ended_ = true;
  if (phase_ == phase::answering)
    guarded([this] { exchange_->client_ended(); });
}

// -- the response

bool request_context::replaces(const response_head& x) {
  const auto& route = *walk_.route();
  if (const auto target = route.accel_redirect ? x.find("x-accel-redirect") : "";
      !target.empty()) {
    replacement_ = {0, std::string{target}};
    accel_fields_ = fields_for_accel(x);
    return true;
  }
  has_accel_fields_ = !route.is_short_form
                      && std::ranges::any_of(x.fields, is_accel_field, &http_field::name);
  is_stream_ = route.buffer_response && (has_accel_fields_ || route.is_short_form)
               && equals_ignoring_case(x.find("x-accel-buffering"), "no");
  if (!route.replace_errors || page_for(x.status) == nullptr)
    return false;
  replacement_ = {x.status};
  if (const auto challenge = x.find("www-authenticate"); !challenge.empty())
    added_fields_.append("WWW-Authenticate: ").append(challenge).append("\r\n");
  return true;
}

void request_context::replace() {
  guarded([this] {
    const auto next = std::exchange(replacement_, {});
    if (next)
      return fail(next);
    drop_body();
    enter(walk_.go_to_target(next.location));
  });
}

void request_context::refuse(unsigned status) {
  guarded([&] { fail({status}); });
}

void request_context::send_interim(unsigned status, std::string_view fields) {
  client_.send_interim(status, fields);
}

void request_context::send(const response_part& x) {
  if (x.head == nullptr) {
    output_.send(x.data, x.last);
    return report_memory();
  }
  auto head = *x.head;
  const auto has_body = head.status != 204 && head.status != 101;
  if (page_status_ != 0 && head.status < 300 && has_body) {
    head.status = page_status_;
    head.reason = {};
  }
  auto fields = std::string{};
  if (exchange_ && tools_.cache && tools_.cache->note(head_.get(), *x.head, fields))
    head.fields = fields;
  if (!cache_status_.empty())
    head.fields = fields = std::string{head.fields} + cache_status_;
  if (has_accel_fields_)
    head.fields = fields = without_accel_fields(head.fields);
  for (const auto* others : {&accel_fields_, &added_fields_})
    if (!others->empty())
      head.fields = fields = with_fields(head.fields, *others);
  const auto* route = walk_.route();
  if (route != nullptr && edits_responses(*route))
    head.fields = fields = edit_response(
      *route, walk_.info(), {head.status, is_from_server_, tools_.clock.wall_time()},
      head.fields);
  report_.result.status = head.status;
  output_.begin(
    head,
    {head.status != 101 ? route : nullptr, &head_.get(), is_from_server_ && !is_stream_},
    x.data, x.last);
}

void request_context::output_moved() {
  guarded([this] {
    if (!output_.send_kept())
      phase_ = phase::aborted;
    else if (phase_ == phase::answering)
      exchange_->output_moved();
  });
}

void request_context::finish() {
  guarded([this] {
    output_.send({}, true);
    phase_ = phase::finished;
  });
}

void request_context::abort() {
  guarded([this] { phase_ = phase::aborted; });
}

} // namespace troupe::router::front
