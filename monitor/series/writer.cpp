#include "monitor/series/writer.hpp"

#include "actors/base/assert.hpp"
#include "storage/model/row_fetch.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::monitor {

namespace {

using storage::space;

constexpr auto done = std::string_view{"done"};
constexpr auto refused = std::string_view{"refused"};

// A write is one message to each replica. Larger ones would delay those of others.
constexpr auto write_bytes_max = std::size_t{256} << 10;

std::uint64_t expiry_of(std::uint32_t end_minute, std::chrono::milliseconds kept) {
  const auto end = std::chrono::milliseconds{std::chrono::minutes{end_minute}};
  return static_cast<std::uint64_t>((end + kept).count());
}

} // namespace

std::size_t series_writer::add(unwritten_minute x) {
  bytes_ += x.bytes();
  waiting_.push_back(std::move(x));
  auto dropped = std::size_t{0};
  // The first one may be under way.
  while (bytes_ > config_.unwritten_max.bytes && waiting_.size() > 2) {
    bytes_ -= waiting_[1].bytes();
    waiting_.erase(waiting_.begin() + 1);
    ++dropped;
  }
  return dropped;
}

series_writer::day_of_run series_writer::first_day() const {
  return {waiting_.front().number / minutes_of_day, waiting_.front().incarnation};
}

std::optional<series_writer::request> series_writer::next() {
  if (waiting_.empty())
    return std::nullopt;
  const auto day = first_day();
  if (listed_.contains(day)) {
    doing_ = doing::writing_rows;
    return write_rows();
  }
  if (directory_) {
    doing_ = doing::writing_directory;
    return write_directory(day.first);
  }
  doing_ = doing::reading_directory;
  return request{directory_slot(), directory_key(day.first)};
}

series_writer::request series_writer::write_directory(std::uint32_t day) const {
  const auto key = directory_key(day);
  auto runs = directory_->runs;
  runs.push_back({self_, name_, waiting_.front().incarnation, waiting_.front().number});
  auto result = storage::conditional_write{
    {{key, storage::is_absent{}, space::app}},
    {{key,
      storage::row{
        0, 0, expiry_of((day + 1) * minutes_of_day, config_.keep_hours), encode(runs)},
      space::app}},
    std::string{done},
    std::string{refused}};
  if (directory_->version)
    result.when[0].what = storage::has_version{*directory_->version};
  return {directory_slot(), std::move(result)};
}

series_writer::request series_writer::write_rows() {
  const auto& x = waiting_.front();
  const auto hour = x.number / minutes_of_hour;
  auto result
    = storage::conditional_write{{}, {}, std::string{done}, std::string{refused}};
  auto bytes = std::size_t{0};
  written_.clear();
  for (const auto& [service, rows] : x.groups) {
    bytes += rows.minute.size() + rows.hour.size();
    if (!written_.empty() && bytes > write_bytes_max)
      break;
    written_.push_back(service);
    const auto type = x.last && service.empty() ? last_minute_type : std::uint8_t{0};
    const auto key
      = series_key(series_step::minute, self_, x.incarnation, x.number, service);
    if (result.when.empty())
      result.when.push_back({key, storage::is_absent{}, space::app});
    result.effects.push_back(
      {key,
       storage::row{type, 0, expiry_of(x.number + 1, config_.keep_minutes), rows.minute},
       space::app});
    result.effects.push_back(
      {series_key(series_step::hour, self_, x.incarnation, hour, service),
       storage::row{
         0, 0, expiry_of((hour + 1) * minutes_of_hour, config_.keep_hours), rows.hour},
       space::app});
  }
  return {series_slot(self_), std::move(result)};
}

void series_writer::answered(std::string_view reply) {
  TROUPE_ASSERT(!waiting_.empty());
  switch (doing_) {
    case doing::reading_directory:
      directory_read(reply);
      return;
    case doing::writing_directory:
      if (reply == done)
        listed_.insert(first_day());
      directory_.reset(); // If another node has changed it, it is read again.
      return;
    case doing::writing_rows:
      rows_written(); // If it was refused, an earlier attempt has written them.
      return;
  }
}

void series_writer::directory_read(std::string_view reply) {
  directory_.emplace();
  const auto rows = storage::decode_rows(reply);
  if (!rows || rows->empty() || !rows->front())
    return;
  directory_->version = rows->front()->version;
  if (auto runs = decode_directory(rows->front()->bytes))
    directory_->runs = std::move(*runs);
  const auto day = first_day();
  const auto is_own
    = [&](const series_run& x) { return x.node == self_ && x.incarnation == day.second; };
  if (std::ranges::any_of(directory_->runs, is_own)) {
    listed_.insert(day);
    directory_.reset();
  }
}

void series_writer::rows_written() {
  auto& first = waiting_.front();
  bytes_ -= first.bytes();
  for (const auto& service : written_)
    first.groups.erase(service);
  if (first.groups.empty())
    waiting_.pop_front();
  else
    bytes_ += first.bytes();
}

} // namespace troupe::monitor
