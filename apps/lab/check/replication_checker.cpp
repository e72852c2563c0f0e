#include "apps/lab/check/replication_checker.hpp"

#include "actors/base/containers.hpp"
#include "storage/model/record_bytes.hpp"
#include "storage/replica/spare_slaves.hpp"

#include <algorithm>

namespace troupe::lab {

using namespace storage;

namespace {

void must(bool holds, const std::string& what) {
  if (!holds)
    throw property_violated{what};
}

std::uint64_t extend(std::uint64_t chain, const record& x) {
  const auto bytes = encoded(x);
  auto low = crc32c(bytes, static_cast<std::uint32_t>(chain));
  auto high = crc32c(bytes, static_cast<std::uint32_t>(chain >> 32) ^ 0x9e3779b9U);
  return std::uint64_t{high} << 32 | low;
}

std::string named(replica_id who) { return "replica " + to_string(who); }

/// Returns how many voters of `x` are no voters of `other`.
std::ptrdiff_t voters_only_in(const shard_config& x, const shard_config& other) {
  return std::ranges::count_if(x.members, [&](const member& each) {
    return each.role == member_role::voter && !other.is_voter(each.replica);
  });
}

/// Checks a CONFIG that a master has just appended. A wrong step leads to two masters only
/// with rare faults, so the rules themselves are checked.
void check_step(const replica_state& s, const position& at, const shard_config& next) {
  const auto& last = s.log.config_at(before(at.seq));
  const auto what = "members: the CONFIG " + to_string(at);
  must(
    voters_only_in(last, next) + voters_only_in(next, last) <= 1,
    what + " changes more than one voter");
  must(&last == &s.log.config_at(s.commit), what + " follows one that is not committed");
  must(
    s.log.epoch_at(s.commit) == s.at, what + " precedes the first commit of its epoch");
}

} // namespace

void replication_checker::append(follower& f, const record_ptr& x) {
  must(x->at.seq.value() == f.log.size() + 1, "the log has a gap at " + to_string(x->at));
  auto chain = extend(f.log.empty() ? 0 : f.log.back().chain, *x);
  const auto [known, is_new] = records_.try_emplace(x->at, chain);
  must(
    known->second == chain,
    "I6: two logs that both hold " + to_string(x->at) + " differ there or before");
  if (is_new)
    note_write(*x);
  f.log.push_back({x->at, chain});
}

void replication_checker::note_write(const record& x) {
  const auto* write = x.get_if<write_record>();
  if (write == nullptr)
    return;
  writes_.emplace(x.at, write->request);
}

void replication_checker::started(
  replica_id who, position base, const std::vector<record_ptr>& log,
  const hard_state& hard) {
  auto& f = followers_[who];
  must(hard.at >= f.hard.at, "I8: the epoch of " + named(who) + " went back");
  must(
    hard.at > f.hard.at || !f.hard.voted_for || hard.voted_for == f.hard.voted_for,
    "I9: " + named(who) + " forgot its vote in epoch " + to_string(hard.at));
  f.hard = hard;
  f.commit = lsn{0};
  f.ruled = epoch{0};
  if (f.copy && *f.copy == base)
    take_copy(who, f);
  f.copy.reset();
  // The records up to `base` are not on disk any more, and cannot have changed.
  must(base.seq.value() <= f.log.size(), "the log begins behind its end");
  f.log.resize(base.seq.value());
  must(f.log.empty() || f.log.back().at == base, "the log's base is another record");
  for (const auto& x : log)
    append(f, x);
  must(
    f.log.size() >= f.durable.value(),
    "I9: " + named(who) + " begins with less than was durable");
  must(
    f.log.size() >= std::exchange(f.lost, lsn{0}).value(),
    "I13: " + named(who) + " takes part although its log has lost its end");
}

void replication_checker::stopped(replica_id who, std::optional<lsn> log_durable) {
  auto& f = followers_[who];
  f.durable = log_durable.value_or(f.durable);
  f.requests.clear();
}

void replication_checker::damaged(replica_id who, bool is_visible) {
  auto& f = followers_[who];
  f.lost = is_visible ? f.durable : lsn{0};
  f.durable = lsn{0};
  f.hard = {};
}

void replication_checker::installing(replica_id who, position at) {
  followers_[who].copy = at;
}

void replication_checker::installed(replica_id who) {
  auto& f = followers_[who];
  take_copy(who, f);
  f.copy.reset();
}

// A copy has all committed records up to its position, and nothing else.
void replication_checker::take_copy(replica_id who, follower& f) {
  const auto at = *f.copy;
  const auto index = at.seq.value() - 1;
  must(
    index < promised_.size() && promised_[index].what.at == at,
    "I4: " + named(who) + " installs a copy of " + to_string(at)
      + ", which is not promised");
  must(at.seq > f.commit, "I3: " + named(who) + " installs a copy that is too old");
  f.log.clear();
  for (std::size_t i = 0; i <= index; ++i)
    f.log.push_back(promised_[i].what);
  f.durable = std::min(f.durable, at.seq);
}

void replication_checker::handled(const replica& core, const replica_output& out) {
  const auto& s = core.state();
  auto& f = followers_[s.id()];
  if (out.truncate_after) {
    ++truncation_count_;
    must(
      *out.truncate_after >= f.commit,
      "I3: " + named(s.id()) + " cuts off committed records");
    f.log.resize(out.truncate_after->value());
  }
  for (const auto& x : out.append) {
    append(f, x);
    if (const auto* next = x->get_if<shard_config>(); next && s.master)
      check_step(s, x->at, *next);
  }
  if (auto broken = check_invariants(s))
    throw property_violated{*broken + " (" + named(s.id()) + ")"};
  if (s.quarantined)
    return;
  must(s.log.end().seq.value() == f.log.size(), "the output does not tell the log");
  if (s.master && f.ruled != s.at)
    check_new_master(s.id(), f, s.at);
  check_commit(f, s);
  f.commit = s.commit;
}

void replication_checker::check_new_master(replica_id who, follower& f, epoch at) {
  f.ruled = at;
  auto first = masters_.try_emplace(at, who).first->second;
  must(
    first == who, "I1: " + named(first) + " and " + named(who)
                    + " are both master of epoch " + to_string(at));
  // This log must have all records that were committed in older epochs. It may lack
  // those of newer epochs: a master that is elected late in an old epoch cannot commit
  // anything.
  auto older = std::ranges::partition_point(
    promised_, [at](const promise& p) { return p.in < at; });
  if (older == promised_.begin())
    return;
  const auto& last = std::prev(older)->what;
  auto index = last.at.seq.value() - 1;
  must(
    index < f.log.size() && f.log[index].chain == last.chain,
    "I2: the new master of epoch " + to_string(at) + ", " + named(who)
      + ", lacks the promised record " + to_string(last.at));
}

void replication_checker::check_commit(const follower& f, const replica_state& s) {
  if (s.commit == f.commit)
    return;
  must(s.commit > f.commit, "I8: the commit of " + named(s.id()) + " went back");
  if (s.master)
    promise_up_to(f, s.commit, s.at);
  auto index = s.commit.value() - 1;
  must(
    index < promised_.size(),
    "I4: " + named(s.id()) + " takes for committed what nobody promised");
  must(
    f.log[index].chain == promised_[index].what.chain,
    "I4: " + named(s.id()) + " takes for committed another record than was promised at "
      + to_string(s.commit));
}

void replication_checker::promise_up_to(const follower& f, lsn commit, epoch in) {
  for (std::size_t i = 0; i < commit.value(); ++i) {
    if (i < promised_.size()) {
      // The hash of the last one includes all records before.
      i = std::min<std::size_t>(promised_.size(), commit.value()) - 1;
      must(
        f.log[i].chain == promised_[i].what.chain,
        "I5: the record promised at " + std::to_string(i + 1) + " changes");
    } else {
      promised_.push_back({f.log[i], in});
      check_executed_once(f.log[i].at);
    }
  }
}

void replication_checker::check_executed_once(position at) {
  const auto* write = find_or_null(writes_, at);
  if (write == nullptr)
    return;
  const auto first = executed_.try_emplace(*write, at).first->second;
  must(
    first == at, "dedup: one request was executed as " + to_string(first) + " and as "
                   + to_string(at));
}

void replication_checker::sent(
  const message& m, const hard_state& durable, lsn log_durable, bool quarantined) {
  const auto* voted = std::get_if<vote_reply>(&m.body);
  const auto* acked = std::get_if<ship_ack>(&m.body);
  auto asks = std::holds_alternative<vote>(m.body);
  auto grants = voted != nullptr && voted->granted;
  if (quarantined)
    must(
      !asks && !grants && acked == nullptr,
      "I13: " + named(m.from) + " speaks in quarantine");
  must(
    m.at <= durable.at, "I9: " + named(m.from) + " speaks in epoch " + to_string(m.at)
                          + " before it is durable");
  auto& f = followers_[m.from];
  f.hard = durable;
  if ((asks || grants) && m.at == durable.at)
    must(
      durable.voted_for == (asks ? m.from : m.to),
      "I9: " + named(m.from) + " votes before its vote is durable");
  if (acked != nullptr)
    must(
      acked->acked <= log_durable,
      "I9: " + named(m.from) + " acknowledges what is not durable");
}

void replication_checker::applied(replica_id who, position at, std::uint64_t digest) {
  auto known = digests_.try_emplace(at.seq, digest).first->second;
  must(
    known == digest,
    "I7: " + named(who) + " has another state than others at " + to_string(at));
}

void replication_checker::acknowledged(const request_id& request, position at) const {
  acknowledged(at);
  const auto* write = find_or_null(writes_, at);
  must(
    write != nullptr && *write == request,
    "answers: a client got the answer to another request, " + to_string(at));
}

void replication_checker::acknowledged(position at) const {
  must(
    at.seq > lsn{0} && at.seq.value() <= promised_.size()
      && promised_[at.seq.value() - 1].what.at == at,
    "I10: a client was told of " + to_string(at) + ", which is not promised");
}

void replication_checker::asked(replica_id who, ticket request) {
  followers_[who].requests.insert(request);
}

void replication_checker::answered(replica_id who, ticket request) {
  must(
    followers_[who].requests.erase(request) == 1,
    "answers: " + named(who) + " answered request " + to_string(request) + " twice");
}

std::optional<std::string> replication_checker::unanswered() const {
  for (const auto& [who, f] : followers_)
    if (!f.requests.empty())
      return named(who) + " has not answered request " + to_string(*f.requests.begin());
  return std::nullopt;
}

void replication_checker::cut_off(
  const std::vector<record_ptr>& cut, const std::vector<record_ptr>& lost) {
  for (const auto& x : cut)
    must(
      std::ranges::any_of(lost, [&](const record_ptr& saved) { return *saved == *x; }),
      "lost+found: the record " + to_string(x->at) + " was cut off, and is not there");
}

void replication_checker::leases(std::size_t holders) {
  must(holders <= 1, "I11: two replicas hold a lease at one moment");
}

duration delay_checker::held_records::wait(
  lsn passed, lsn end, time_point now, time_point wake_at) {
  if (passed >= last)
    *this = {end, now};
  return passed < end ? std::max(now, wake_at) - since : duration{0};
}

void delay_checker::handled(
  const storage::replica_state& s, time_point now, time_point wake_at) {
  if (!s.master) {
    *this = {};
    return;
  }
  const auto released = s.master->group.released;
  if (in_group_.wait(released, s.log.end().seq, now, wake_at) > s.self.group_delay_max)
    throw property_violated{"delays: a write waits too long for its group"};
  auto for_all = released;
  for (const auto& [id, slave] : s.master->peers)
    for_all = std::min(for_all, storage::last_for(*s.master, slave));
  if (from_slaves_.wait(for_all, released, now, wake_at) > s.self.spare_delay_max)
    throw property_violated{"delays: a spare slave gets a record too late"};
}

} // namespace troupe::lab
