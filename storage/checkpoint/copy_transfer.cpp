#include "storage/checkpoint/copy_transfer.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace troupe::storage {

namespace {

/// How far queries may catch up with the rate, because timers ring late.
constexpr auto rate_slack = duration{std::chrono::milliseconds{20}};

} // namespace

copy_transfer::copy_transfer(
  shard_id shard, std::uint64_t copy, const copy_transfer_config& config, time_point now)
    : config_{config}, shard_{shard}, copy_{copy}, window_{config.piece_count_max},
      repeat_after_{config.piece_after}, quiet_since_{now}, next_at_{now},
      progress_at_{now}, listed_at_{now} {}

copy_transfer::output copy_transfer::tick(time_point now) {
  auto out = output{};
  if (now >= progress_at_ + config_.timeout) {
    out.failed = "the other replica does not answer";
    return out;
  }
  if (is_listed()) {
    notice_silence(now);
    ask_for_pieces(out, now);
  } else {
    ask_for_list(out, now);
  }
  out.wake_at = std::min(out.wake_at, progress_at_ + config_.timeout);
  return out;
}

copy_transfer::output copy_transfer::source_deposed(time_point now) {
  config_.timeout = std::min(config_.timeout, config_.deposed_timeout);
  return tick(now);
}

void copy_transfer::ask_for_list(output& out, time_point now) {
  if (!list_asked_at_ || now >= *list_asked_at_ + config_.list_after) {
    out.ask.push_back({shard_, copy_, copy_wanted{}});
    list_asked_at_ = now;
  }
  out.wake_at = *list_asked_at_ + config_.list_after;
}

bool copy_transfer::awaits_pieces() const {
  return std::ranges::any_of(
    open_, [](const open_piece& x) { return !x.bytes && !x.is_overdue; });
}

// A piece has no timeout of its own: while others arrive, it may only be waiting behind them. The
// window shrinks, so that a source with a slow disk is not asked for everything twice.
void copy_transfer::notice_silence(time_point now) {
  if (!awaits_pieces() || now < quiet_since_ + repeat_after_)
    return;
  for (auto& x : open_)
    x.is_overdue = x.was_overdue = true;
  window_.lost();
  repeat_after_ = std::min(2 * repeat_after_, config_.piece_after_max);
}

void copy_transfer::ask_for_pieces(output& out, time_point now) {
  if (!awaits_pieces())
    quiet_since_ = now;
  for (std::size_t i = 0; i < std::min(open_.size(), window_.size()); ++i)
    if (auto& x = open_[i]; std::exchange(x.is_overdue, false) && !x.bytes)
      out.ask.push_back({shard_, copy_, x.which});
  while (!missing_.empty() && open_.size() < window_.size()) {
    if (now < next_at_) {
      out.wake_at = next_at_;
      break;
    }
    const auto left = list_.files[missing_.back()].bytes - offset_;
    const auto size = std::min<std::size_t>(left, copy_piece_bytes);
    open_.push_back({{missing_.back(), offset_}, size, now});
    out.ask.push_back({shard_, copy_, open_.back().which});
    const auto least = std::chrono::duration<double>{
      static_cast<double>(size) / static_cast<double>(config_.bytes_per_second)};
    next_at_ = std::max(next_at_, now - rate_slack)
               + std::chrono::duration_cast<duration>(least);
    offset_ += size;
    if (size == left) {
      missing_.pop_back();
      offset_ = 0;
    }
  }
  if (awaits_pieces())
    out.wake_at = std::min(out.wake_at, quiet_since_ + repeat_after_);
}

bool copy_transfer::awaits(const copy_answer& x) const {
  if (!list_asked_at_ || x.shard != shard_ || x.copy != copy_)
    return false;
  const auto* piece = std::get_if<copy_piece>(&x.what);
  if (piece == nullptr)
    return !std::holds_alternative<copy_list>(x.what) || !is_listed();
  const auto found = std::ranges::find(
    open_, piece_wanted{piece->file, piece->offset}, &open_piece::which);
  return found != open_.end() && !found->bytes && found->size == piece->bytes.size();
}

copy_transfer::output copy_transfer::listed(
  const copy_list& x, std::vector<std::uint32_t> missing, time_point now) {
  TROUPE_ASSERT(!x.files.empty());
  list_ = x;
  missing_ = std::move(missing);
  std::ranges::sort(missing_, std::greater{});
  offset_ = 0;
  progress_ = {};
  for (const auto i : missing_)
    progress_.total_bytes += x.files[i].bytes;
  listed_at_ = now;
  next_at_ = now;
  return go_on(now);
}

std::vector<copy_piece> copy_transfer::arrived(copy_piece x, time_point now) {
  const auto found
    = std::ranges::find(open_, piece_wanted{x.file, x.offset}, &open_piece::which);
  TROUPE_ASSERT(found != open_.end());
  found->bytes = std::move(x.bytes);
  const auto took = now - found->asked_at;
  if (!found->was_overdue) // Otherwise it is unknown which query was answered.
    window_.answered(took, found->size == copy_piece_bytes);
  // The next piece may wait behind a needless repeat of this one.
  repeat_after_ = std::clamp(3 * took, config_.piece_after, config_.piece_after_max);
  auto result = std::vector<copy_piece>{};
  for (; !open_.empty() && open_.front().bytes; open_.pop_front()) {
    auto& next = open_.front();
    progress_.done_bytes += next.size;
    result.push_back({next.which.file, next.which.offset, std::move(*next.bytes)});
  }
  return result;
}

copy_transfer::output copy_transfer::stored(time_point now) { return go_on(now); }

copy_transfer::output copy_transfer::gone(time_point now) {
  ask_for_copy();
  return tick(now);
}

void copy_transfer::ask_for_copy() {
  ++copy_;
  list_ = {};
  list_asked_at_.reset();
  missing_.clear();
  offset_ = 0;
  open_.clear();
}

copy_transfer::output copy_transfer::go_on(time_point now) {
  progress_at_ = quiet_since_ = now;
  if (!missing_.empty() || !open_.empty())
    return tick(now);
  if (
    now >= listed_at_ + config_.renew_after
    && renewal_count_ < config_.renewal_count_max) {
    ++renewal_count_;
    ask_for_copy();
    return tick(now);
  }
  auto out = output{};
  out.complete = true;
  return out;
}

} // namespace troupe::storage
