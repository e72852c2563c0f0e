#include "router/data/lost_case.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/marks.hpp"
#include "storage/log/stretch_read.hpp"
#include "storage/replica/lost_writes.hpp"
#include "storage/shards/messages.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

using namespace storage;

namespace {

/// A longer search would outlast the deadline of a shell command.
constexpr auto searched_log_bytes_max = std::uint64_t{256} << 20;

} // namespace

error lost_case::load() {
  auto fates = read_lost_fates(*files_, shards_directory, range_.of);
  if (!fates)
    return std::move(fates.error());
  saved_ = std::move(*fates);
  for (auto seq = range_.first.seq; seq <= range_.last.seq; seq = seq.next()) {
    const auto one = read_lost_record(*files_, shards_directory, range_, seq);
    if (!one)
      return one.error();
    core_.add(**one);
    if (const auto* fate = find_or_null(saved_, (*one)->at))
      core_.settle(seq, *fate);
  }
  return {};
}

void lost_case::search(const log_key& of, std::span<const stretch> log, lsn committed) {
  auto bytes = std::uint64_t{0};
  for (const auto& part : log) {
    const auto first = std::max(part.first, core_.next_to_see());
    if (first > std::min(part.last, committed))
      continue;
    bytes += part.live_bytes;
    const auto records = read_stretch(*files_, log_directory, of, part, first);
    if (!records || bytes > searched_log_bytes_max)
      return core_.give_up_history();
    for (const auto& x : *records)
      if (x->at.seq <= committed)
        core_.see(*x);
  }
}

void lost_case::hear(const replica_status& own, std::span<const loss_witness> witnesses) {
  core_.set_latest(is_latest_loss(range_.last, own, witnesses));
  if (
    own.replica != range_.of.replica || core_.has_config()
    || !were_never_committed(range_.first, own, witnesses))
    return;
  for (const auto& x : core_.entries())
    if (!needs_no_replay(x.alone) && has_awaited_commit(x.redis_slot, own, witnesses)) {
      mark<"replay: witnesses prove that a record was never acknowledged">();
      core_.settle(x.at.seq, lost_fate::unacknowledged);
    }
}

error lost_case::save() {
  auto added = lost_fates{};
  for (const auto& x : core_.entries())
    if (x.alone == lost_verdict::has_run && !saved_.contains(x.at))
      added.emplace(x.at, lost_fate::has_run);
    else if (x.alone == lost_verdict::unacknowledged && !saved_.contains(x.at))
      added.emplace(x.at, lost_fate::unacknowledged);
  if (auto why = note_lost_fates(*files_, shards_directory, range_.of, added))
    return why;
  saved_.merge(added);
  const auto is_settled
    = !range_.is_partial && core_.entries().size() == range_.size() && open_count() == 0;
  if (!is_settled || std::exchange(range_.dismissed, true))
    return {};
  return dismiss_lost_range(*files_, shards_directory, range_);
}

expected<command> lost_case::command_for(std::span<const lsn> records) const {
  auto lost = std::vector<record_ptr>{};
  for (const auto seq : records) {
    auto one = read_lost_record(*files_, shards_directory, range_, seq);
    if (!one)
      return std::move(one.error());
    lost.push_back(std::move(*one));
  }
  return replay_command(core_.seen(), lost);
}

std::size_t lost_case::open_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(
    core_.entries(), [](const auto& x) { return !needs_no_replay(x.alone); }));
}

} // namespace troupe::router
