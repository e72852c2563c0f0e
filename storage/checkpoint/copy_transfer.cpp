#include "storage/checkpoint/copy_transfer.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace troupe::storage {

copy_transfer::copy_transfer(
  shard_id shard, std::uint64_t copy, const copy_transfer_config& config, time_point now)
    : config_{config}, shard_{shard}, copy_{copy}, next_at_{now}, progress_at_{now},
      listed_at_{now} {}

copy_query copy_transfer::query() const {
  if (!is_listed())
    return {shard_, copy_, copy_wanted{}};
  return {shard_, copy_, piece_wanted{missing_.back(), offset_}};
}

copy_transfer::output copy_transfer::tick(time_point now) {
  auto out = output{};
  if (now >= progress_at_ + config_.timeout) {
    out.failed = "the other replica does not answer";
    return out;
  }
  const auto repeat_after = is_listed() ? config_.piece_after : config_.list_after;
  const auto due = asked_at_ ? *asked_at_ + repeat_after : next_at_;
  if (now >= due) {
    out.ask = query();
    asked_at_ = now;
    out.wake_at = now + repeat_after;
  } else {
    out.wake_at = due;
  }
  return out;
}

bool copy_transfer::awaits(const copy_answer& x) const {
  if (!asked_at_ || x.shard != shard_ || x.copy != copy_)
    return false;
  const auto* piece = std::get_if<copy_piece>(&x.what);
  if (piece == nullptr)
    return !std::holds_alternative<copy_list>(x.what) || !is_listed();
  if (!is_listed() || piece->file != missing_.back() || piece->offset != offset_)
    return false;
  const auto left = list_.files[piece->file].bytes - offset_;
  return piece->bytes.size() == std::min<std::uint64_t>(left, copy_piece_bytes);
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

copy_transfer::output copy_transfer::stored(const copy_piece& x, time_point now) {
  // The time since the query counts: the rate is that of the whole transfer.
  using seconds = std::chrono::duration<double>;
  const auto least = seconds{
    static_cast<double>(x.bytes.size()) / static_cast<double>(config_.bytes_per_second)};
  next_at_ = *asked_at_ + std::chrono::duration_cast<duration>(least);
  offset_ += x.bytes.size();
  progress_.done_bytes += x.bytes.size();
  if (offset_ == list_.files[missing_.back()].bytes) {
    missing_.pop_back();
    offset_ = 0;
  }
  return go_on(now);
}

copy_transfer::output copy_transfer::gone(time_point now) {
  ask_for_copy();
  asked_at_.reset();
  next_at_ = now;
  return tick(now);
}

void copy_transfer::ask_for_copy() {
  ++copy_;
  list_ = {};
  missing_.clear();
  offset_ = 0;
}

copy_transfer::output copy_transfer::go_on(time_point now) {
  progress_at_ = now;
  asked_at_.reset();
  if (!missing_.empty())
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
