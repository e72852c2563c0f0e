#include "apps/lab/cores/replication_clients.hpp"

#include "actors/base/containers.hpp"
#include "apps/lab/cores/append_evaluator.hpp"
#include "apps/lab/cores/wall_time.hpp"
#include "storage/model/key_slot.hpp"

#include <algorithm>

namespace troupe::lab {

using namespace storage;
using namespace std::chrono_literals;

namespace {

constexpr auto operations_max = std::size_t{60};
// An operation with an unknown result overlaps all later ones.
constexpr auto unknown_max = 6;

constexpr auto long_search_steps = std::size_t{100'000'000};

constexpr auto operation_timeout = 4s;
const auto the_slot = slot{42};
constexpr auto queue_ratio = 0.25;

std::string tag_of_the_slot() {
  for (auto i = 0;; ++i)
    if (auto tag = "{" + std::to_string(i) + "}"; storage::key_slot(tag) == the_slot)
      return tag;
}

} // namespace

bool key_histories::is_full(const std::string& key) const {
  const auto* found = find_or_null(seen_, key);
  if (found == nullptr)
    return false;
  const auto unknown = std::ranges::count_if(
    *found, [](const register_operation& x) { return !x.returned; });
  return found->size() >= operations_max || unknown >= unknown_max;
}

void key_histories::check(const std::function<void(const std::string&)>& count) const {
  auto undecided = std::size_t{0};
  for (const auto& [key, operations] : seen_) {
    auto found = check_linearizable(operations);
    if (found.what == verdict::undecided) // One in 400,000 needs more time.
      found = check_linearizable(operations, long_search_steps);
    if (found.what == verdict::violated)
      throw property_violated{
        "I10: the history of " + key + " is not linearizable\n" + found.report
        + refused_writes(key)};
    undecided += found.what == verdict::undecided ? 1 : 0;
    count(found.what == verdict::undecided ? "histories undecided" : "histories judged");
  }
  if (too_many_undecided(undecided, seen_.size()))
    throw property_violated{"I10: too many histories are too long to be judged"};
}

std::string key_histories::refused_writes(const std::string& key) const {
  auto result = std::string{};
  const auto add = [&](const history& operations) {
    for (const auto& x : operations)
      if (!x.succeeded)
        result += "  " + describe(x) + "\n";
  };
  if (const auto found = refused_.find(key); found != refused_.end())
    add(found->second);
  add(seen_.at(key)); // Compare-and-sets that found another value.
  return result.empty() ? result : "refused, and so without effect:\n" + result;
}

std::uint64_t replication_clients::client::answered_below() const {
  const auto oldest = std::ranges::find_if(
    under_way, [](const auto& entry) { return !entry.second.reads(); });
  return oldest == under_way.end() ? request_number + 1
                                   : oldest->second.write.request.number;
}

replication_clients::replication_clients(
  environment in, const replication_options& options)
    : in_{std::move(in)}, options_{options}, histories_{
                                               {}, queue_histories{tag_of_the_slot()}} {
  for (std::size_t i = 0; i < options.client_count; ++i) {
    auto& c = clients_.emplace_back();
    c.index = i;
    c.session = {node_id{uuid{77, i + 1}}, incarnation{1}, 1};
  }
}

void replication_clients::start() {
  for (auto& c : clients_) {
    for (std::size_t i = 0; i < options_.operations_at_once; ++i)
      think(c);
    state_sessions(c);
  }
}

void replication_clients::think(client& c) {
  if (!stopped_)
    in_.events->after(
      in_.random->between(duration{1ms}, options_.think_max), [this, &c] { begin(c); });
}

std::string replication_clients::pick_key(bool weak) {
  auto index = in_.random->below(options_.key_count);
  auto name = [&] {
    return (weak ? "w" : "k") + std::to_string(index) + "."
           + std::to_string(generations_[index]);
  };
  if (histories_.keys.is_full(name()))
    ++generations_[index];
  return name();
}

register_call replication_clients::pick_call(const client& c) {
  // A client that only reads may stay with a deposed master, which the writers have left.
  const auto only_reads = c.index == 0 && clients_.size() > 1;
  const auto is_full = c.request_number + 1 - c.answered_below() >= session_writes_max;
  const auto kind = only_reads || is_full ? 0 : in_.random->below(10);
  return kind < 5   ? register_call::read
         : kind < 7 ? register_call::write
         : kind < 9 ? register_call::append
                    : register_call::compare_and_set;
}

void replication_clients::begin(client& c) {
  auto& random = *in_.random;
  auto x = operation{};
  x.seen.call = pick_call(c);
  x.weak = !x.reads() && random.chance(options_.weak_write_ratio);
  x.key = pick_key(x.weak);
  x.deadline = in_.events->now() + operation_timeout;
  x.seen.client = c.index;
  x.seen.invoked = in_.events->now().time_since_epoch().count();
  x.level
    = random.chance(options_.lease_read_ratio) ? read_level::lease : read_level::master;
  if (!x.reads() && !x.weak && random.chance(queue_ratio)) {
    x.on_queue = histories_.queues.begin(x.seen.invoked, random);
    x.write = make_write(c, x);
  } else if (!x.reads()) {
    x.seen.argument
      = "c" + std::to_string(c.index) + "." + std::to_string(++c.value_number);
    if (x.seen.call == register_call::append)
      x.seen.argument = "+" + x.seen.argument;
    if (x.seen.call == register_call::compare_and_set)
      x.seen.expected = c.last_seen[x.key];
    if (x.seen.call == register_call::write && random.chance(options_.expiring_ratio)) {
      const auto written_ms = wall_ms();
      x.expire_at_ms = written_ms + random.between(2 * wall_skew_ms, 2'000);
    }
    x.write = make_write(c, x);
  }
  const auto number = ++c.operation_number;
  c.under_way.emplace(number, std::move(x));
  attempt(c, number);
}

write_request replication_clients::make_write(client& c, const operation& x) {
  auto result = write_request{};
  result.request = {c.session, ++c.request_number};
  result.in = the_slot;
  if (x.weak)
    result.mode = in_.random->chance(0.5) ? ack_mode::async : ack_mode::semi;
  else if (in_.keeps_three() && in_.random->chance(0.2))
    result.mode = ack_mode::semi; // With 3 voters, it promises the same as quorum.
  if (x.on_queue) {
    result.what = queue_command(*x.on_queue, c.index + 1);
    return result;
  }
  if (x.seen.call == register_call::append) {
    result.what = command{x.key + " " + x.seen.argument};
    return result;
  }
  auto plain = conditional_write{};
  plain.effects = {{x.key, row{1, 0, x.expire_at_ms, x.seen.argument}}};
  plain.reply = "done";
  plain.refusal = "refused";
  if (x.seen.call == register_call::compare_and_set) {
    if (x.seen.expected.empty())
      plain.when = {{x.key, is_absent{}}};
    else
      plain.when = {{x.key, has_bytes{x.seen.expected}}};
  }
  result.what = std::move(plain);
  return result;
}

std::uint64_t replication_clients::wall_ms() {
  return draw_wall_ms(in_.events->now(), *in_.random);
}

// A row may expire from its time on, if it still has its value then.
void replication_clients::record(const operation& x, histories& in) {
  if (x.weak)
    return;
  if (x.on_queue)
    return in.queues.add(*x.on_queue);
  in.keys.add(x.key, x.seen);
  if (x.expire_at_ms == 0)
    return;
  auto expiry = register_operation{};
  expiry.call = register_call::compare_and_set;
  expiry.expected = x.seen.argument;
  expiry.invoked = earliest_time_of(x.expire_at_ms).time_since_epoch().count();
  expiry.client = x.seen.client;
  in.keys.add(x.key, std::move(expiry));
}

void replication_clients::attempt(client& c, std::uint64_t number) {
  auto* found = find_or_null(c.under_way, number);
  if (found == nullptr)
    return;
  if (in_.events->now() >= found->deadline) {
    give_up(c, number);
    return;
  }
  if (!found->reads() && in_.random->chance(0.1)) // To two replicas at once.
    send(c, number, in_.random->below(in_.replica_count()));
  const auto to = c.target;
  const auto ticket = found->newest = send(c, number, to);
  const auto timeout = in_.random->between(duration{100ms}, duration{500ms});
  in_.events->after(timeout, [this, &c, number, to, ticket] {
    auto* late = find_or_null(c.under_way, number);
    if (late == nullptr || late->newest != ticket || !late->open.contains(ticket))
      return;
    if (c.target == to)
      c.target = (to + 1) % in_.replica_count();
    attempt(c, number);
  });
}

ticket replication_clients::send(client& c, std::uint64_t number, std::size_t to) {
  auto& x = c.under_way.at(number);
  const auto result = ticket{next_ticket_++};
  tickets_[result] = {c.index, number};
  x.open.insert(result);
  if (x.reads()) {
    auto request = read_request{};
    request.from = result;
    request.level = x.level;
    request.in = the_slot;
    request.keys = {x.key};
    request.what = command{x.key};
    request.wall_ms = wall_ms();
    in_.read(to, std::move(request));
  } else {
    x.write.from = result;
    x.write.answered_below = c.answered_below();
    x.write.wall_ms = wall_ms();
    in_.write(to, x.write);
  }
  return result;
}

void replication_clients::retry(client& c, std::uint64_t number, ticket refused) {
  if (c.under_way.at(number).newest != refused)
    return;
  const auto delay = in_.random->between(duration{1ms}, duration{100ms});
  in_.events->after(delay, [this, &c, number] { attempt(c, number); });
}

void replication_clients::answered(const answer& x) {
  if (const auto late = repeated_.extract(x.to)) {
    in_.count(std::string{"repeated: "} + to_string(x.status));
    check_repeated(late.mapped(), x);
    return;
  }
  const auto [index, number] = tickets_.at(x.to);
  auto& c = clients_[index];
  auto* found = find_or_null(c.under_way, number);
  if (found == nullptr || !found->open.contains(x.to))
    return;
  if (in_.random->chance(0.02)) // The connection breaks before the answer arrives.
    return;
  found->open.erase(x.to);
  in_.count(std::string{"answer "} + to_string(x.status));
  switch (x.status) {
    case answer_status::ok:
      done(c, number, x);
      return;
    case answer_status::not_master:
      c.target = x.hint ? static_cast<std::size_t>(x.hint->value() - 1)
                        : in_.random->below(in_.replica_count());
      retry(c, number, x.to);
      return;
    case answer_status::answered:
      throw property_violated{"dedup: a request that waits was taken for answered"};
    case answer_status::session_expired:
      throw property_violated{"dedup: an open connection was taken for closed"};
    case answer_status::moved:
      if (!options_.has_fault(fault_kind::move_slots))
        throw property_violated{"the group forgot that it owns its slots"};
      retry(c, number, x.to);
      return;
    case answer_status::behind:
    case answer_status::record_lost:
      throw property_violated{"answers: a master answered like a slave"};
    case answer_status::too_large:
      throw property_violated{"dedup: a reply was lost while its client waited"};
    case answer_status::unknown:
      found->unknown = true;
      [[fallthrough]];
    case answer_status::no_quorum:
    case answer_status::restoring:
    case answer_status::busy:
    case answer_status::disk_full:
      retry(c, number, x.to);
      return;
  }
}

void replication_clients::done(client& c, std::uint64_t number, const answer& x) {
  auto op = std::move(c.under_way.extract(number).mapped());
  check_answer(op, x);
  ++done_count_;
  op.seen.returned = in_.events->now().time_since_epoch().count();
  if (op.reads() || op.seen.call == register_call::append)
    op.seen.read = x.reply;
  if (op.seen.call == register_call::compare_and_set)
    op.seen.succeeded = x.reply == "done";
  if (op.reads()) {
    in_.count(op.level == read_level::lease ? "lease reads" : "master reads");
  } else if (!op.weak && !op.write.mode) {
    in_.count("quorum writes");
    acknowledged_.emplace_back(time_point{duration{op.seen.invoked}}, in_.events->now());
  } else {
    in_.count("weak writes");
  }
  if (!op.reads() && in_.random->chance(0.1))
    repeat_late(op, x.reply);
  if (op.on_queue) {
    queue_answered(op, x.reply);
  } else {
    if (op.seen.read || op.seen.succeeded)
      c.last_seen[op.key] = op.seen.read.value_or(op.seen.argument);
    record(op, histories_);
  }
  if (c.under_way.empty() && in_.random->chance(options_.session_end_ratio))
    end_session(c);
  think(c);
}

void replication_clients::queue_answered(operation& op, const std::string& reply) {
  if (reply.starts_with("-TRYAGAIN")) // The format level has no lists yet.
    return;
  if (!take_reply(reply, *op.on_queue))
    throw property_violated{"queues: a command got the answer '" + reply + "'"};
  op.on_queue->returned = op.seen.returned;
  in_.count("queue operations");
  record(op, histories_);
}

void replication_clients::check_answer(const operation& op, const answer& x) const {
  if (op.reads()) {
    if (x.at.seq > lsn{0})
      in_.checker->acknowledged(x.at);
    return;
  }
  if (op.seen.call == register_call::write && !op.on_queue && x.reply != "done")
    throw property_violated{"answers: a write got the answer '" + x.reply + "'"};
  if (x.at.seq == lsn{0})
    in_.count("replies found again");
  else if (!op.weak && !op.write.mode)
    in_.checker->acknowledged(op.write.request, x.at);
}

void replication_clients::repeat_late(const operation& op, const std::string& reply) {
  auto& random = *in_.random;
  const auto delay_max = random.chance(0.5) ? duration{20ms} : duration{3s};
  const auto to = random.chance(0.7) ? clients_[op.seen.client].target
                                     : random.below(in_.replica_count());
  in_.events->after(
    random.between(duration{1ms}, delay_max),
    [this, to, again = op.write, first = repeated_write{reply, op.weak}] {
      if (stopped_)
        return;
      auto request = again;
      request.from = ticket{next_ticket_++};
      repeated_.emplace(request.from, first);
      in_.write(to, std::move(request));
    });
}

void replication_clients::check_repeated(const repeated_write& first, const answer& x) {
  if (x.status == answer_status::ok && !first.weak && x.reply != first.reply)
    throw property_violated{
      "dedup: a repeated request got the answer '" + x.reply + "', and '" + first.reply
      + "' before"};
}

// All attempts may have been refused. Then the write must never have an effect.
void replication_clients::give_up(client& c, std::uint64_t number) {
  auto op = std::move(c.under_way.extract(number).mapped());
  in_.count("given up");
  if (op.may_have_happened()) {
    record(op, histories_);
    end_session(c);
  } else if (!op.reads() && !op.weak && !op.on_queue) {
    in_.count("refused");
    op.seen.succeeded = false;
    histories_.keys.add_refused(op.key, std::move(op.seen));
  }
  think(c);
}

// A client ends a connection, or starts again. Masters hear of it, and must not execute
// requests of the old session from then on.
void replication_clients::end_session(client& c) {
  for (auto& [number, op] : std::exchange(c.under_way, {})) {
    if (op.may_have_happened())
      record(op, histories_);
    think(c);
  }
  if (in_.random->chance(0.2))
    c.session = {c.session.node, c.session.incarnation.next(), 1};
  else
    ++c.session.connection;
  c.request_number = 0;
}

void replication_clients::state_sessions(client& c) {
  if (stopped_)
    return;
  in_.close_sessions(
    c.target, {c.session.node, c.session.incarnation, c.session.connection, {}});
  const auto delay = in_.random->between(duration{100ms}, duration{3s});
  in_.events->after(delay, [this, &c] { state_sessions(c); });
}

std::optional<time_point> replication_clients::first_done_since(time_point since) const {
  auto found = std::ranges::find_if(
    acknowledged_, [=](const auto& x) { return x.first >= since; });
  if (found == acknowledged_.end())
    return std::nullopt;
  return found->second;
}

void replication_clients::check_histories() const {
  auto all = histories_;
  for (const auto& c : clients_) { // Operations without an answer may have happened.
    for (const auto& [number, op] : c.under_way)
      if (op.may_have_happened())
        record(op, all);
  }
  all.keys.check(in_.count);
  if (const auto found = all.queues.check(); !found.empty())
    throw property_violated{"queues: " + found.front().what};
}

} // namespace troupe::lab
