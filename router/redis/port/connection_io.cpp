#include "router/redis/port/connection_io.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/sure_reply.hpp"
#include "actors/base/text.hpp"
#include "router/redis/port/clients_io.hpp"
#include "router/redis/port/joined_writes.hpp"
#include "router/redis/port/reply_queue.hpp"
#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <limits>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace troupe::router::redis {

namespace {

using namespace std::chrono_literals;

// How long input is discarded after the last reply.
constexpr auto linger_time = 2s;

// Fits most pipelines, so that the input buffer seldom changes its size.
constexpr auto input_bytes_min = std::size_t{2} << 10;

/// Lets the kernel probe a silent client, and close the connection after three probes without
/// an answer. Returns false if the connection is broken.
bool probe_after(int descriptor, std::chrono::milliseconds silence) {
  const auto set = [descriptor](int name, int value) {
    return ::setsockopt(descriptor, IPPROTO_TCP, name, &value, sizeof(value)) == 0;
  };
  const auto seconds = static_cast<int>(
    std::max(std::chrono::duration_cast<std::chrono::seconds>(silence).count(), 1L));
  return set(TCP_KEEPIDLE, seconds) && set(TCP_KEEPINTVL, seconds) && set(TCP_KEEPCNT, 3);
}

/// The number of slaves that hold the write, from a master's reply.
std::uint32_t replica_count(const data_outcome& x) {
  return parse_number<std::uint32_t>(x.reply).value_or(0);
}

void count_replies(
  resp_clients& clients, const resp_call& call, const data_outcome& outcome,
  duration took) {
  auto& tally = clients.tally();
  const auto is_done = outcome.status == data_status::done;
  const auto failure = is_done ? std::string{} : reply_of(data_outcome{outcome});
  for_each_joined_reply(
    is_done ? outcome.reply : failure, call.command_count, [&](std::string_view reply) {
      (call.write_number != 0 ? tally.write_latency : tally.read_latency).add(took);
      if (call.spec == nullptr)
        return;
      tally.by_command.took(*call.spec, took);
      tally.by_command.answered(*call.spec, reply);
    });
}

} // namespace

resp_connection::resp_connection(
  resp_clients& clients, std::uint64_t id, std::string peer, connection_terms terms)
    : clients_{clients}, stream_{clients.poller(), *this},
      pipeline_{
        clients.shared().settings.pipeline, id, std::move(peer),
        with_wake(std::move(terms))},
      watch_{clients.shared().settings.port.command_deadline}, timer_{clients.context()} {
}

void resp_connection::start(boost::asio::ip::tcp::socket socket) {
  if (
    !probe_after(socket.native_handle(), clients_.shared().settings.port.keepalive)
    || !stream_.open(std::move(socket)))
    return close();
  if (auto certificates = clients_.certificates())
    stream_.encrypt(std::move(certificates));
  resume(); // The time for the login begins.
}

// -- input

bool resp_connection::wants_input() const {
  return phase_ == phase::leaving || (phase_ == phase::open && pipeline_.wants_input());
}

void resp_connection::readable() {
  if (!wants_input())
    return end_arrived(); // `flush` reads on when the pipeline has room again.
  const auto input = stream_.read();
  if (input.end == actors::socket_stream::ending::broken)
    close();
  else if (input.end == actors::socket_stream::ending::orderly)
    input_ended();
  else if (phase_ == phase::open && !input.bytes.empty())
    received(input.bytes);
  else
    read_on();
}

void resp_connection::received(std::string_view bytes) {
  clients_.tally().received_bytes += bytes.size();
  std::memcpy(
    pipeline_.space(std::max(bytes.size(), input_bytes_min)).data(), bytes.data(),
    bytes.size());
  note_pressure();
  const auto is_parsed = pipeline_.look_ahead(bytes.size(), clients_.batch());
  clients_.arrived(*this, is_parsed);
}

void resp_connection::take_ahead(const port_environment& in) {
  if (phase_ == phase::closed)
    return;
  note_pressure();
  resp_pipeline::output out; // Braces would fill the room for requests with zeros.
  pipeline_.take_ahead(in, out);
  perform(out);
  report_memory();
  clients_.wants_turn_end(*this);
}

