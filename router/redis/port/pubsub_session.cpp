#include "router/redis/port/pubsub_session.hpp"

#include "actors/base/text.hpp"
#include "actors/base/time.hpp"
#include "router/redis/protocol/read_reply.hpp"
#include "router/redis/pubsub/hub.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

constexpr auto monitored_bytes_max = std::size_t{64} << 10;

/// The right to read all keys does not cover what clients send to services.
bool is_redacted(const command_spec& spec, request_arguments request, std::size_t index) {
  const auto follows_auth = [&](std::size_t distance) {
    return index > distance && equals_ignoring_case(request[index - distance], "auth");
  };
  return (spec.id == command_id::auth && index > 0)
         || (spec.id == command_id::call && index > 2)
         || (spec.id == command_id::hello && (follows_auth(1) || follows_auth(2)));
}

void put_monitored_word(std::string& out, std::string_view word) {
  constexpr auto special = std::string_view{"\\\"\n\r\t\a\b"};
  constexpr auto letters = std::string_view{"\\\"nrtab"};
  out += " \"";
  for (const auto x : word)
    if (const auto found = special.find(x); found != std::string_view::npos)
      out += {'\\', letters[found]};
    else if (x >= ' ' && x <= '~')
      out += x;
    else
      out += fmt::format("\\x{:02x}", static_cast<unsigned char>(x));
  out += '"';
}

/// Returns a line of MONITOR, such as `1700000000.000042 [3 127.0.0.1:50000] "GET" "a"`. It has no
/// credentials, and only the first 64 KiB of a request.
std::string monitor_line(
  const command_spec& spec, request_arguments request, const client_state& by,
  wall_point at) {
  const auto microseconds = at.time_since_epoch() / std::chrono::microseconds{1};
  auto result = fmt::format(
    "{}.{:06} [{} {}]", microseconds / 1'000'000, microseconds % 1'000'000,
    by.database_number, by.peer);
  auto room = monitored_bytes_max;
  for (std::size_t i = 0; i < request.size(); ++i) {
    const auto word = is_redacted(spec, request, i) ? "(redacted)" : request[i];
    put_monitored_word(result, word.substr(0, room));
    const auto cost = std::max<std::size_t>(word.size(), 1);
    if (cost > room)
      return result + " \"(truncated)\"";
    room -= cost;
  }
  return result;
}

/// Further messages stay with their `pubsub_client`, which shares and bounds them.
constexpr auto pushed_bytes_max = std::size_t{256} << 10;

} // namespace

void pubsub_session::execute(
  const command_spec& spec, request_arguments request, pipeline_output& out) {
  auto begun = pubsub_client::output{};
  if (spec.id == command_id::monitor)
    pubsub().monitor(caller(), begun);
  else
    pubsub().execute(spec, request, caller(), begun);
  perform(std::move(begun), out);
}

bool pubsub_session::may_defer() const {
  const auto* hub = client_.terms.hub;
  return hub != nullptr && hub->wanted_events() == 0
         && !(pubsub_ && pubsub_->is_subscribed());
}

void pubsub_session::defer(const command_spec& spec, request_arguments request) {
  auto refusal = pubsub_client::output{};
  auto message = pubsub().message_of(spec, request, caller(), refusal);
  if (!message)
    return queue_.answer_now(refusal.replies);
  auto& added = deferred_.emplace_back();
  added.ticket = queue_.add_other(reply_route::client, message->bytes());
  added.what = std::move(message);
}

void pubsub_session::publish_due(pipeline_output& out) {
  while (has_deferred() && !publishes_deferred_
         && queue_.is_first(deferred_.front().ticket)) {
    publishes_deferred_ = true;
    auto begun = pubsub_client::output{};
    pubsub_->publish(deferred_.front().what, begun);
    perform(std::move(begun), out);
  }
}

// They cannot wait for room. So they go as a PUBLISH does whose wait has timed out.
void pubsub_session::publish_abandoned() {
  for (; has_deferred(); deferred_.pop_front())
    client_.terms.hub->use([this](pubsub_hub::access to) {
      static_cast<void>(to.core.publish(deferred_.front().what, to.now, to.out));
    });
}

void pubsub_session::block(
  const parsed_command& x, const port_environment& in, pipeline_output& out) {
  auto begun = pubsub_client::output{};
  pubsub().block(x.what, x.in, client_.id, begun);
  perform(std::move(begun), out);
  serve(in, out);
}

