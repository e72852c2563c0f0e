#include "monitor/series/rows.hpp"
#include "monitor/series/series.pb.h"

#include <algorithm>
#include <utility>

namespace troupe::monitor {

namespace {

error corrupt_series(const std::string& what) {
  return fail(ec::corrupt, "stored metrics are damaged: " + what);
}

template <class Message>
bool parse_series(std::string_view bytes, Message& to) {
  return to.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

void put(const figure_key& key, const figure& x, v1::SeriesFigure& out) {
  out.set_measure(static_cast<std::uint32_t>(key.what));
  out.set_subject(key.subject);
  out.set_code(key.code);
  out.set_sum(x.sum);
  auto before = std::uint32_t{0};
  for (const auto& [bucket, count] : x.buckets) {
    out.add_bucket_steps(bucket - std::exchange(before, bucket));
    out.add_bucket_counts(count);
  }
}

/// Measures of later versions are kept: their numbers mean nothing here.
bool get(const v1::SeriesFigure& in, figures& out) {
  if (in.measure() > 0xff || in.bucket_steps_size() != in.bucket_counts_size())
    return false;
  auto& x = out[{static_cast<measure>(in.measure()), in.subject(), in.code()}];
  x.sum = in.sum();
  auto bucket = std::uint64_t{0};
  for (auto i = 0; i < in.bucket_steps_size(); ++i) {
    bucket += in.bucket_steps(i);
    if (bucket >= histogram_layout::bucket_count)
      return false;
    x.buckets[static_cast<std::uint32_t>(bucket)] += in.bucket_counts(i);
  }
  return true;
}

} // namespace

std::string encode(const series_row& x) {
  auto message = v1::SeriesRow{};
  message.set_covered_ms(x.covered_ms);
  for (const auto& [key, value] : x.all)
    put(key, value, *message.add_figures());
  return message.SerializeAsString();
}

expected<series_row> decode_series_row(std::string_view bytes) {
  auto message = v1::SeriesRow{};
  if (!parse_series(bytes, message))
    return corrupt_series("a row does not parse");
  auto result = series_row{message.covered_ms(), {}};
  for (const auto& x : message.figures())
    if (!get(x, result.all))
      return corrupt_series("a row has an invalid figure");
  return result;
}

std::string encode(const std::vector<series_run>& x) {
  auto message = v1::SeriesDirectory{};
  for (const auto& from : x) {
    auto& to = *message.add_runs();
    const auto& id = from.node.value().value();
    to.set_node(std::string{id.begin(), id.end()});
    to.set_name(from.name);
    to.set_incarnation(from.incarnation.value());
    to.set_first_minute(from.first_minute);
  }
  return message.SerializeAsString();
}

expected<std::vector<series_run>> decode_directory(std::string_view bytes) {
  auto message = v1::SeriesDirectory{};
  if (!parse_series(bytes, message))
    return corrupt_series("a directory does not parse");
  auto result = std::vector<series_run>{};
  for (const auto& from : message.runs()) {
    auto id = uuid::bytes{};
    if (from.node().size() != id.size())
      return corrupt_series("a directory has an invalid node");
    std::ranges::transform(
      from.node(), id.begin(), [](char c) { return static_cast<std::uint8_t>(c); });
    result.push_back(
      {node_id{uuid{id}}, from.name(), incarnation{from.incarnation()},
       from.first_minute()});
  }
  return result;
}

std::string encode(const std::deque<unwritten_minute>& x) {
  auto message = v1::UnwrittenSeries{};
  for (const auto& from : x) {
    auto& to = *message.add_minutes();
    to.set_incarnation(from.incarnation.value());
    to.set_number(from.number);
    to.set_last(from.last);
    for (const auto& [name, rows] : from.groups) {
      auto& group = *to.add_groups();
      group.set_name(name);
      group.set_minute(rows.minute);
      group.set_hour(rows.hour);
    }
  }
  return message.SerializeAsString();
}

expected<std::deque<unwritten_minute>> decode_unwritten(std::string_view bytes) {
  auto message = v1::UnwrittenSeries{};
  if (!parse_series(bytes, message))
    return corrupt_series("the file with unwritten minutes does not parse");
  auto result = std::deque<unwritten_minute>{};
  for (const auto& from : message.minutes()) {
    auto& to = result.emplace_back();
    to.incarnation = incarnation{from.incarnation()};
    to.number = from.number();
    to.last = from.last();
    for (const auto& group : from.groups())
      to.groups[group.name()] = {group.minute(), group.hour()};
  }
  return result;
}

} // namespace troupe::monitor