void resp_connection::input_ended() {
  if (phase_ == phase::leaving)
    return close();
  phase_ = phase::half_closed;
  clients_.wants_turn_end(*this);
}

void resp_connection::end_arrived() {
  if (!pipeline_.is_blocked())
    return;
  take_commands();
  clients_.wants_turn_end(*this);
}

// Such a client must not pop an element, which nobody would read.
bool resp_connection::notice_gone_client() {
  if (!pipeline_.is_blocked() || (phase_ == phase::open && !stream_.input_ends()))
    return false;
  pipeline_.give_up_blocked();
  return true;
}

void resp_connection::read_on() {
  if (wants_input() && !stream_.awaits_input())
    stream_.await_input();
}

// -- memory

void resp_connection::take_commands() {
  note_pressure();
  if (notice_gone_client() || !pipeline_.is_drained()) {
    auto rows = clients_.reader();
    resp_pipeline::output out;
    pipeline_.resume(clients_.info(rows), out);
    perform(out);
  }
  report_memory();
}

void resp_connection::note_pressure() {
  const auto pressure = clients_.pressure();
  pipeline_.pressure_is(pressure);
  if (pressure == memory_pressure::full && !std::exchange(waits_for_memory_, true))
    clients_.waits_for_memory(*this);
}

void resp_connection::memory_may_be_free() {
  waits_for_memory_ = false;
  if (phase_ == phase::closed)
    return;
  take_commands();
  clients_.wants_turn_end(*this);
}

void resp_connection::report_memory() {
  if (phase_ == phase::closed)
    return;
  stream_.holds(pipeline_.held_bytes(), pipeline_.expected_reply_bytes());
}

// -- calls

void resp_connection::perform(resp_pipeline::output& out) {
  auto& tally = clients_.tally();
  tally.commands += out.command_count;
  tally.rejected += out.rejected_count;
  tally.redirects += out.redirect_count;
  if (out.closes) {
    clients_.too_slow(pipeline_.client(), pipeline_.reply_bytes());
    return close();
  }
  count_as_blocked(pipeline_.is_waiting());
  for (auto& x : out.calls)
    ask(std::move(x));
  for (auto& x : out.tasks)
    x.start(reply_to(x.ticket));
  if (out.requests.empty() && out.waits.empty())
    return;
  const auto now = clients_.recent();
  for (auto& x : out.requests)
    ask(x, now);
  for (const auto& x : out.waits)
    ask(x, now);
}

void resp_connection::ask(pipeline_request& x, time_point now) {
  const auto& shared = clients_.shared();
  auto call = resp_call{x.ticket, 0, now, x.spec};
  auto what = data_call{std::nullopt, x.in, {}, now + shared.settings.port.deadline};
  if (x.writes) {
    if (!writes_)
      writes_.emplace(shared.environment.sessions->open());
    const auto request = writes_->begin();
    call.write_number = request.number;
    call.command_count = x.command_count;
    if (x.takes)
      call.takes_from = x.in;
    what.what
      = storage::data_write{request, writes_->answered_below(), std::move(x.what), x.ack};
  } else {
    auto read = storage::data_read{
      shared.settings.port.reads, std::move(x.keys), std::move(x.what)};
    if (x.for_slaves) {
      read.level = storage::read_level::slave;
      read.lag_max = shared.settings.port.read_lag_max;
      what.seen = x.seen;
      what.older_without_master = true;
    }
    what.what = std::move(read);
  }
  ++call_count_;
  clients_.call(*this, call, std::move(what));
}

// Shards get less time than the port itself has, so that their answers arrive before its
// deadline.
void resp_connection::ask(const pipeline_wait& x, time_point now) {
  TROUPE_ASSERT(!x.written.empty());
  const auto deadline = duration{clients_.shared().settings.port.deadline};
  const auto timeout = std::min(x.timeout.value_or(deadline), deadline * 9 / 10);
  waits_[x.ticket] = {x.written.size(), std::numeric_limits<std::uint32_t>::max(), {}};
  for (const auto& [shard, at] : x.written) {
    ++call_count_;
    clients_.call(
      *this, {x.ticket, 0, now},
      {shard, slot{}, storage::data_wait{at, x.replica_count, timeout}, now + deadline});
  }
}

