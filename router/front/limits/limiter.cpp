#include "router/front/limits/limiter.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/sip_hash.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::router::front {

// The second lets a key that is in use keep its tokens, and an answer find its question.
bool key_record::is_idle(time_point now) const {
  return std::max(
           {paid_until, share_paid_until, next, asked_at + std::chrono::seconds{1}})
         <= now;
}

key_record& key_table::at(limit_key key, time_point now) {
  if (auto* known = find(key))
    return *known;
  // Two go for each that comes, so the table shrinks after a flood without a timer.
  for (auto i = 0; i < 2 && !records_.empty() && records_.oldest().second.is_idle(now);
       ++i)
    records_.erase_oldest();
  if (size() >= size_max_) {
    ++forgotten_count_;
    records_.erase_oldest();
  }
  return records_.put(key, {.key = key});
}

namespace {

using namespace std::chrono_literals;

// A question about a key is repeated after this time, if another request comes.
constexpr auto ask_again_after = duration{50ms};

// One lost message must not change the owner, because the next one begins with a whole burst.
constexpr auto unanswered_max = std::uint32_t{3};
constexpr auto pass_over_after = duration{150ms};

// A node that is passed over gets empty questions while there are requests. Without such a
// question, its silence no longer counts after a while.
constexpr auto probe_interval = duration{250ms};
constexpr auto silence_counts_for = duration{2s};

// How far leases and reports can put a key into debt.
constexpr auto debt_max = duration{1s};

/// The finalizer of splitmix64.
std::uint64_t rank_of(limit_key key, std::uint64_t seed) {
  auto x = key ^ seed;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
  x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
  return x ^ (x >> 31);
}

} // namespace

limiter::limiter(std::string name, const limit_rule& rule)
    : name_{std::move(name)}, rule_{rule}, price_{rule.rate.interval()},
      keys_{rule.keys_max} {}

void limiter::fronts_are(const node_id& self, const std::set<node_id>& fronts) {
  auto all = rule_.is_per_node ? std::set<node_id>{} : fronts;
  all.insert(self);
  self_ = self;
  std::erase_if(fronts_, [&](const auto& x) { return !all.contains(x.first); });
  for (const auto& id : all)
    fronts_[id].seed = sip_hash({}, to_string(id));
}

// -- events

std::optional<limit_verdict> limiter::refuse_early(limit_key key, time_point now) {
  auto* x = keys_.find(key);
  if (x == nullptr || now >= x->next)
    return std::nullopt;
  ++x->seen;
  return use_token(*x, now);
}

limiter::outcome limiter::request(limit_key key, time_point now, output& out) {
  if (auto* found = find_or_null(active_, key);
      found != nullptr
      && *found >= rule_.active_max / std::max<std::size_t>(fronts_.size(), 1))
    return {counted({.retry_after = 1s})};
  const auto result = rule_.has_rate ? request_token(key, now, out)
                                     : outcome{counted({.is_admitted = true})};
  if (rule_.active_max != 0 && result.verdict->is_admitted)
    ++active_[key];
  return result;
}

void limiter::ended(limit_key key) {
  if (--active_.at(key) == 0)
    active_.erase(key);
}

limiter::outcome limiter::request_token(limit_key key, time_point now, output& out) {
  auto& x = keys_.at(key, now);
  ++x.seen;
  if (const auto verdict = use_token(x, now))
    return {verdict};
  const auto is_open
    = x.open_query != 0 && now < x.asked_at + ask_again_after && fronts_.size() > 1;
  if (waiters_.size() >= waiting_max || (is_open && now >= x.asked_at + wait_max))
    return {use_share(x, now)};
  if (!is_open) {
    ask(x, 1, now, out);
    if (x.open_query == 0) // This node is the owner.
      return {use_token(x, now)};
  }
  const auto number = ++last_number_;
  waiters_.emplace(number, waiter{key, now + wait_max});
  waiters_by_key_.emplace(key, number);
  return {.waits_as = number};
}

