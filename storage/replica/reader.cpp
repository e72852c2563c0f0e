#include "storage/replica/reader.hpp"

#include "storage/replica/beats.hpp"
#include "storage/replica/direct_reads.hpp"
#include "storage/replica/grace_periods.hpp"
#include "storage/replica/state.hpp"

namespace troupe::storage {

namespace {

std::optional<slot_range> slots_of_step(const mastership& m) {
  return m.moving ? std::optional{m.moving->step().slots} : std::nullopt;
}

bool is_about(const read_permit& x, const replica_state& s) {
  return x.rows == s.master->rows.index() && x.slots == s.slots
         && x.moving == slots_of_step(*s.master);
}

} // namespace

replica_reader::replica_reader(const caf::execution_unit* home)
    : home_{home}, retired_{std::make_unique<retired_memory>()} {}

replica_reader::~replica_reader() = default;

void replica_reader::publish(
  const replica_state& s, actors::wall_trust trust_min, counter* reads) {
  const auto serves = s.master && s.applied >= s.master->start;
  if (
    !serves || !own_permit_ || !is_about(*own_permit_, s)
    || own_permit_->trust_min != trust_min) {
    withdraw();
    // An old permit may hold a whole table. So at most one waits for a stalled reader.
    if (!serves || !retired_->empty())
      return;
    own_permit_ = std::make_unique<read_permit>();
    own_permit_->rows = s.master->rows.index();
    own_permit_->at = s.at;
    own_permit_->shard = s.self.who.shard;
    own_permit_->slots = s.slots;
    own_permit_->moving = slots_of_step(*s.master);
    own_permit_->trust_min = trust_min;
    own_permit_->reads = reads;
    own_permit_->budget = s.evaluation_budget();
  }
  // A write takes the cache line from all readers, even if it changes nothing.
  if (const auto end = lease_end(s); own_permit_->lease_end.load() != end)
    own_permit_->lease_end.store(end);
  if (own_permit_->commit.load() != s.commit)
    own_permit_->commit.store(s.commit);
  if (permit() == nullptr)
    permit_.store(own_permit_.get());
}

void replica_reader::withdraw() {
  if (own_permit_) {
    permit_.store(nullptr);
    retired_->add(std::move(own_permit_), sizeof(read_permit));
  }
  retired_->collect();
}

} // namespace troupe::storage
