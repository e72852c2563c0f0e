#include "storage/replica/shipping.hpp"

#include "actors/base/marks.hpp"
#include "storage/replica/commit.hpp"
#include "storage/replica/handover.hpp"
#include "storage/replica/spare_slaves.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

void ship_batch(
  turn& t, replica_id to, outgoing_stream& stream, std::vector<record_ptr> records) {
  auto prev = t.s.log.position_of(stream.sent);
  if (stream.in_flight.empty())
    stream.progress_at = t.now;
  if (!records.empty()) {
    auto bytes = std::size_t{0};
    for (const auto& x : records)
      bytes += bytes_of(*x);
    stream.sent = records.back()->at.seq;
    stream.in_flight.push_back({stream.sent, bytes});
    stream.in_flight_bytes += bytes;
  }
  send(t, to, ship{stream.id, prev, std::move(records), t.s.commit});
}

/// Returns the next records in memory; none when they must be read from disk.
std::vector<record_ptr> next_batch(const turn& t, lsn first, lsn last) {
  constexpr auto usual_count_max = std::size_t{1'024};
  auto result = std::vector<record_ptr>{};
  auto bytes = std::size_t{0};
  for (auto seq = first; seq <= last && bytes < t.s.self.batch_bytes; seq = seq.next()) {
    const auto* found = t.s.log.find(seq);
    if (found == nullptr)
      break;
    if (result.empty())
      result.reserve(
        std::min<std::size_t>(last.value() + 1 - first.value(), usual_count_max));
    bytes += bytes_of(**found);
    result.push_back(*found);
    if (seq < last && buggify<"storage: records are shipped in small batches">())
      break;
  }
  return result;
}

/// A credit of 0 stops the stream. With any other credit one batch may be under way,
/// however large its records are.
bool has_credit(const outgoing_stream& stream) {
  return stream.credit_bytes > 0
         && (stream.in_flight.empty() || stream.in_flight_bytes < stream.credit_bytes);
}

/// Whether the log still has the records that the slave needs next.
bool has_next(const turn& t, const outgoing_stream& stream) {
  return stream.sent >= t.s.log.base().seq;
}

/// The log no longer has the next records of a slave. `common` is the last record that both
/// logs had, as far as it is known.
void refer_to_copy(turn& t, replica_id to, std::uint64_t stream, const position& common) {
  if (t.s.master->peers[to].takes_copies)
    send(t, to, needs_checkpoint{stream, common});
  t.out.told.emplace_back(fell_behind{to});
}

void fill(turn& t, replica_id to, outgoing_stream& stream) {
  const auto last = last_for(*t.s.master, t.s.master->peers.at(to));
  while (stream.sent < last && has_credit(stream) && !stream.reading
         && has_next(t, stream)) {
    auto first = stream.sent.next();
    auto records = next_batch(t, first, last);
    if (records.empty()) {
      mark<"storage: records for a slave are read from disk">();
      stream.reading = true;
      t.out.reads.push_back({to, stream.id, first, t.s.self.batch_bytes});
      return;
    }
    ship_batch(t, to, stream, std::move(records));
  }
}

void acknowledged(outgoing_stream& stream, lsn up_to, time_point now) {
  while (!stream.in_flight.empty() && stream.in_flight.front().last <= up_to) {
    stream.in_flight_bytes -= stream.in_flight.front().bytes;
    stream.in_flight.pop_front();
    stream.progress_at = now;
  }
}

} // namespace

