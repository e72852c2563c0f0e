#include "router/front/certificates/manager_io.hpp"

#include "actors/base/encoding.hpp"
#include "router/data/entry_kinds.hpp"
#include "router/front/certificates/upkeep.hpp"
#include "router/front/routes/tls_choices.hpp"
#include "storage/repository/cipher.hpp"

#include <algorithm>
#include <future>

#include <fmt/format.h>
#include <pthread.h>

namespace troupe::router::front {

namespace {

using namespace std::chrono_literals;

constexpr auto manager_tick = duration{1s};
constexpr auto reseal_pause = duration{100ms};

// Long enough for an election.
constexpr auto catalog_call_deadline = duration{5s};

std::vector<bool>
validity_of(const std::vector<known_certificate>& all, std::int64_t now) {
  auto result = std::vector<bool>{};
  for (const auto& x : all)
    result.push_back(x.summary && x.summary->is_valid_at(now));
  return result;
}

bool are_same_keys(const std::vector<secret>& a, const std::vector<secret>& b) {
  return std::ranges::equal(a, b, {}, &secret::reveal, &secret::reveal);
}

} // namespace

certificate_manager::certificate_manager(manager_environment in) : in_{std::move(in)} {
  static_cast<void>(
    seals()); // The key of the start may be replaced before its first use.
  if (in_.has_tls_port)
    store_.read_files(in_.files, {});
  // Until the catalog is known, tickets are valid on this node only.
  publish({}, {secret{storage::unpredictable_bytes(actors::ticket_key_bytes)}});
  if (!known_.empty() && !known_.front().problem.empty())
    first_mistake_ = fail(ec::invalid_config, known_.front().problem);
  thread_ = std::thread{[this] { keep(); }};
}

void certificate_manager::release() {
  {
    const auto lock = std::lock_guard{mutex_};
    ended_ = true;
  }
  wake_.notify_all();
  for (auto* x : {&thread_, &orders_}) // The first thread starts the second.
    if (x->joinable())
      x->join();
}

// -- for other threads

void certificate_manager::sites_are(const std::vector<site>& sites) {
  const auto lock = std::lock_guard{mutex_};
  if (sites != *inputs_.sites)
    inputs_.sites = std::make_shared<std::vector<site>>(sites);
  wake_.notify_all();
}

bool certificate_manager::has_caught_up() const {
  const auto lock = std::lock_guard{mutex_};
  return inputs_.entries && published_ == inputs_;
}

std::shared_ptr<const actors::tls_certificates> certificate_manager::current() const {
  const auto lock = std::lock_guard{current_mutex_};
  return current_;
}

std::string certificate_manager::challenge(std::string_view token) const {
  const auto lock = std::lock_guard{current_mutex_};
  return token == challenge_.token ? challenge_.answer : std::string{};
}

std::string certificate_manager::entries_are(tls_entries entries) {
  const auto record = record_at<acme_record>(entries, acme_entry_key);
  {
    const auto lock = std::lock_guard{current_mutex_};
    challenge_ = record.challenge;
  }
  const auto lock = std::lock_guard{mutex_};
  inputs_.entries = std::make_shared<tls_entries>(std::move(entries));
  wake_.notify_all();
  return record.challenge.token;
}

void certificate_manager::served_are(std::set<std::string> tokens) {
  const auto lock = std::lock_guard{mutex_};
  served_ = std::move(tokens);
}

std::vector<known_certificate> certificate_manager::of_files() const {
  const auto lock = std::lock_guard{mutex_};
  auto result = known_;
  std::erase_if(result, [](const known_certificate& x) { return x.version != 0; });
  return result;
}

void certificate_manager::leave(duration deadline, const std::function<void()>& done) {
  auto lock = std::unique_lock{mutex_};
  const auto entries = inputs_.entries;
  lock.unlock();
  if (!entries || reseal_entries(*entries, seals()).empty())
    return done();
  lock.lock();
  departure_ = departure{now() + deadline * 9 / 10, done};
  wake_.notify_all();
}

// -- the first thread

void certificate_manager::keep() {
  pthread_setname_np(pthread_self(), "troupe-certs");
  auto lock = std::unique_lock{mutex_};
  while (!ended_) {
    const auto seen = inputs_;
    const auto leaving = std::exchange(departure_, std::nullopt);
    lock.unlock();
    if (leaving)
      depart(*leaving, *seen.entries);
    look(seen);
    lock.lock();
    published_ = seen;
    const auto has_news = [&] { return ended_ || departure_ || inputs_ != seen; };
    if (
      in_.has_tls_port || orders_.joinable() || (seen.entries && !seen.entries->empty()))
      wake_.wait_for(
        lock, std::min<duration>(manager_tick, in_.files_interval), has_news);
    else
      wake_.wait(lock, has_news);
  }
}

void certificate_manager::depart(const departure& x, const tls_entries& entries) {
  auto left = reseal_entries(entries, seals());
  auto why = error{};
  do {
    std::erase_if(left, [&](const storage::catalog_command& each) {
      auto failed = reseal(std::get<storage::catalog_put>(each).key, x.end);
      if (!failed)
        return true;
      why = std::move(failed);
      return false;
    });
  } while (!left.empty() && now() + reseal_pause < x.end && sleep(reseal_pause));
  if (!left.empty())
    in_.context->log.warn(
      "private keys are still sealed with the former cluster key, and are lost unless another "
      "load balancer runs",
      "entries", left.size(), "why", sentence_of(why));
  x.done();
}

/// Reads the entry first, because another node may have changed it.
error certificate_manager::reseal(const std::string& key, time_point end) {
  const auto found = ask_catalog_until(storage::catalog_get{key}, end);
  if (!found)
    return found.error();
  for (const auto& entry : found->entries)
    for (const auto& write : reseal_entries({{key, entry}}, seals()))
      if (const auto reply = ask_catalog_until(write, end); !reply)
        return reply.error();
  return {};
}

void certificate_manager::look(const inputs& x) {
  const auto seconds = unix_seconds(wall_time());
  const auto automatic = automatic_hosts(*x.sites);
  auto has_changed = std::exchange(sites_read_, x.sites) != x.sites;
  if (in_.has_tls_port && (has_changed || now() >= reads_at_)) {
    reads_at_ = now() + in_.files_interval;
    if (store_.read_files(in_.files, *x.sites)) {
      in_.context->log.info("the files of certificates have changed");
      has_changed = true;
    }
  }
  auto tickets = std::vector<secret>{};
  if (x.entries) {
    const auto opener = seals();
    has_changed = store_.read_entries(*x.entries, opener) || has_changed;
    tickets = ticket_keys_at(*x.entries, opener, seconds);
    maintain(*x.entries, automatic);
  }
  if (tickets.empty())
    tickets = tickets_;
  if (
    has_changed || !are_same_keys(tickets, tickets_)
    || validity_of(known_, seconds) != validity_)
    publish(*x.sites, std::move(tickets));
  report(x, automatic);
  if (!automatic.empty() && in_.acme.missing().empty() && !orders_.joinable())
    orders_ = std::thread{[this] { order_certificates(); }};
}

void certificate_manager::publish(
  const std::vector<site>& sites, std::vector<secret> tickets) {
  const auto seconds = unix_seconds(wall_time());
  auto all = store_.all();
  auto offer = store_.offer(choose_certificates(all, sites, seconds));
  offer.ticket_keys = tickets;
  tickets_ = std::move(tickets);
  validity_ = validity_of(all, seconds);
  auto made = std::make_shared<const actors::tls_certificates>(std::move(offer));
  narrow_offer(
    *made, in_.config.tls_ciphers, in_.config.tls_curves, in_.config.tls_tickets);
  {
    const auto lock = std::lock_guard{current_mutex_};
    current_.swap(made);
  }
  auto gauges = decltype(gauges_){};
  for (const auto& x : all) {
    if (!x.summary)
      continue;
    const auto labels
      = metric_labels{{"name", x.name}, {"source", std::string{to_string(x.source)}}};
    auto& end = gauges[labels] = in_.context->metrics->own_gauge(
      "troupe_front_certificate_end_timestamp_seconds",
      "When a certificate of the load balancer expires, since 1970.", labels);
    end->set(static_cast<double>(x.summary->ends));
  }
  gauges_ = std::move(gauges);
  const auto lock = std::lock_guard{mutex_};
  known_ = std::move(all);
}

// Each write expects a version. So all nodes may try it, and a failed one is simply due again.
void certificate_manager::maintain(
  const tls_entries& entries, const std::set<std::string>& automatic) {
  if (now() < maintains_at_)
    return;
  const auto seconds = unix_seconds(wall_time());
  const auto opener = seals();
  auto writes = reseal_entries(entries, opener);
  if (writes.empty()) {
    writes = forget_entries(entries, automatic, seconds);
    const auto life = std::chrono::ceil<std::chrono::seconds>(in_.config.ticket_key_life);
    if (in_.has_tls_port)
      if (auto put = rotate_tickets(entries, opener, life, seconds, is_changing_keys()))
        writes.emplace_back(std::move(*put));
  }
  if (!writes.empty())
    maintains_at_ = now() + manager_tick;
  for (auto& x : writes)
    in_.catalog(catalog_call{std::move(x), catalog_call_deadline, [](const auto&) {}});
}

void certificate_manager::report(
  const inputs& x, const std::set<std::string>& automatic) {
  auto found = certificate_alerts(
    known_, {in_.node, automatic,
             std::chrono::ceil<std::chrono::seconds>(in_.config.certificate_warning),
             unix_seconds(wall_time())});
  if (in_.has_tls_port && x.entries && std::ranges::none_of(known_, [](const auto& y) {
        return y.summary.has_value();
      }))
    found.push_back(
      {"site_certificate_missing", in_.node,
       in_.node
         + " has no certificate for front.tls_listen, so all handshakes fail. Use "
           "'certificate add', 'tls' of a site, or front.certificates."});
  if (const auto missing = in_.acme.missing(); !missing.empty() && !automatic.empty())
    found.push_back(
      {"acme_settings", in_.node,
       fmt::format(
         "{} has tls = \"auto\", but {} cannot order certificates. {}.",
         *automatic.begin(), in_.node, missing)});
  if (const auto lock = std::lock_guard{mutex_}; !order_failure_.empty())
    found.push_back(
      {"acme_failed", in_.node,
       in_.node + " cannot order certificates: " + order_failure_ + "."});
  auto standing = decltype(raised_){};
  for (auto& each : found) {
    if (!raised_.contains({each.condition, each.subject}))
      in_.context->log.warn(
        "a certificate needs attention", "condition", each.condition, "why", each.text);
    standing.emplace(each.condition, each.subject);
    in_.alerts->raise(std::move(each));
  }
  for (const auto& each : raised_)
    if (!standing.contains(each))
      in_.alerts->end(each.first, each.second);
  raised_ = std::move(standing);
}

// -- the second thread

void certificate_manager::order_certificates() {
  pthread_setname_np(pthread_self(), "troupe-acme");
  auto worker = orderer{
    *this, in_.acme, in_.node + "/" + to_base64url(storage::unpredictable_bytes(9))};
  auto lock = std::unique_lock{mutex_};
  while (!ended_) {
    const auto seen = inputs_;
    lock.unlock();
    if (seen.entries && !seen.entries->contains(acme_drill_entry_key))
      worker.step(automatic_hosts(*seen.sites), *seen.entries);
    web_.reset();
    lock.lock();
    order_failure_ = worker.last_error() ? sentence_of(worker.last_error()) : "";
    wake_.wait_for(lock, manager_tick, [this] { return ended_; });
  }
}

expected<storage::catalog_reply>
certificate_manager::ask_catalog(const storage::catalog_command& x) {
  return ask_catalog_until(x, now() + 3 * catalog_call_deadline);
}

expected<storage::catalog_reply> certificate_manager::ask_catalog_until(
  const storage::catalog_command& x, time_point end) {
  const auto promise = std::make_shared<std::promise<expected<storage::catalog_reply>>>();
  auto reply = promise->get_future();
  in_.catalog(catalog_call{
    x, catalog_call_deadline, [promise](const auto& y) { promise->set_value(y); }});
  while (now() < end && sleep({}))
    if (reply.wait_for(100ms) == std::future_status::ready)
      return reply.get();
  return fail(ec::deadline_exceeded, "the catalog does not answer");
}

expected<actors::web_response> certificate_manager::fetch(const actors::web_request& x) {
  if (!web_)
    web_ = actors::make_web_client();
  return web_->send(x);
}

bool certificate_manager::sleep(duration length) {
  auto lock = std::unique_lock{mutex_};
  return !wake_.wait_for(lock, length, [this] { return ended_; });
}

sealer certificate_manager::seals() {
  const auto lock = std::lock_guard{mutex_};
  if (in_.keys != nullptr)
    sealer_.use(in_.keys->keys()->authority());
  return sealer_;
}

bool certificate_manager::is_changing_keys() const {
  return in_.keys != nullptr && in_.keys->keys()->cluster_keys().size() > 1;
}

bool certificate_manager::is_served(const std::string& token) const {
  const auto lock = std::lock_guard{mutex_};
  return served_.size() == 1 && served_.contains(token);
}

void certificate_manager::order_begins(const std::string& host) {
  in_.context->log.info("ordering a certificate", "host", host);
}

// A failure reaches the journal as an alert.
void certificate_manager::order_ended(const certificate_record& result) {
  if (!result.problem.empty())
    return in_.context->log.warn(
      "an order of a certificate has failed", "host", result.name, "why", result.problem);
  in_.context->log.info("got a certificate", "host", result.name);
  in_.journal(
    {.kind = "front",
     .text = fmt::format(
       "got a certificate for {} by ACME, valid until {}", result.name,
       utc_text(result.ends)),
     .node = in_.node,
     .subject = result.name});
}

} // namespace troupe::router::front
