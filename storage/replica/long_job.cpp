#include "storage/replica/long_job.hpp"

#include "storage/model/store_rows.hpp"
#include "storage/replica/full_disk.hpp"

#include <utility>

namespace troupe::storage {

waiting_rows::waiting_rows(
  const row_view& stored, const stopwatch& watch, time_point deadline,
  std::function<bool()> is_wanted)
    : stored_{&stored}, watch_{&watch}, until_{deadline}, is_wanted_{
                                                            std::move(is_wanted)} {
  if (watch) {
    const auto time_left = -watch(deadline);
    until_ -= time_left / 10;
  }
}

const std::optional<row>&
waiting_rows::row_at(slot_space in, std::string_view key) const {
  constexpr auto entry_bytes = std::size_t{128};
  const auto [place, is_new] = rows_.try_emplace(row_key(in, key));
  auto& found = place->second;
  if (is_new) {
    found = stored_->get(in, key);
    bytes_ += entry_bytes + key.size() + (found ? found->bytes.size() : 0);
  }
  return found;
}

std::optional<row> waiting_rows::get(slot_space in, std::string_view key) const {
  return row_at(in, key);
}

std::optional<row_ref>
waiting_rows::read(slot_space in, std::string_view key, row_copies& /*copies*/) const {
  const auto& found = row_at(in, key);
  return found ? std::optional{ref_to(*found)} : std::nullopt;
}

bool waiting_rows::has_time(duration /*ahead*/) const {
  return bytes_ <= bytes_max && (!is_wanted_ || is_wanted_())
         && (!*watch_ || (*watch_)(until_) < duration{0});
}

void waiting_rows::scan(
  slot_space in, std::string_view from, const row_visitor& visit) const {
  stored_->scan(in, from, visit);
}

job_result run_long_job(
  const long_job& x, const evaluator& commands, const row_view& stored,
  const stopwatch& watch) {
  const auto rows
    = waiting_rows{stored, watch, x.deadline, [&x] { return !x.lock.expired(); }};
  const auto in = slot_of(x.what);
  const auto& what = *command_of(x.what);
  const auto now = watch ? x.deadline + watch(x.deadline) : time_point::min();
  const auto wall_ms
    = std::visit([now](const auto& y) { return wall_ms_at(y, now); }, x.what);
  if (std::holds_alternative<read_request>(x.what))
    if (auto reply = commands.query(what, in, rows, wall_ms))
      return {{{}, *std::move(reply)}, false};
  auto result = job_result{commands.evaluate_at_level(x.format, what, in, rows, wall_ms)};
  if (x.is_disk_short) {
    mark_if_removal(result.done.effects, &commands, &what, in, rows);
    result.adds_data = adds_data(result.done.effects, in, rows);
  }
  return result;
}

} // namespace troupe::storage
