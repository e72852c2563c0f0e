#include "router/issuers/fetcher_io.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <fmt/format.h>
#include <pthread.h>

namespace troupe::router {

namespace {

constexpr auto keys_unavailable = "issuer_keys";
constexpr auto stored_keys_bytes_max = 64 * key_set_bytes_max;
constexpr auto logged_ids_bytes_max = std::size_t{512};

std::string ids_of(const std::vector<cluster::public_key>& keys) {
  const auto ids = join(keys, ",", [](const auto& x) { return x.id(); });
  return ids.substr(0, logged_ids_bytes_max);
}

} // namespace

key_fetcher::key_fetcher(fetcher_environment in) : in_{std::move(in)}, plan_{in_.config} {
  load();
  in_.gate->issuers().listen(
    {[this](const std::vector<cluster::token_issuer>& x) { issuers_changed(x); },
     [this](const std::string& url) { key_missed(url); }});
}

void key_fetcher::release() {
  in_.gate->issuers().listen({});
  {
    const auto lock = std::lock_guard{mutex_};
    ended_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable())
    thread_.join();
}

void key_fetcher::load() {
  const auto file = read_file(*in_.data, stored_keys_file, stored_keys_bytes_max);
  if (file)
    sets_ = key_sets_in(as_text(*file));
  else if (code_of(file.error()) != ec::not_found)
    in_.context->log.warn("cannot read the stored keys of issuers", "why", file.error());
  stored_ = to_file(sets_);
  for (const auto& each : sets_)
    if (const auto set = cluster::read_key_document(each.second))
      in_.gate->issuers().keys_are(each.first, set->keys);
}

void key_fetcher::issuers_changed(const std::vector<cluster::token_issuer>& issuers) {
  const auto sources = sources_of(issuers);
  const auto lock = std::lock_guard{mutex_};
  plan_.sources_are(sources);
  plan_changed_ = true;
  if (!sources.empty() && !thread_.joinable())
    thread_ = std::thread{[this] { run(); }};
  wake_.notify_one();
}

void key_fetcher::key_missed(const std::string& url) {
  const auto lock = std::lock_guard{mutex_};
  if (plan_.key_missed(url))
    wake_.notify_one();
}

void key_fetcher::run() {
  pthread_setname_np(pthread_self(), "troupe-issuers");
  const auto& clock = *in_.context->clock;
  auto lock = std::unique_lock{mutex_};
  while (!ended_) {
    if (std::exchange(plan_changed_, false)) {
      std::erase_if(sets_, [this](const auto& x) { return !plan_.has(x.first); });
      const auto failures = plan_.failures();
      lock.unlock();
      store();
      report(failures);
      lock.lock();
    } else if (const auto source = plan_.take(clock.now())) {
      lock.unlock();
      const auto fetched
        = fetch_keys(*actors::make_web_client(), *source, in_.config, [this] {
            return ended_.load();
          });
      auto problem = problem_of(fetched, *source);
      if (fetched)
        use(*source, *fetched);
      lock.lock();
      plan_.ended(source->url, std::move(problem), clock.now());
      plan_changed_ = true;
    } else if (const auto due = plan_.next_due(clock.now())) {
      wake_.wait_for(lock, *due - clock.now());
    } else {
      wake_.wait(lock);
    }
  }
}

// A set without keys counts, too: the issuer may have withdrawn its only key.
void key_fetcher::use(const key_source& from, const fetched_keys& x) {
  in_.gate->issuers().keys_are(from.url, x.set.keys);
  if (std::exchange(sets_[from.url], x.text) != x.text)
    in_.context->log.info(
      "fetched the keys of an issuer", "issuer", from.name, "count", x.set.keys.size(),
      "ids", ids_of(x.set.keys));
}

void key_fetcher::store() {
  auto file = to_file(sets_);
  if (file == stored_)
    return;
  // The file is replaced as a whole, and the next fetch tries again.
  if (const auto why = replace_file(*in_.data, stored_keys_file, as_bytes(file)))
    in_.context->log.warn("cannot store the keys of issuers", "why", why);
  else
    stored_ = std::move(file);
}

void key_fetcher::report(const std::vector<fetch_plan::failure>& failures) {
  const auto issuers = in_.gate->issuers().issuers();
  auto standing = std::set<std::string>{};
  for (const auto& x : failures) {
    const auto& name = x.source.name;
    const auto has_keys
      = std::ranges::any_of(*issuers, [&](const cluster::token_issuer& y) {
          return y.name == name && !y.keys.empty();
        });
    standing.insert(name);
    if (!alerted_.contains(name))
      in_.context->log.warn(
        "cannot fetch the keys of an issuer", "issuer", name, "why", x.problem);
    in_.alerts->raise(
      {.condition = keys_unavailable,
       .subject = name,
       .text = fmt::format(
         "{} gets no keys from the issuer {}, and {}. Check the provider and 'issuers show'. {}",
         in_.node, name, has_keys ? "uses the former ones" : "refuses its tokens",
         x.problem),
       .is_critical = !has_keys});
  }
  for (const auto& name : alerted_)
    if (!standing.contains(name))
      in_.alerts->end(keys_unavailable, name);
  alerted_ = std::move(standing);
}

} // namespace troupe::router
