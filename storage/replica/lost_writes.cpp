#include "storage/replica/lost_writes.hpp"

#include "actors/base/marks.hpp"
#include "storage/model/byte_fields.hpp"
#include "storage/model/families.hpp"
#include "storage/model/patch.hpp"
#include "storage/model/record_bytes.hpp"
#include "storage/replica/full_disk.hpp"
#include "storage/replica/writes.hpp"

#include <map>
#include <set>
#include <utility>

namespace troupe::storage {

namespace {

// These bound the work of one replay on the replica's event loop.
constexpr auto searched_records_max = std::uint64_t{50'000};
constexpr auto patched_bytes_max = 32 * replay_bytes_max;

/// Whether the row belongs to an entity, a message or the stored metrics.
bool is_apart_from_redis(const effect_view& x) {
  return x.space == space::outbox
         || (x.space == space::app && (x.key.starts_with('e') || x.key.starts_with('m')));
}

bool is_undisturbed_since(
  const log_tail& log, const position& searched, slot in,
  const std::set<request_id>& requests) {
  if (
    !log.has(searched)
    || log.end().seq.value() - searched.seq.value() > searched_records_max)
    return false;
  for (auto seq = searched.seq.next(); seq <= log.end().seq; seq = seq.next()) {
    const auto* x = log.find(seq);
    if (x == nullptr)
      return false;
    if (const auto slots = slots_disturbed_by(**x); slots && slots->contains(in))
      return false;
    if (const auto write = write_in(**x); write && requests.contains(write->request))
      return false;
  }
  return true;
}

/// Combines changes, so that each row has one, and none is a patch.
class net_changes {
public:
  net_changes(slot in, const row_view& rows) : in_{in}, rows_{&rows} {}

  void add(effect x) {
    const auto place = std::pair{x.space, x.key};
    if (ends_family(x))
      for (auto i = all_.lower_bound(place);
           i != all_.end() && i->first.second.starts_with(x.key);)
        i = all_.erase(i);
    const auto [found, is_new] = all_.try_emplace(place);
    auto& value = found->second;
    if (!x.patch) {
      value = std::move(x.value);
      return;
    }
    patched_bytes_ += new_size_of(x);
    // This goes on after a missing row, so that the master loads all of them at once.
    if (is_new && patched_bytes_ <= patched_bytes_max)
      value = rows_->get({in_, x.space}, x.key);
    fit_ = fit_ && patched_bytes_ <= patched_bytes_max && value && apply_patch(x, *value);
  }

  /// Returns none if a patch was made for another row, or if the changes are too large.
  [[nodiscard]] std::optional<std::vector<effect>> take(std::uint64_t version) {
    auto result = std::vector<effect>{};
    auto bytes = std::size_t{0};
    for (auto& [place, value] : all_) {
      if (value) {
        value->version = version;
        bytes += value->bytes.size();
      }
      result.push_back({place.second, std::move(value), place.first});
    }
    std::erase(result, removal_mark());
    if (!fit_ || bytes > replay_bytes_max)
      return std::nullopt;
    return result;
  }

private:
  slot in_;
  const row_view* rows_;
  std::map<std::pair<space, std::string>, std::optional<row>> all_;
  std::size_t patched_bytes_ = 0;
  bool fit_ = true;
};

std::string_view append_lost_writes(
  turn& t, slot in, const position& searched, const std::vector<record_ptr>& lost,
  const row_view& rows) {
  auto writes = std::vector<write_record>{};
  auto requests = std::set<request_id>{};
  for (const auto& x : lost) {
    const auto write = write_in(*x);
    if (!write || write->in != in || !requests.insert(write->request).second)
      return replay_unfit;
    writes.push_back(write->copy());
  }
  if (buggify<"replay: the master no longer has the log to search">())
    return replay_outdated;
  if (!is_undisturbed_since(t.s.log, searched, in, requests)) {
    mark<"replay: the master refuses an outdated replay">();
    return replay_outdated;
  }
  auto changes = net_changes{in, rows};
  for (auto& write : writes)
    for (auto& x : std::exchange(write.effects, {}))
      changes.add(std::move(x));
  auto effects
    = changes.take(t.s.slots.find(in)->version_base + t.s.log.end().seq.next().value());
  if (!effects || writes.empty() || rows.lacks_rows())
    return replay_unfit;
  if (room_for(t, *effects, true) != answer_status::ok)
    return replay_no_room;
  // One record has all changes, so that no failover keeps a push and loses the pop behind it.
  mark<"replay: the master appends lost records">();
  writes.front().effects = *std::move(effects);
  for (auto& write : writes)
    append_own(t, std::move(write));
  return replay_written;
}

} // namespace

command replay_command(const position& searched, std::span<const record_ptr> lost) {
  return {written_by([&](auto& out) {
    out.raw(as_bytes(replay_command_prefix));
    out.number(std::uint64_t{searched.at.value()});
    out.number(searched.seq.value());
    for (const auto& x : lost)
      out.text(as_text(encoded(*x)));
  })};
}

std::optional<slot_range> slots_disturbed_by(const record& x) {
  if (const auto* move = x.get_if<slot_move_record>())
    return move->slots;
  const auto write = write_in(x);
  if (!write)
    return std::nullopt;
  if (write->reply == flush_mark)
    return slot_range{slot{0}, slot{slot_count - 1}};
  // A master of release 0.4 logs a Redis error for a replay. That must not prevent the next one.
  auto disturbs = write->effects.empty() && !write->reply.starts_with("replay ")
                  && !write->reply.starts_with("-ERR");
  for (const auto& e : write->effects)
    disturbs = disturbs || !is_apart_from_redis(e);
  return disturbs ? std::optional{slot_range{write->in, write->in}} : std::nullopt;
}

evaluation
replay_lost_writes(turn& t, const write_request& request, const row_view& rows) {
  auto in = byte_reader{as_bytes(std::get<command>(request.what).bytes)
                          .subspan(replay_command_prefix.size())};
  const auto searched
    = position{epoch{in.number<std::uint64_t>()}, lsn{in.number<std::uint64_t>()}};
  auto lost = std::vector<record_ptr>{};
  while (!in.done()) {
    auto one = decode_record(as_bytes(in.text()));
    if (!one)
      return {{}, std::string{replay_unfit}};
    lost.push_back(std::move(*one));
  }
  return {{}, std::string{append_lost_writes(t, request.in, searched, lost, rows)}};
}

} // namespace troupe::storage