void resp_connection::ask(pipeline_call x) {
  const auto& environment = clients_.shared().environment;
  const auto done = reply_to(x.ticket);
  if (environment.call)
    environment.call(std::move(x), done);
  else
    done(error_reply("ERR this port calls no services"));
}

task_done resp_connection::reply_to(std::uint64_t ticket) {
  return sure_reply(
    [mailbox = clients_.mailbox(), weak = weak_from_this(), ticket](std::string reply) {
      mailbox->post([weak, ticket, reply = std::move(reply)](resp_clients&) mutable {
        if (const auto self = weak.lock())
          actors::contain(*self, [&] { self->called(ticket, std::move(reply)); });
      });
    },
    [](const auto& reply) {
      reply(error_reply(std::string{"UNKNOWN "} + reply_is_lost));
    });
}

// The hub does not call it after the end of the pipeline, but this object may end before the loop runs it.
connection_terms resp_connection::with_wake(connection_terms x) {
  x.wake = [this, mailbox = clients_.mailbox()] {
    mailbox->post([weak = weak_from_this()](resp_clients&) {
      if (const auto self = weak.lock())
        actors::contain(*self, [&] { self->woken(); });
    });
  };
  return x;
}

void resp_connection::woken() {
  if (phase_ == phase::closed || phase_ == phase::leaving)
    return;
  pipeline_.woken();
  take_commands();
  clients_.wants_turn_end(*this);
}

void resp_connection::announce(const std::string& set, const sentinel_event& x) {
  if (pipeline_.client().terms.database_set == set && pipeline_.announce(x))
    clients_.wants_turn_end(*this);
}

void resp_connection::count_as_blocked(bool x) {
  if (std::exchange(is_counted_as_blocked_, x) != x)
    clients_.shared().metrics.blocked.add(x ? 1 : -1);
}

void resp_connection::called(std::uint64_t ticket, std::string reply) {
  if (phase_ == phase::closed)
    return;
  auto outcome = data_outcome{};
  outcome.reply = std::move(reply);
  auto out = resp_pipeline::output{};
  pipeline_.ended(ticket, std::move(outcome), out);
  perform(out);
  take_commands();
  clients_.wants_turn_end(*this);
}

// A call that has failed before its deadline would fail again at once.
bool resp_connection::inquire(resp_call call, time_point now) {
  const auto deadline = clients_.shared().settings.port.deadline;
  const auto waited = ++call.inquiry_count * deadline;
  if (is_closed() || now < call.since + deadline || waited >= inquiry_time_max)
    return false;
  call.since = now;
  ++call_count_;
  clients_.call(
    *this, call,
    {std::nullopt, *call.takes_from,
     inquiry_about({writes_->client(), call.write_number}, writes_->answered_below()),
     now + deadline});
  return true;
}

void resp_connection::settled(
  const resp_call& call, data_outcome&& outcome, time_point now) {
  --call_count_;
  if (call.takes_from) {
    if (call.inquiry_count > 0)
      outcome = outcome_after_inquiry(std::move(outcome), *call.takes_from);
    if (outcome.status == data_status::unknown && inquire(call, now))
      return;
    taken_bytes_ += outcome.reply.size();
  }
  if (outcome.status != data_status::done)
    clients_.shared().metrics.failures_of(outcome.status).add(call.command_count);
  const auto wait = waits_.find(call.ticket);
  if (wait != waits_.end())
    return settled_wait(wait, std::move(outcome));
  if (call.write_number != 0)
    writes_->ended(call.write_number);
  count_replies(clients_, call, outcome, now - call.since);
  if (phase_ == phase::closed)
    return; // Nobody would read the reply.
  resp_pipeline::output out;
  pipeline_.ended(call.ticket, std::move(outcome), out);
  perform(out);
}

// Reports the minimum over all shards. If a shard did not answer, returns its error,
// because a lower count would be wrong.
void resp_connection::settled_wait(
  std::map<std::uint64_t, replication_wait>::iterator which, data_outcome outcome) {
  auto& wait = which->second;
  if (outcome.status == data_status::done)
    wait.least = std::min(wait.least, replica_count(outcome));
  else
    wait.failure = std::move(outcome);
  if (--wait.missing_count > 0)
    return;
  auto result = data_outcome{};
  result.reply = integer_reply(wait.least);
  if (wait.failure)
    result = std::move(*wait.failure);
  const auto ticket = which->first;
  waits_.erase(which);
  auto out = resp_pipeline::output{};
  pipeline_.ended(ticket, std::move(result), out);
  perform(out);
}