void on(turn& t, replica_id from, const subscribe& m) {
  if (!t.s.master || !t.s.master->peers.contains(from))
    return;
  auto& p = t.s.master->peers[from];
  if (m.end.seq < p.match)
    return; // A late duplicate: the slave has acknowledged more since.
  p.heard = true;
  p.format_max = m.format_max;
  p.takes_copies = m.takes_copies;
  // Keep the current stream until a new one begins. If this is a late duplicate, the
  // slave will not subscribe again.
  auto shared = common(m.history, m.end, t.s.log.history());
  if (shared < t.s.log.base()) {
    refer_to_copy(t, from, m.stream, shared);
    return;
  }
  if (shared < m.end) {
    send(t, from, diverged{m.stream, shared});
    return;
  }
  auto& stream = p.stream.emplace();
  stream.id = m.stream;
  stream.begin = stream.sent = shared.seq;
  stream.credit_bytes = m.credit_bytes;
  stream.progress_at = t.now;
  // Sent even if it is empty: the slave learns from it that its log equals the master's.
  auto first = has_credit(stream)
                 ? next_batch(t, shared.seq.next(), last_for(*t.s.master, p))
                 : std::vector<record_ptr>{};
  ship_batch(t, from, stream, std::move(first));
  fill(t, from, stream);
}

void on(turn& t, replica_id from, const ship_ack& m) {
  if (!t.s.master || !t.s.master->peers.contains(from))
    return;
  auto& p = t.s.master->peers[from];
  p.heard = true;
  p.match = std::max(p.match, m.acked);
  p.applied = std::max(p.applied, m.applied);
  if (m.asks_commit)
    await_all_slaves(t);
  if (p.stream) {
    acknowledged(*p.stream, m.acked, t.now);
    p.stream->sent = std::max(p.stream->sent, p.match);
    p.stream->credit_bytes = m.credit_bytes;
    fill(t, from, *p.stream);
    if (m.asks_commit && has_next(t, *p.stream))
      ship_batch(t, from, *p.stream, {});
  }
  advance_commit(t);
  advance_transfer(t);
}

void ship_all(turn& t) {
  for (auto& [id, p] : t.s.master->peers) {
    if (p.stream)
      fill(t, id, *p.stream);
  }
}

void resend_if_stuck(turn& t, replica_id to) {
  auto& p = t.s.master->peers[to];
  // A replica that was removed and added again may believe that it still has a stream. It
  // subscribes when it gets a Ship that does not continue its log.
  if (!p.stream && !t.s.config().is_voter(to))
    send(t, to, ship{0, t.s.log.end(), {}, t.s.commit});
  if (!p.stream || t.now < p.stream->progress_at + 3 * t.s.timing().beat)
    return;
  auto& stream = *p.stream;
  auto is_complete = p.match == t.s.log.end().seq;
  if (stream.in_flight.empty() && (is_complete || stream.reading))
    return;
  mark<"storage: records are shipped again">();
  stream.in_flight.clear();
  stream.in_flight_bytes = 0;
  stream.reading = false;
  stream.progress_at = t.now;
  stream.sent = std::max(p.match, stream.begin);
  if (!has_next(t, stream)) {
    refer_to_copy(t, to, stream.id, {});
    return;
  }
  fill(t, to, stream);
  // No records can be sent, perhaps because the slave's last ShipAck was lost. An empty Ship
  // makes the slave send a new ShipAck, with its position and its credit.
  if (stream.in_flight.empty() && !stream.reading)
    ship_batch(t, to, stream, {});
}

void on_released(turn& t, lsn base) {
  // While a copy is installed, `base` may be that of the copy, which replaces the log anyway.
  if (base <= t.s.log.base().seq || (t.s.copying && t.s.copying->installing))
    return;
  t.s.log.release_to(base);
  if (!t.s.master)
    return;
  for (auto& [id, p] : t.s.master->peers)
    if (p.stream && !has_next(t, *p.stream))
      refer_to_copy(t, id, p.stream->id, {});
}

void on_log_was_read(
  turn& t, const log_read& asked, const std::vector<record_ptr>& records) {
  if (!t.s.master || !t.s.master->peers.contains(asked.to))
    return;
  auto& p = t.s.master->peers[asked.to];
  if (!p.stream || p.stream->id != asked.stream || !p.stream->reading)
    return;
  p.stream->reading = false;
  // The stream may have been set back since. Then read again, from where it is now.
  if (asked.first == p.stream->sent.next() && !records.empty())
    ship_batch(t, asked.to, *p.stream, records);
  fill(t, asked.to, *p.stream);
}

} // namespace troupe::storage