token_answer limiter::asked(const token_request& x, time_point now) {
  if (x.number == 0)
    return {.limit = name_};
  const auto given = give(keys_.at(x.key, now), x.wanted, x.used, now);
  return {name_, x.key, x.number, given.count, given.first - now};
}

limiter::output
limiter::answered(const node_id& from, const token_answer& x, time_point now) {
  if (auto* found = find_or_null(fronts_, from))
    *found = {.seed = found->seed};
  auto result = output{};
  if (x.number == 0)
    return result;
  auto& record = keys_.at(x.key, now);
  if (record.open_query == x.number)
    record.open_query = 0;
  // The owner may still have another version of the rule, with larger numbers.
  take(
    record, {std::min(x.granted, rule_.burst + lease_size()),
             now + std::min(x.first_in, 2 * debt_max + price_ * (rule_.burst + 1))});
  serve_waiters(record, now, result);
  return result;
}

limiter::output limiter::tick(time_point now) {
  auto result = output{};
  while (wake_at() <= now) {
    const auto [number, waiting] = *waiters_.begin();
    waiters_.erase(number);
    waiters_by_key_.erase({waiting.key, number});
    auto& x = keys_.at(waiting.key, now);
    const auto verdict = use_token(x, now);
    result.verdicts.emplace_back(number, verdict ? *verdict : use_share(x, now));
  }
  return result;
}

time_point limiter::wake_at() const {
  return waiters_.empty() ? time_point::max() : waiters_.begin()->second.deadline;
}

limit_counts limiter::counts() const {
  auto result = counts_;
  result.forgotten = keys_.forgotten_count();
  result.keys = keys_.size();
  return result;
}

// -- the owner

limiter::grant
limiter::give(key_record& x, std::uint32_t wanted, std::uint32_t used, time_point now) {
  x.paid_until = std::max(x.paid_until, now);
  const auto room = now + price_ * rule_.burst + std::max(debt_max, price_ * rule_.burst)
                    - x.paid_until;
  x.paid_until += price_ * std::clamp<std::int64_t>(room / price_, 0, used);
  const auto first = x.paid_until - price_ * (rule_.burst - 1);
  auto available = first <= now ? (now - first) / price_ + 1 : 0;
  if (lease_size() > 1 && first <= now + debt_max)
    available = std::max<std::int64_t>(available, lease_size());
  const auto count
    = static_cast<std::uint32_t>(std::min<std::int64_t>(wanted, available));
  x.paid_until += price_ * count;
  return {count, first};
}

// -- tokens

/// Returns nothing if only the owner can tell.
std::optional<limit_verdict> limiter::use_token(key_record& x, time_point now) {
  if (now < x.next)
    return counted({.retry_after = x.next - now});
  if (x.tokens == 0)
    return std::nullopt;
  --x.tokens;
  const auto age = now - x.next;
  x.next += price_;
  return counted({.is_admitted = true, .delay = delay_of(age)});
}

/// The first token of a burst has been valid for the longest time, and the last one for none.
duration limiter::delay_of(duration token_age) const {
  if (rule_.delay_after == 0)
    return 0s;
  return std::max(price_ * (rule_.burst - rule_.delay_after) - token_age, duration{0});
}

limit_verdict limiter::use_share(key_record& x, time_point now) {
  ++counts_.by_share;
  const auto parts = std::ssize(fronts_);
  const auto price = price_ * parts;
  const auto burst = (rule_.burst + parts - 1) / parts;
  const auto paid_until = std::max(x.share_paid_until, now);
  if (const auto wait = paid_until - now - price * (burst - 1); wait > 0s)
    return counted({.retry_after = std::min(wait, price_)});
  x.share_paid_until = paid_until + price;
  ++x.unreported;
  const auto age = price_ * (rule_.burst - 1) - (paid_until - now);
  return counted({.is_admitted = true, .delay = delay_of(age)});
}