void resp_connection::resume() {
  in_settled_ = false;
  if (phase_ == phase::closed)
    return leave_if_idle();
  take_commands();
  clients_.wants_turn_end(*this);
}

void resp_connection::leave() {
  if (phase_ != phase::open)
    return;
  pipeline_.stop();
  take_commands();
  clients_.wants_turn_end(*this);
}

// -- output

void resp_connection::output_moved() { clients_.wants_turn_end(*this); }

void resp_connection::flush() {
  in_flushing_ = false;
  if (phase_ == phase::closed || phase_ == phase::leaving)
    return;
  send_replies();
  if (phase_ == phase::closed)
    return;
  const auto unread = stream_.unsent_bytes() + pipeline_.reply_bytes();
  // Closing would lose popped values. The node's memory for clients bounds them.
  taken_bytes_ = std::min(taken_bytes_, unread);
  if (unread - taken_bytes_ > clients_.shared().settings.port.unread_max.bytes) {
    clients_.too_slow(pipeline_.client(), unread);
    return close();
  }
  if (done())
    begin_lingering();
  watch_command();
  read_on();
}

// Takes replies from the pipeline only when the socket has accepted all earlier ones:
// what stays in the pipeline counts towards its limit. One system call sends many replies.
void resp_connection::send_replies() {
  while (pipeline_.has_replies() && stream_.unsent_bytes() == 0) {
    const auto replies = pipeline_.replies();
    clients_.tally().publish();
    clients_.shared().metrics.sent_bytes.add(replies.size());
    if (!stream_.send(replies, {}))
      return close();
    pipeline_.drop_replies();
    take_commands();
  }
}

// Only one timer runs, however many commands arrive in parts.
void resp_connection::watch_command() {
  const auto command
    = phase_ == phase::open ? pipeline_.unfinished_command() : std::nullopt;
  if (!command && !watch_.late_at())
    return;
  const auto now = clients_.now();
  watch_.sees(command, now);
  if (command && !std::exchange(reminder_due_, true))
    remind(*watch_.late_at() - now, &resp_connection::look_at_command);
}

void resp_connection::remind(duration delay, void (resp_connection::*what)()) {
  if (phase_ == phase::closed)
    return;
  timer_.expires_after(delay);
  timer_.async_wait([what, weak = weak_from_this()](boost::system::error_code code) {
    if (const auto self = weak.lock(); self && !code)
      ((*self).*what)();
  });
}

void resp_connection::look_at_command() {
  reminder_due_ = false;
  if (phase_ != phase::open)
    return;
  const auto now = clients_.now();
  // The rest of the command may have arrived since the last turn ended.
  watch_.sees(pipeline_.unfinished_command(), now);
  if (const auto late_at = watch_.late_at(); late_at && now >= *late_at) {
    pipeline_.give_up_command();
    clients_.gave_up_command(pipeline_.client());
  }
  clients_.wants_turn_end(*this); // Schedules the next check.
}

// A client that has shut down its side still gets all replies.
bool resp_connection::done() const {
  if (stream_.unsent_bytes() > 0 || pipeline_.has_replies() || waits_for_memory_)
    return false;
  return pipeline_.finished() || (phase_ == phase::half_closed && pipeline_.is_idle());
}

void resp_connection::begin_lingering() {
  if (phase_ == phase::half_closed)
    return close();
  phase_ = phase::leaving;
  stream_.end_output();
  remind(linger_time, &resp_connection::close);
}

// -- the end

void resp_connection::close() {
  if (phase_ == phase::closed)
    return;
  phase_ = phase::closed;
  stream_.close();
  pipeline_.abandon();
  count_as_blocked(false);
  timer_.cancel(); // Its handler would keep our memory until then.
  leave_if_idle();
}

void resp_connection::leave_if_idle() {
  if (call_count_ > 0)
    return;
  if (writes_)
    clients_.shared().environment.sessions->close(writes_->client());
  clients_.forget(*this);
}

} // namespace troupe::router::redis
