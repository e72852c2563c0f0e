#include "router/actors/entities/recent_replies.hpp"

#include "storage/model/byte_fields.hpp"

#include <algorithm>
#include <chrono>
#include <span>

namespace troupe::router {

namespace {

// What `encode` writes for each of them, without the bytes of replies.
constexpr auto recent_caller_bytes = std::size_t{37};
constexpr auto recent_reply_bytes = std::size_t{13};

// Each write of the entity contains the whole row, also what callers have left that never come
// again. So these and long replies get only a part of it.
constexpr auto bytes_for_each_caller = std::size_t{256};
constexpr auto short_recent_bytes = std::size_t{64};
constexpr auto long_replies_part = std::size_t{4};

// The last attempt of a call needs time to arrive, and the clocks of nodes differ.
constexpr auto last_attempt_margin_max
  = std::chrono::milliseconds{std::chrono::minutes{1}};

std::uint64_t expiry_step_ms(const reply_terms& terms) {
  return std::max<std::uint64_t>(terms.config.retention.count() / 16, 1);
}

} // namespace

std::uint64_t reply_terms::expire_at_ms() const {
  const auto repeats = std::chrono::ceil<std::chrono::milliseconds>(repeated_for);
  const auto needed = repeats + std::min(repeats, last_attempt_margin_max);
  return now_ms + static_cast<std::uint64_t>(std::max(config.retention, needed).count());
}

void recent_replies::expiry::renew(const reply_terms& terms) {
  at_ms = std::max(at_ms, terms.expire_at_ms());
  is_last = false;
}

bool recent_replies::expiry::has_passed(const reply_terms& terms) {
  if (terms.now_ms < at_ms)
    return false;
  if (is_last)
    return true;
  at_ms = terms.now_ms + expiry_step_ms(terms);
  is_last = true;
  return false;
}

recent_replies::answer recent_replies::look_up(const call_id& x) const {
  const auto caller = std::ranges::find(callers_, x.caller, &caller_entry::id);
  if (caller == callers_.end())
    return {};
  const auto found
    = std::ranges::lower_bound(caller->replies, x.number, {}, &reply_entry::number);
  if (found != caller->replies.end() && found->number == x.number)
    return {found->in_row ? verdict::in_row : verdict::kept, found->bytes};
  return {x.number < caller->answered_below ? verdict::answered : verdict::unknown};
}

void recent_replies::trim(
  const caller_id& of, std::uint64_t answered_below, std::vector<call_id>& rows) {
  const auto caller = std::ranges::find(callers_, of, &caller_entry::id);
  if (caller == callers_.end())
    return;
  caller->answered_below = std::max(caller->answered_below, answered_below);
  auto& replies = caller->replies;
  auto end = replies.begin();
  for (; end != replies.end() && end->number < caller->answered_below; ++end) {
    bytes_ -= recent_reply_bytes + end->bytes.size();
    if (end->in_row)
      rows.push_back({of, end->number});
  }
  replies.erase(replies.begin(), end);
}

// The rows of their replies expire by themselves.
void recent_replies::drop_expired(const reply_terms& terms) {
  if (unlisted_repeats_ && unlisted_repeats_->has_passed(terms))
    unlisted_repeats_.reset();
  for (auto caller = callers_.begin(); caller != callers_.end();) {
    if (!caller->until.has_passed(terms)) {
      ++caller;
      continue;
    }
    bytes_ -= recent_caller_bytes;
    for (const auto& x : caller->replies)
      bytes_ -= recent_reply_bytes + x.bytes.size();
    caller = callers_.erase(caller);
  }
}

/// Returns null if the caller is new, and there is no room for it.
recent_replies::caller_entry*
recent_replies::enter(const caller_id& id, const reply_terms& terms) {
  const auto found = std::ranges::find(callers_, id, &caller_entry::id);
  if (found != callers_.end())
    return &*found;
  const auto bytes_max = terms.config.replies_bytes_max.bytes;
  if (
    callers_.size() >= bytes_max / bytes_for_each_caller
    || bytes_ + recent_caller_bytes > bytes_max)
    return nullptr;
  bytes_ += recent_caller_bytes;
  callers_.push_back({id});
  return &callers_.back();
}

bool recent_replies::add(
  const call_id& to, std::uint64_t answered_below, bool is_repeat, std::string_view reply,
  const reply_terms& terms) {
  auto* const caller = enter(to.caller, terms);
  if (caller != nullptr) {
    caller->answered_below = std::max(caller->answered_below, answered_below);
    caller->until.renew(terms);
  }
  const auto bytes_max = terms.config.replies_bytes_max.bytes;
  if (caller == nullptr || bytes_ + recent_reply_bytes > bytes_max) {
    // Later attempts always look for a row. Only the first one must be told to do so.
    if (is_repeat) {
      unlisted_repeats_ = unlisted_repeats_.value_or(expiry{});
      unlisted_repeats_->renew(terms);
    }
    return false;
  }
  bytes_ += recent_reply_bytes;
  const auto fits
    = bytes_ + reply.size()
      <= (reply.size() <= short_recent_bytes ? bytes_max : bytes_max / long_replies_part);
  const auto kept = fits ? reply : std::string_view{};
  bytes_ += kept.size();
  caller->replies.insert(
    std::ranges::upper_bound(caller->replies, to.number, {}, &reply_entry::number),
    {to.number, !fits, std::string{kept}});
  return fits;
}

std::uint64_t recent_replies::expire_at_ms(const reply_terms& terms) const {
  auto last = unlisted_repeats_ ? unlisted_repeats_->at_ms : terms.now_ms;
  for (const auto& x : callers_)
    last = std::max(last, x.until.at_ms);
  const auto step = expiry_step_ms(terms);
  return (last / step + 1) * step;
}

std::string recent_replies::encode() const {
  auto result = std::string(bytes_, '\0');
  auto out = storage::byte_writer{std::as_writable_bytes(std::span{result}).data()};
  const auto put_expiry = [&out](const expiry& x) {
    out.number(x.at_ms);
    out.number(static_cast<std::uint8_t>(x.is_last));
  };
  put_expiry(unlisted_repeats_.value_or(expiry{}));
  out.number(static_cast<std::uint32_t>(callers_.size()));
  for (const auto& caller : callers_) {
    out.id(caller.id.value());
    put_expiry(caller.until);
    out.number(caller.answered_below);
    out.number(static_cast<std::uint32_t>(caller.replies.size()));
    for (const auto& x : caller.replies) {
      out.number(x.number);
      out.number(static_cast<std::uint8_t>(x.in_row));
      out.text(x.bytes);
    }
  }
  return result;
}

std::optional<recent_replies> recent_replies::decode(std::string_view bytes) {
  auto in = storage::byte_reader{as_bytes(bytes)};
  const auto get_expiry = [&in] {
    return expiry{in.number<std::uint64_t>(), in.number<std::uint8_t>() != 0};
  };
  auto result = recent_replies{};
  if (const auto unlisted = get_expiry(); unlisted.at_ms != 0)
    result.unlisted_repeats_ = unlisted;
  result.callers_.resize(in.count(recent_caller_bytes));
  for (auto& caller : result.callers_) {
    caller.id = caller_id{in.id()};
    caller.until = get_expiry();
    caller.answered_below = in.number<std::uint64_t>();
    caller.replies.resize(in.count(recent_reply_bytes));
    for (auto& x : caller.replies) {
      x.number = in.number<std::uint64_t>();
      x.in_row = in.number<std::uint8_t>() != 0;
      x.bytes = in.text();
    }
    if (!std::ranges::is_sorted(caller.replies, {}, &reply_entry::number))
      return std::nullopt;
  }
  result.bytes_ = bytes.size();
  return in.done() ? std::optional{std::move(result)} : std::nullopt;
}

} // namespace troupe::router
