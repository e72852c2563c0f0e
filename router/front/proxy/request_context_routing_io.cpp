// The way through the routes, until somebody answers. Part of `request_context`.
#include "router/front/proxy/exchange_io.hpp"
#include "router/front/proxy/request_context_io.hpp"
#include "router/front/routes/response_fields.hpp"
#include "router/http/response.hpp"

#include <utility>

namespace troupe::router::front {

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
  if (const auto screened = walk_.screen())
    return pass_gates(screened.status);
  pass_gates(!drops_body_ && is_too_large() ? 413 : 0);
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
  auto file = std::make_shared<front_file>();
  file->candidates = walk_.candidates();
  file->indexes = route.index;
  file->has_variants = route.precompressed;
  file->accepts_br = route.precompressed && accepts_coding(head_.get(), "br");
  file->accepts_gzip = route.precompressed && accepts_coding(head_.get(), "gzip");
  search(std::move(file), &request_context::take_file);
}

void request_context::search(
  std::shared_ptr<front_file> file, void (request_context::*after)()) {
  if (tools_.files.is_overloaded())
    return fail({503});
  file_ = file;
  tools_.files.run(
    life(), [file = std::move(file)] { file->search(); },
    [this, after] { guarded([&] { (this->*after)(); }); });
}

void request_context::take_file() {
  using found = front_file::outcome;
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
  if (file_->found == front_file::outcome::file)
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
  auto exchange = std::make_unique<call_exchange>(
    tools_.caller, tools_.shared.call_bytes, tools_.loop, *this);
  auto& caller = *exchange;
  use(std::move(exchange));
  caller.prepare(head_.get(), walk_.rest(), walk_.info(), from_proxy_);
}

// -- errors

const error_page* request_context::page_for(unsigned status) const {
  const auto* route = walk_.route();
  const auto& pages
    = route != nullptr ? route->error_pages : about_.plan->rules().error_pages;
  const auto found = pages.find(status);
  if (found == pages.end())
    return nullptr;
  const auto& page = found->second;
  if (shows_page_)
    return page.html.empty() ? nullptr : &page;
  // A route with a name gets the request as it was, so it needs the whole body.
  const auto is_whole
    = passed_bytes_ == 0 || (passed_.size() == passed_bytes_ && body_.empty());
  const auto lacks_body = !drops_body_ && (!is_whole || status == 413);
  return page.go_to.source().starts_with('@') && lacks_body ? nullptr : &page;
}

void request_context::fail(const route_refusal& x) {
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
  auto file = std::make_shared<front_file>();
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

} // namespace troupe::router::front
