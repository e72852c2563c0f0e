#include "apps/lab/cores/slave_readers.hpp"

#include "apps/lab/check/numbered_state.hpp"
#include "apps/lab/check/replication_checker.hpp"

#include <algorithm>
#include <array>

namespace troupe::lab {

using namespace storage;
using namespace std::chrono_literals;

namespace {

constexpr auto session_count = std::size_t{3};
const auto readers_slot = slot{43};

// Other clients count their tickets from 1.
constexpr auto first_write_ticket = std::uint64_t{1} << 40;
constexpr auto first_read_ticket = std::uint64_t{1} << 41;

} // namespace

slave_readers::slave_readers(environment in, const replication_options& options)
    : in_{std::move(in)}, clocks_are_good_{options.timing.lease_on()},
      sessions_(session_count), write_ticket_{first_write_ticket}, last_read_ticket_{
                                                                     first_read_ticket} {
  for (std::size_t i = 0; i < session_count; ++i)
    sessions_[i].index = i;
}

void slave_readers::start() {
  write();
  for (auto& x : sessions_)
    think(x);
}

// -- the writer

void slave_readers::write() {
  if (stopped_)
    return;
  auto request = write_request{};
  request.from = ticket{++write_ticket_};
  if (first_ticket_ == 0)
    first_ticket_ = write_ticket_;
  request.request = {{node_id{uuid{78, 1}}, incarnation{1}, 1}, number_};
  request.answered_below = number_;
  request.in = readers_slot;
  request.what = conditional_write{
    {},
    {{key_of_number(number_), row{1, 0, 0, std::to_string(number_)}}},
    "done",
    "refused"};
  request.mode = ack_mode::quorum;
  in_.write(target_, std::move(request));
  const auto timeout = in_.random->between(duration{100ms}, duration{500ms});
  in_.events->after(timeout, [this, mine = write_ticket_] {
    if (mine != write_ticket_)
      return;
    target_ = in_.random->below(in_.replica_count());
    write();
  });
}

void slave_readers::written(const answer& x) {
  if (x.to.value() < first_ticket_)
    return; // An attempt for an earlier number.
  if (x.status == answer_status::ok) {
    auto& own = sessions_.front();
    acknowledged_.push_back(in_.events->now());
    own.newest = number_++;
    own.seen = std::max({own.seen, x.at, x.at_most});
    first_ticket_ = 0;
    in_.count("numbers written");
    write_after(60ms);
    return;
  }
  if (x.to.value() != write_ticket_)
    return;
  if (x.status == answer_status::not_master)
    target_ = x.hint ? static_cast<std::size_t>(x.hint->value() - 1)
                     : in_.random->below(in_.replica_count());
  write_after(50ms);
}

void slave_readers::write_after(duration delay_max) {
  const auto mine = ++write_ticket_; // Whatever else was planned is void.
  in_.events->after(in_.random->between(duration{1ms}, delay_max), [this, mine] {
    if (mine == write_ticket_)
      write();
  });
}

/// Returns the newest number that was acknowledged by then.
std::uint64_t slave_readers::acknowledged_before(time_point when) const {
  return static_cast<std::uint64_t>(
    std::ranges::upper_bound(acknowledged_, when) - acknowledged_.begin());
}

// -- the readers

void slave_readers::think(session& x) {
  x.what.reset();
  if (!stopped_)
    in_.events->after(
      in_.random->between(duration{1ms}, duration{40ms}), [this, &x] { read(x); });
}

void slave_readers::read(session& x) {
  if (stopped_)
    return;
  auto& random = *in_.random;
  constexpr auto levels = std::array{
    read_level::session, read_level::session, read_level::slave, read_level::any};
  auto request = read_request{};
  request.level = levels[random.below(levels.size())];
  request.in = readers_slot;
  request.seen = x.seen;
  auto what = reading{request.level, random.below(numbered_key_count), x.newest};
  if (request.level == read_level::any)
    what.shown_min = 0;
  if (request.level == read_level::slave) {
    request.lag_max = random.between(duration{200ms}, duration{2s});
    if (clocks_are_good_)
      what.shown_min = std::max(
        what.shown_min, acknowledged_before(in_.events->now() - request.lag_max));
  }
  request.keys = {key_of_number(what.key)};
  request.what = command{request.keys.front()};
  request.from = ticket{x.ticket = ++last_read_ticket_};
  x.what = what;
  in_.read(random.below(in_.replica_count()), std::move(request));
  in_.events->after(duration{1s}, [this, &x, mine = x.ticket] {
    if (x.what && x.ticket == mine)
      think(x);
  });
}

void slave_readers::take(session& x, const answer& reply) {
  const auto what = *x.what;
  in_.count(std::string{to_string(what.level)} + " reads: " + to_string(reply.status));
  if (reply.status == answer_status::record_lost)
    throw property_violated{
      "sessions: committed record " + to_string(x.seen) + " was taken for lost"};
  if (reply.status != answer_status::ok)
    return;
  const auto shown = std::uint64_t{reply.reply.empty() ? 0 : std::stoull(reply.reply)};
  if (shown < number_in(what.key, what.shown_min))
    throw property_violated{
      "sessions: a read of level " + std::string{to_string(what.level)} + " shows "
      + std::to_string(shown) + " in " + key_of_number(what.key) + ", but must include "
      + std::to_string(what.shown_min)};
  if (shown > number_)
    throw property_violated{"sessions: a read shows a number that nobody has written"};
  x.newest = std::max(x.newest, shown);
  x.seen = std::max(x.seen, reply.at);
}

bool slave_readers::answered(const answer& x) {
  if (x.to.value() < first_write_ticket)
    return false;
  if (x.to.value() < first_read_ticket) {
    if (first_ticket_ != 0)
      written(x);
    return true;
  }
  const auto asker = std::ranges::find(sessions_, x.to.value(), &session::ticket);
  if (asker != sessions_.end() && asker->what) {
    take(*asker, x);
    think(*asker);
  }
  return true;
}

} // namespace troupe::lab
