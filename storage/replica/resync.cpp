#include "storage/replica/resync.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "storage/replica/election.hpp"
#include "storage/replica/following.hpp"
#include "storage/replica/format_level.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

void on(turn& t, replica_id from, const needs_checkpoint& m) {
  const auto& stream = t.s.stream;
  if (t.s.copying || !(stream.open || stream.established) || from != t.s.known_master)
    return;
  // After a delayed Subscribe, the master uses that old stream id until we subscribe again.
  if (m.stream != stream.id)
    return subscribe_unless_open(t);
  // As for `diverged`. Without a common record, the master may only have forgotten the epochs.
  if (
    stream.open && m.common != position{} && m.common.seq >= t.s.verified
    && quarantine_if_diverged(t, m.common))
    return;
  // Everything that is committed or was acknowledged is in the master's log, too.
  t.s.copying = copying_state{std::max({m.common.seq, t.s.commit, t.s.verified})};
  t.s.stream = {};
  mark<"storage: a slave needs a copy">();
  t.out.fetch = checkpoint_fetch{from};
}

// The copy may come from a later epoch than this replica has heard of. A master of an
// earlier epoch may lack some of its records, so this replica must not acknowledge anything
// in that epoch any more.
void on_checkpoint_arrived(turn& t, const checkpoint_offer& x) {
  if (!t.s.copying || t.s.copying->next)
    return;
  if (x.of_source > t.s.at)
    adopt(t, x.of_source);
  const auto common = t.s.copying->common;
  if (t.s.master || x.at.seq <= std::max({t.s.commit, t.s.verified, common})) {
    t.s.copying.reset();
    return;
  }
  t.s.asking.reset();
  t.s.candidate.reset();
  t.s.copying->next = x;
  install_if_idle(t);
}

void install_if_idle(turn& t) {
  auto& x = t.s.copying;
  if (!x || !x->next || x->installing || t.s.applying != t.s.applied)
    return;
  mark<"storage: a copy replaces log and store">();
  x->installing = true;
  t.out.install = checkpoint_install{x->next->at, x->common};
}

void on_checkpoint_failed(turn& t) {
  if (t.s.copying && !t.s.copying->next)
    t.s.copying.reset();
}

void on_checkpoint_installed(turn& t, applied_state&& x) {
  TROUPE_ASSERT(t.s.copying && t.s.copying->installing && x.at.seq > t.s.commit);
  if (const auto why = unsupported_format(t.s, x.config)) {
    quarantine(t, *why);
    return;
  }
  auto history = epoch_history{x.at};
  history.add_earlier(x.epochs);
  t.s.log = log_tail{std::move(history), std::move(x.config), {}};
  ++t.s.cut;
  t.out.cut = t.s.cut;
  t.s.durable = t.s.commit = t.s.applying = t.s.applied = t.s.flushed = x.at.seq;
  t.s.released = x.at.seq;
  t.s.apply_at = time_point::max();
  t.s.slots = std::move(x.slots);
  t.s.dedup = std::move(x.dedup);
  t.s.copying.reset();
}

} // namespace troupe::storage