pubsub_client& pubsub_session::pubsub() {
  if (!pubsub_)
    pubsub_ = std::make_unique<pubsub_client>(*client_.terms.hub, client_.terms.wake);
  return *pubsub_;
}

pubsub_caller pubsub_session::caller() const {
  return {client_.protocol, client_.database.terms.id, client_.who.rights};
}

bool pubsub_session::announce(const sentinel_event& x) {
  const auto messages = pubsub_ ? pubsub_->announce(x, client_.protocol) : "";
  queue_.push(messages);
  return !messages.empty();
}

void pubsub_session::serve(const port_environment& in, pipeline_output& out) {
  auto next = pubsub_client::output{};
  check_key_again(client_, in);
  if (in.keys != nullptr && client_.who.role == actors::key_role::none) {
    out.closes = out.closes || pubsub_->is_subscribed(); // Its key was revoked.
    if (pubsub_->is_blocked())
      pubsub_->unblock("NOAUTH Authentication required.", next);
  }
  if (is_monitor() && !refusal_of(*find_command("monitor"), client_, in).empty())
    out.closes = true;
  if (!may_block_ && pubsub_->is_blocked())
    pubsub_->unblock("", next);
  if (pubsub_->is_busy())
    for (auto& x : queue_.take_inner())
      pubsub_->attempt_ended(x.status, std::move(x.bytes), next);
  if (!out.closes && (std::exchange(is_woken_, false) || pubsub_->has_messages())) {
    const auto limit = std::min<std::size_t>(pushed_bytes_max, output_bytes_max_);
    pubsub_->poll(caller(), limit - std::min(limit, queue_.ready().size()), next);
  }
  perform(std::move(next), out);
  publish_due(out);
}

void pubsub_session::perform(pubsub_client::output&& x, pipeline_output& out) {
  if (publishes_deferred_ && !x.replies.empty()) {
    publishes_deferred_ = false;
    auto outcome = data_outcome{};
    outcome.reply = std::move(x.replies);
    queue_.ended(deferred_.front().ticket, std::move(outcome), out);
    deferred_.pop_front();
  } else if (queue_.is_muted()) {
    push_only_messages(x.replies);
  } else {
    queue_.push(x.replies);
  }
  out.closes = out.closes || x.closes;
  if (!x.attempt)
    return;
  auto& attempt = *x.attempt;
  queue_.send(
    {.in = attempt.in,
     .writes = attempt.writes,
     .what = std::move(attempt.what),
     .keys = std::move(attempt.keys),
     .ack = client_.database.ack},
    attempt.writes ? order_class::take : order_class::read, reply_route::inner, out);
}

// CLIENT REPLY does not silence subscriptions. In RESP2 their messages are arrays, as the replies
// of blocked commands are, but a subscriber cannot block.
void pubsub_session::push_only_messages(std::string_view replies) {
  const auto has_arrays = only_subscribes() || !client_.last_command->is_data();
  const auto has_lines = client_.replies != reply_mode::off; // Lines of MONITOR.
  while (const auto size = size_of_first_reply(replies)) {
    const auto x = replies.substr(0, size);
    if (
      x[0] == '>' || (x[0] == '*' && has_arrays)
      || (x[0] == '+' && has_lines && x != "+OK\r\n"))
      queue_.push(x);
    replies.remove_prefix(size);
  }
}

// -- monitors

bool pubsub_session::is_monitored() const {
  const auto* hub = client_.terms.hub;
  return hub != nullptr
         && hub->is_monitored(client_.database.terms.id / databases_per_set);
}

// Until a client has logged in and has its database, it may belong to another set.
void pubsub_session::show_to_monitors(
  const command_spec& spec, request_arguments request, const port_environment& in) const {
  if (
    spec.has_flag("admin") || !client_.has_database
    || (in.keys != nullptr && client_.who.role == actors::key_role::none))
    return;
  auto& hub = *client_.terms.hub;
  auto line = monitor_line(spec, request, client_, hub.clock().wall_time());
  hub.use([&](pubsub_hub::access to) {
    to.core.show(client_.database.terms.id / databases_per_set, std::move(line), to.out);
  });
}

} // namespace troupe::router::redis