limit_verdict limiter::counted(const limit_verdict& x) {
  ++(x.is_admitted ? counts_.admitted : counts_.refused);
  return x;
}

void limiter::take(key_record& x, grant given) {
  // Late tokens pay for the requests that have not waited for them.
  const auto paid = std::min(given.count, x.unreported);
  x.unreported -= paid;
  given = {given.count - paid, given.first + price_ * paid};
  x.next
    = x.tokens == 0 ? given.first : std::max(x.next, given.first - price_ * x.tokens);
  x.tokens += given.count;
}

void limiter::serve_waiters(key_record& x, time_point now, output& out) {
  auto at = waiters_by_key_.lower_bound({x.key, 0});
  const auto end = waiters_by_key_.upper_bound({x.key, last_number_});
  while (at != end) {
    const auto verdict = use_token(x, now);
    if (verdict) {
      out.verdicts.emplace_back(at->second, *verdict);
      waiters_.erase(at->second);
      at = waiters_by_key_.erase(at);
    } else if (x.open_query == 0) {
      ask(x, static_cast<std::size_t>(std::distance(at, end)), now, out);
    } else {
      break;
    }
  }
  // The error bound relies on this. Only late answers bring more.
  if (x.tokens > lease_size()) {
    x.next += price_ * (x.tokens - lease_size());
    x.tokens = lease_size();
  }
}

/// 1 if the rate is too low for leases, or if there is nobody to ask.
std::uint32_t limiter::lease_size() const {
  return fronts_.size() > 1 && lease_time > price_
           ? static_cast<std::uint32_t>(lease_time / price_)
           : 1;
}

// -- token requests

/// Takes the answer at once if this node is the owner.
void limiter::ask(key_record& x, std::size_t waiting, time_point now, output& out) {
  // As many as the recent requests would need in `lease_time`. Two requests in quick succession
  // are no trend, so a lease has at most twice as many as were seen.
  const auto seen
    = static_cast<std::int64_t>(std::min<std::uint64_t>(x.seen, std::uint64_t{1} << 32));
  const auto likely = std::min(
    {lease_time * seen / std::max(now - x.asked_at, duration{1}), 2 * seen,
     std::int64_t{lease_size()}});
  const auto wanted
    = std::max(static_cast<std::uint32_t>(likely), static_cast<std::uint32_t>(waiting));
  // The rate has long made up for older requests.
  const auto used = now < x.share_paid_until + debt_max ? x.unreported : 0;
  x.unreported = 0;
  x.seen = 0;
  x.asked_at = now;
  const auto owner = choose_owner(x.key, now, out);
  x.open_query = owner == self_ ? 0 : ++last_number_;
  if (owner == self_)
    take(x, give(x, wanted, used, now));
  else
    send(owner, {name_, x.key, x.open_query, wanted, used}, now, out);
}

void limiter::send(const node_id& to, token_request x, time_point now, output& out) {
  auto& peer = fronts_.at(to);
  if (now > peer.asked_at + silence_counts_for)
    peer = {.seed = peer.seed};
  peer.asked_at = now;
  if (++peer.unanswered == unanswered_max)
    peer.silent_from = now + pass_over_after;
  ++counts_.questions;
  out.questions.emplace_back(to, std::move(x));
}

bool limiter::front::is_silent(time_point now) const {
  return now >= silent_from && now <= asked_at + silence_counts_for;
}

node_id limiter::choose_owner(limit_key key, time_point now, output& out) {
  auto result = self_;
  auto highest = rank_of(key, fronts_.at(self_).seed);
  for (const auto& [id, x] : fronts_) {
    if (x.is_silent(now)) {
      if (now >= x.asked_at + probe_interval)
        send(id, {.limit = name_}, now, out);
    } else if (const auto rank = rank_of(key, x.seed); rank > highest) {
      result = id;
      highest = rank;
    }
  }
  return result;
}

} // namespace troupe::router::front
