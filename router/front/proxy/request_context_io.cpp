// Follows a request through the reverse proxy: its body, its response, routes, gates and cache.
#include "router/front/proxy/request_context_io.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/calls/event_stream.hpp"
#include "router/front/proxy/exchange_io.hpp"
#include "router/front/proxy/request_span.hpp"
#include "router/front/routes/path.hpp"
#include "router/front/routes/response_fields.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include <boost/asio/steady_timer.hpp>

namespace troupe::router::front {

namespace {

request_info info_of(
  const request_head& head, const request& about, const http_client& client,
  const request_origin& origin) {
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
  request_tools& tools, front::request request, const request_head& head,
  http_client& client, const request_origin& origin)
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
  if (about_.recorded)
    end_request_span(*tools_.spans, report_);
}

void request_context::start() {
  guarded([this] { enter(walk_.begin()); });
}

void request_context::start_with(const own_answer& x) {
  guarded([&] { answer(x); });
}

/// May destroy the context.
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

// Whether the body received so far exceeds the route's limit. As in nginx, a chunked body only has
// to fit the route that sends it to a server, once its other checks have passed. An earlier check
// would make the answer depend on when the chunks arrive. call_io.cpp checks calls of services.
bool request_context::is_too_large() const {
  return !is_tunnel_ && !walk_.route()->group.empty()
         && body_bytes_ > walk_.body_bytes_max();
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
    if (phase_ != phase::routing && is_too_large()) {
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
  return is_tunnel_ || asks_for_events(head_.get());
}

bool request_context::reads_events_of_service() const {
  const auto* route = walk_.route();
  return route != nullptr && reads_events(*route, head_.get());
}

void request_context::server_leaves() {
  if (phase_ == phase::answering)
    exchange_->server_leaves();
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
  const auto has_body = head.status != 204 && head.status != 304 && head.status != 101;
  const auto* route = walk_.route();
  const auto is_like_nginx = route != nullptr && route->like_nginx;
  if (page_status_ != 0 && (head.status < 300 || is_like_nginx) && has_body) {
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
  if (route != nullptr && edits_responses(*route))
    head.fields = fields = edit_response(
      *route, walk_.info(), {head.status, is_from_server_, tools_.clock.wall_time()},
      head.fields);
  if (reads_events_of_service()) // Whatever `expires` says.
    head.fields = fields = with_fields(head.fields, "Cache-Control: no-store\r\n");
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

// -- the way through the routes, until somebody answers

namespace {

// As in nginx: no response at all.
constexpr unsigned closing_status = 444;

std::string challenge_of(std::string_view realm) {
  auto result = std::string{"Basic realm=\""};
  for (const auto x : realm)
    result.append(x == '"' || x == '\\' ? "\\" : "").push_back(x);
  return result += '"';
}

} // namespace

/// A new token ends the former wait, so that its result is ignored.
std::weak_ptr<void> request_context::life() { return life_ = std::make_shared<bool>(); }

void request_context::use(std::unique_ptr<http_exchange> exchange) {
  life_.reset();
  if (!exchange)
    cache_status_.clear();
  exchange_ = std::move(exchange);
  phase_ = exchange_ ? phase::answering : phase::routing;
  has_passed_all_ = false;
  is_from_server_ = false;
}

// -- checks

void request_context::enter(const route_refusal& refusal) {
  use(nullptr);
  if (walk_.route() != nullptr)
    about_.where = &about_.plan->at(walk_.route_number());
  if (refusal)
    return fail(refusal);
  const auto screened = walk_.screen();
  // nginx refuses a large body before any rate limit counts the request.
  if (screened.status == 413 && walk_.route()->like_nginx)
    return fail(screened);
  pass_gates(screened.status);
}

void request_context::check_password() {
  const auto& route = *walk_.route();
  const auto checked = [this, &route](unsigned status) {
    if (status == 0)
      return find_file();
    if (status == 401)
      append_field("WWW-Authenticate", challenge_of(route.realm), added_fields_);
    fail({status});
  };
  const auto login = login_of(head_.get());
  if (!login)
    return checked(401);
  if (tools_.logins.knows(route.passwords, *login))
    return checked(0);
  const auto later
    = [this, checked](unsigned status) { guarded([&] { checked(status); }); };
  if (!tools_.logins.check(route.passwords, *login, life(), later))
    fail({503});
}

// -- files

void request_context::find_file() {
  const auto& route = *walk_.route();
  if (!route.has_files())
    return answer_without_file();
  const auto method = head_.get().method;
  const auto is_read = method == "GET" || method == "HEAD";
  // As in nginx, a POST learns whether the file exists.
  if (
    !is_read && route.answer_count() == 0 && (method != "POST" || route.is_short_form)) {
    append_field("Allow", "GET, HEAD", added_fields_);
    return fail({405});
  }
  auto file = std::make_shared<served_file>();
  file->candidates = walk_.candidates();
  file->indexes = route.index;
  file->has_variants = route.precompressed;
  file->accepts_br = route.precompressed && accepts_coding(head_.get(), "br");
  file->accepts_gzip = route.precompressed && accepts_coding(head_.get(), "gzip");
  search(std::move(file), &request_context::take_file);
}

void request_context::search(
  std::shared_ptr<served_file> file, void (request_context::*after)()) {
  if (tools_.files.is_overloaded())
    return fail({503});
  file_ = file;
  tools_.files.run(
    life(), [file = std::move(file)] { file->search(); },
    [this, after] { guarded([&] { (this->*after)(); }); });
}

void request_context::take_file() {
  using found = served_file::outcome;
  const auto& route = *walk_.route();
  const auto has_other_answer = route.answer_count() > 0;
  const auto is_folder = file_->found == found::lacks_slash
                         || file_->found == found::no_index
                         || file_->found == found::index;
  switch (is_folder && walk_.refuses_folders() ? found::file : file_->found) {
    case found::nothing:
      return answer_without_file();
    case found::no_room:
      return fail({503});
    case found::lacks_slash:
      if (has_other_answer && route.tries.empty())
        return answer_without_file();
      return fail(walk_.with_slash(file_->path));
    case found::no_index:
    case found::forbidden:
      if (has_other_answer && (route.tries.empty() || file_->found == found::forbidden))
        return answer_without_file();
      return fail({route.is_short_form ? 404U : 403U});
    case found::index:
      if (const auto moved = walk_.go_to_index(file_->path))
        return enter(*moved);
      break;
    case found::file:
      break;
  }
  if (head_.get().method == "GET" || head_.get().method == "HEAD")
    return send_file();
  append_field("Allow", "GET, HEAD", added_fields_);
  fail({405});
}

void request_context::take_page_file() {
  if (file_->found == served_file::outcome::file)
    return send_file();
  page_status_ = 0;
  answer(plain_answer(error_status_));
}

void request_context::send_file() {
  auto exchange = std::make_unique<file_exchange>(tools_.files, *this, std::move(file_));
  auto& sender = *exchange;
  use(std::move(exchange));
  sender.start(head_.get(), walk_.route());
}

// -- the other answers

void request_context::answer_without_file() {
  const auto& route = *walk_.route();
  file_.reset();
  if (!route.group.empty() || !route.service.empty())
    return ask_cache();
  if (!route.redirect.empty())
    return fail(walk_.redirect());
  if (!route.go_to.empty())
    return enter(walk_.go_to(route.go_to));
  if (route.text)
    return answer(fixed_answer(route, walk_.info()));
  fail({route.status != 0 ? route.status : 404});
}

void request_context::ask_origin() {
  const auto& route = *walk_.route();
  if (route.group.empty())
    return call_service();
  if (!drops_body_ && is_too_large())
    return fail({413});
  if (!route.buffer_request || has_all_body_ || drops_body_)
    return ask_servers();
  if (head_.get().body_bytes > tools_.shared.spools.bytes_max + spool::memory_bytes_max)
    return fail({413});
  phase_ = phase::collecting;
}

void request_context::ask_servers() {
  if (has_client_ended_) {
    phase_ = phase::aborted;
    return;
  }
  const auto target = walk_.target_for_server();
  if (!target)
    return fail({404});
  if (has_all_body_ && head_.get().body == body_kind::chunked)
    head_.body_has(body_bytes_);
  auto exchange = std::make_unique<front::exchange>(*this);
  exchange->prepare(head_.get(), *target, from_proxy_, walk_.fields_for_server());
  use(std::move(exchange));
  is_from_server_ = true;
}

void request_context::call_service() {
  if (has_client_ended_ && reads_events_of_service()) {
    phase_ = phase::aborted;
    return;
  }
  auto exchange = std::make_unique<call_exchange>(
    tools_.caller, tools_.shared.call_bytes, tools_.loop, *this);
  auto& caller = *exchange;
  use(std::move(exchange));
  caller.prepare(head_.get(), walk_, from_proxy_);
}

// -- errors

const error_page* request_context::page_for(unsigned status) const {
  const auto* route = walk_.route();
  const auto& pages
    = route != nullptr ? route->error_pages : about_.plan->rules().error_pages;
  auto* found = find_or_null(pages, status);
  if (found == nullptr)
    return nullptr;
  const auto& page = *found;
  if (shows_page_)
    return page.html.empty() ? nullptr : &page;
  // A route with a name gets the request as it was, so it needs the whole body.
  const auto is_whole
    = passed_bytes_ == 0 || (passed_.size() == passed_bytes_ && body_.empty());
  const auto lacks_body = !drops_body_ && (!is_whole || status == 413);
  return page.go_to.source().starts_with('@') && lacks_body ? nullptr : &page;
}

/// Answers an EventSource so that it tries again, if `status` is temporary and would stop it.
bool request_context::postpones_events(unsigned status) {
  if ((status != 429 && status != 503) || !reads_events_of_service())
    return false;
  auto retry = draw_event_retry();
  for_each_field(added_fields_, [&retry](std::string_view name, std::string_view value) {
    if (equals_ignoring_case(name, "retry-after"))
      retry += std::chrono::seconds{parse_number<std::uint32_t>(value).value_or(0)};
  });
  const auto why = troupe::fail(ec::busy, "the route admits no further requests now");
  answer({200, std::string{event_stream_type}, interrupted_events(why, retry)});
  report_.result.status = status;
  return true;
}

void request_context::fail(const route_refusal& x) {
  if (postpones_events(x.status))
    return;
  use(nullptr);
  if (x.status == closing_status) {
    report_.result.status = x.status;
    phase_ = phase::aborted;
    return;
  }
  if (!x.location.empty())
    append_field("Location", x.location, added_fields_);
  const auto* page = page_for(x.status);
  page_status_ = 0;
  accel_fields_.clear();
  if (page != nullptr)
    return show_page(x.status, *page);
  answer(plain_answer(x.status));
}

void request_context::show_page(unsigned status, const error_page& page) {
  shows_page_ = true;
  if (!page.redirect.empty())
    return fail(
      {page.status != 0 ? page.status : 302,
       page.redirect.expand(walk_.info(), template_place::url)});
  if (page.file.empty() && page.go_to.empty())
    return answer(html_answer(status, page.html));
  page_status_ = page.own_status ? 0 : page.status != 0 ? page.status : status;
  if (page.own_status || page.status != 0)
    added_fields_.clear();
  if (page_status_ != 0)
    head_.drop_conditions();
  if (!page.go_to.source().starts_with('@'))
    drop_body();
  body_.append(std::exchange(passed_, {}), false);
  passed_bytes_ = 0;
  error_status_ = status;
  if (page.file.empty())
    return enter(walk_.go_to_page(page.go_to, status));
  auto file = std::make_shared<served_file>();
  file->candidates = {{page.file, {}, file_candidate::kind::file}};
  search(std::move(file), &request_context::take_page_file);
}

void request_context::drop_body() {
  skip_body();
  drops_body_ = true;
  head_.drop_body();
}

void request_context::answer(const own_answer& x) {
  use(nullptr);
  skip_body();
  const auto fields = x.fields();
  const auto begin = response_start{x.status, fields};
  const auto has_body = x.has_body() && head_.get().method != "HEAD";
  send({.head = &begin, .data = has_body ? x.body : std::string_view{}, .last = true});
  phase_ = phase::finished;
}

// -- the limits and the waiting room of a route

/// `denial` is the status with which the route refuses the request in any case, or 0.
void request_context::pass_gates(unsigned denial) {
  if (
    (!walk_.route()->named_limits.empty() || !walk_.carried_limits().empty())
    && tools_.gates.limits != nullptr)
    return ask_gate(*tools_.gates.limits, denial);
  if (denial != 0)
    return fail({denial});
  pass_room();
}

void request_context::pass_room() {
  if (!walk_.route()->room.empty() && tools_.gates.room != nullptr)
    if (!std::exchange(has_met_room_, true))
      return ask_gate(*tools_.gates.room, 0);
  if (walk_.needs_password())
    return check_password();
  find_file();
}

void request_context::ask_gate(front::gate& gate, unsigned denial) {
  const auto wait = [this]() -> gate_reply {
    // The loops of a process outlive its node, and so every gate that keeps this function.
    return [this, &loop = tools_.loop, life = life()](gate_verdict x) {
      loop.post([this, life, x = std::move(x)] {
        if (!life.expired())
          guarded([&] { take_verdict(x); });
      });
    };
  };
  const auto verdict = gate.check(
    {about_.plan->rules(), *walk_.route(), walk_.info(), about_.since, wait, denial,
     met_limits_, walk_.carried_limits()});
  if (verdict)
    take_verdict(*verdict);
}

void request_context::take_verdict(const gate_verdict& x) {
  added_fields_ += x.fields;
  met_limits_ |= x.met_limits;
  held_.insert(held_.end(), x.held.begin(), x.held.end());
  if (x.answer)
    return answer_for_room(x);
  if (x.status != 0)
    return fail({x.status});
  if (x.delay <= duration{0})
    return pass_room();
  const auto timer
    = std::make_shared<boost::asio::steady_timer>(tools_.loop.sockets(), x.delay);
  held_.push_back(timer);
  timer->async_wait([this, life = life()](boost::system::error_code) {
    if (!life.expired())
      guarded([this] { pass_room(); });
  });
}

void request_context::answer_for_room(const gate_verdict& x) {
  page_status_ = 0;
  if (postpones_events(x.answer->status))
    return;
  if (!x.fill_page)
    return answer(*x.answer);
  const auto status = x.answer->status;
  const auto& own = about_.plan->rules().rooms.at(walk_.route()->room).page;
  if (own && !own->empty())
    return answer(html_answer(status, x.fill_page(*own)));
  const auto* page = own ? nullptr : page_for(status);
  if (page != nullptr && !page->html.empty())
    return answer(html_answer(status, x.fill_page(page->html)));
  // The other kinds would lead the crowd to a server or away, or drop its cookies.
  if (page != nullptr && !page->file.empty() && page->status == 0)
    return fail({status});
  answer(*x.answer);
}

// -- the way to a route's servers or service, through its cache

void request_context::ask_cache() {
  const auto& route = *walk_.route();
  if (
    !route.cache || !tools_.cache || has_login_at_server()
    || (!route.service.empty() && !route.cache->is_for_service))
    return ask_origin();
  auto exchange = tools_.cache->begin(*this, walk_, cache_status_);
  if (!exchange)
    return ask_origin();
  use(std::move(exchange));
  is_from_server_ = !route.group.empty();
}

void request_context::pass_cache(std::string status) {
  guarded([&] {
    use(nullptr);
    cache_status_ = std::move(status);
    ask_origin();
  });
}

// No part has a line break. The fields of a route may have a user's name or address.
bool request_context::append_origin_key(std::string& key) const {
  const auto& route = *walk_.route();
  const auto& info = walk_.info();
  const auto& head = head_.get();
  const auto add = [&key](std::string_view part) { key.append(part).push_back('\n'); };
  add(from_proxy_ ? head.find("x-forwarded-host") : "");
  add(from_proxy_ ? head.find("x-forwarded-proto") : "");
  if (route.group.empty()) {
    add(route.service);
    add(route.method);
    append_encoded(info.bare, key);
    add(info.query ? "?" + *info.query : "");
    for (const auto& name : route.attached_fields)
      add(head.find(name));
    return true;
  }
  add(route.group);
  if (!route.new_path.empty() || !route.new_prefix.empty() || info.is_rewritten) {
    const auto target = walk_.target_for_server();
    if (!target)
      return false;
    add(*target);
  }
  for (const auto& x : walk_.fields_for_server())
    add(x.name + ":" + x.value);
  return true;
}

std::unique_ptr<http_exchange>
request_context::ask_origin_for(downstream& other, const request_head& head) const {
  if (walk_.route()->group.empty()) {
    auto result = std::make_unique<call_exchange>(
      tools_.caller, tools_.shared.call_bytes, tools_.loop, other);
    result->prepare(head, walk_, from_proxy_);
    return result;
  }
  auto result = std::make_unique<front::exchange>(other);
  result->prepare(
    head, walk_.target_for_server().value_or("/"), from_proxy_,
    walk_.fields_for_server());
  return result;
}

} // namespace troupe::router::front
