#include "storage/replica/scans.hpp"

#include "storage/model/row_scan.hpp"
#include "storage/replica/reads.hpp"
#include "storage/replica/slot_locks.hpp"
#include "storage/replica/slot_moves.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace troupe::storage {

namespace {

/// Returns the first slot that the page must not include.
slot end_of_slots(const replica_state& s, slot first, slot last) {
  auto result = first;
  while (result <= last && result.value() - first.value() < scan_slots_max
         && owns(s, result))
    result = result.next();
  return result;
}

/// Fills `job.unstored`. Moves `job.end` forward if there are more changes than a page needs,
/// or if it takes too long to find them. Returns the newest of their records.
lsn copy_unstored(const row_table& table, scan_job& job) {
  const auto& what = job.what;
  auto newest = lsn{0};
  auto changes = std::size_t{0};
  auto count = std::size_t{0};
  auto bytes = std::size_t{0};
  for (auto in = job.first; in < job.end.in; in = in.next()) {
    changes += table.unstored_count(in);
    if (in != job.first && changes > scan_steps_max) {
      job.end = {in};
      break;
    }
    for (const auto* x :
         table.unstored({in, what.space}, what.prefix, first_key(job, in))) {
      const auto key = x->key();
      if (what.heads_only && head_of(key, what.prefix.size()) != key)
        continue;
      if (
        job.unstored.size() == scan_steps_max || count > what.count_max
        || bytes > what.bytes_max) {
        job.end = {in, std::string{key}};
        return newest;
      }
      auto& copy
        = job.unstored.emplace_back(unstored_row{{in, std::string{key}}, std::nullopt});
      if (auto value = x->value()) {
        if (what.without_bytes)
          value->bytes = {};
        copy.value = value->copy();
        ++count;
      }
      newest = std::max(newest, x->at());
      bytes += key.size() + (copy.value ? copy.value->bytes.size() : 0);
    }
  }
  return newest;
}

} // namespace

std::optional<lsn> begin_scan(turn& t, const read_request& request) {
  auto what = decode_scan(std::get<command>(request.what));
  if (!what || what->last < request.in) {
    t.out.answers.push_back(
      {request.from, answer_status::ok, "-ERR unknown kind of scan\r\n", {}, {}});
    return std::nullopt;
  }
  if (
    t.s.scan_count >= scans_at_once_max || last_whole_record(t.s) < t.s.log.end().seq
    || t.s.master->rows.unstored_count(request.in) > scanned_changes_max) {
    refuse(t, request.from, answer_status::busy);
    return std::nullopt;
  }
  ++t.s.scan_count;
  auto job = scan_job{std::move(*what), request.in, request.wall_ms};
  job.end.in = end_of_slots(t.s, job.first, job.what.last);
  const auto newest
    = t.s.applied < t.s.log.end().seq ? copy_unstored(t.s.master->rows, job) : lsn{0};
  t.out.cold_reads.push_back(
    {.what = nullptr,
     .at = t.s.log.position_of(t.s.applied),
     .master = std::nullopt,
     .scan = std::make_shared<const scan_job>(std::move(job)),
     .scan_of = request.from});
  return newest;
}

void on_page_read(turn& t, answer page) {
  --t.s.scan_count;
  if (!t.s.master)
    return;
  auto& m = *t.s.master;
  // It is missing if its deadline has passed, or if an earlier mastership has begun it.
  const auto read = std::ranges::find(m.reads, page.to, &pending_read::from);
  if (read == m.reads.end())
    return;
  read->reply = std::move(page.reply);
  read->scanning = false;
  m.read_bytes += read->reply.size();
  reads_may_go(t);
}

} // namespace troupe::storage
