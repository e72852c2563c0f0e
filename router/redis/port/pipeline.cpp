#include "router/redis/port/pipeline.hpp"

#include "actors/base/letter_case.hpp"
#include "router/data/sessions.hpp"
#include "router/redis/commands/command_rights.hpp"
#include "router/redis/port/call_options.hpp"
#include "router/redis/port/cluster_replies.hpp"
#include "router/redis/port/outcome_reply.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <chrono>
#include <limits>

namespace troupe::router {

namespace {

/// Capacity that `arguments_` keeps after a command with many arguments.
constexpr std::size_t kept_argument_count_max = 1'024;

/// Memory that the buffer for replies keeps while it is empty.
constexpr std::size_t kept_reply_bytes_max = std::size_t{64} << 10;

/// Reads that may be under way before the size of any reply is known.
constexpr std::size_t first_read_count = 8;

/// What a connection may have under way while memory is tight, beside one command.
constexpr std::size_t tight_bytes_max = std::size_t{64} << 10;

/// The first words of HTTP requests. A web page could make a browser connect to the port;
/// the rest of its request must not be executed as commands.
bool is_http(std::string_view name) {
  return equals_ignoring_case(name, "post") || equals_ignoring_case(name, "host:");
}

std::size_t bytes_of(const pipeline_request& x) {
  auto result = x.what.bytes.size();
  for (const auto& key : x.keys)
    result += key.size();
  return result;
}

} // namespace

std::string_view to_string(redirect_mode x) {
  switch (x) {
    case redirect_mode::never:
      return "never";
    case redirect_mode::automatic:
      return "auto";
    case redirect_mode::always:
      return "always";
  }
  return "invalid";
}

const std::vector<config_key>& resp_pipeline_config::keys() {
  using c = resp_pipeline_config;
  constexpr auto key = config_section<c>{"resp"};
  static const auto result = std::vector{
    key
      .choice(
        "redirect", &c::redirect,
        {redirect_mode::automatic, redirect_mode::always, redirect_mode::never},
        "What a client receives when the master of its key is on another node. always: a "
        "-MOVED redirection. never: the node forwards the command and returns the reply. "
        "auto: -MOVED on connections that have asked for the slot map (CLUSTER SLOTS, "
        "SHARDS or NODES), forwarding on all others.")
      .with_alias("door.redirect"),
    key(
      "in_flight_max", &c::in_flight_max, {1, session_writes_max},
      "Largest number of unanswered commands of one connection. The node reads no further "
      "commands from it until one is answered. More raises the throughput of deep "
      "pipelines, and lets one client take a larger share of a shard.")
      .with_alias("door.in_flight_max"),
    key(
      "in_flight_bytes_max", &c::in_flight_bytes_max, {kib(1), gib(1)},
      "The same limit in bytes.")
      .with_alias("door.in_flight_bytes_max"),
    key(
      "output_max", &c::output_max, {kib(1), gib(1)},
      "Size of the unread and expected replies beyond which the node reads no further "
      "commands from a client.")
      .with_alias("door.output_max")};
  return result;
}

error resp_pipeline_config::validate() const {
  return first_error({limits.validate(), check_ranges(keys(), *this)});
}

resp_pipeline::resp_pipeline(
  const resp_pipeline_config& config, std::uint64_t id, std::string peer)
    : config_{config}, parser_{config.limits},
      read_replies_{config.output_max.bytes / first_read_count} {
  client_.id = id;
  client_.peer = std::move(peer);
}

void resp_pipeline::received(std::size_t bytes, const port_environment& in, output& out) {
  parser_.received(bytes);
  resume(in, out);
}

bool resp_pipeline::look_ahead(std::size_t bytes, command_batch& batch) {
  parser_.received(bytes);
  is_drained_ = false;
  ahead_ = may_take() ? add_to(batch) : parsed_commands{};
  auto parsed_bytes = std::size_t{0};
  for (const auto& x : ahead_)
    parsed_bytes += x.request_bytes;
  return parsed_bytes == parser_.pending_bytes();
}

void resp_pipeline::take_ahead(const port_environment& in, output& out) {
  take(std::exchange(ahead_, {}), in, out);
  resume(in, out);
}

void resp_pipeline::resume(const port_environment& in, output& out) {
  ahead_ = {};
  is_drained_ = false;
  while (may_take()) {
    note_stranger(in);
    if (!take_batch(in, out) && !take_next(in, out))
      return;
  }
}

void resp_pipeline::note_stranger(const port_environment& in) {
  is_stranger_ = in.keys != nullptr && client_.who.role == actors::key_role::none;
  parser_.restrict_size(is_stranger_);
}

parsed_commands resp_pipeline::add_to(command_batch& batch) const {
  return batch.add(parser_, config_.in_flight_max - waiting_.size());
}

bool resp_pipeline::take_batch(const port_environment& in, output& out) {
  if (parser_.pending_bytes() == 0)
    return false;
  command_batch batch; // Braces would fill its memory with zeros.
  const auto commands = add_to(batch);
  if (commands.empty())
    return false;
  if (in.rows != nullptr)
    in.rows->prefetch({&commands, 1});
  take(commands, in, out);
  return true;
}

// The commands behind a limit, or behind the loss of a key, stay in the input.
void resp_pipeline::take(
  parsed_commands commands, const port_environment& in, output& out) {
  for (auto& x : commands) {
    if (!may_take() || is_stranger_)
      break;
    parser_.skip(x.request_bytes);
    ++out.command_count;
    ++taken_count_;
    if (in.keys != nullptr && refuse(refusal_of(*x.what.spec, client_, in), out))
      note_stranger(in);
    else
      execute_data(x, in, out);
    closing_ = closing_ || last_command_ == taken_count_;
  }
  free_input();
}

bool resp_pipeline::take_next(const port_environment& in, output& out) {
  const auto found = parser_.next(arguments_);
  if (found == resp_parser::outcome::broken) {
    refuse(error_reply(parser_.trouble()), out);
    closing_ = true;
    return false;
  }
  if (found == resp_parser::outcome::request) {
    ++out.command_count;
    ++taken_count_;
    execute(arguments_, in, out);
    if (arguments_.capacity() > kept_argument_count_max)
      arguments_ = {};
  } else {
    is_drained_ = parser_.pending_bytes() == 0;
    if (stopping_ && !last_command_)
      last_command_ = taken_count_ + (is_drained_ ? 0 : 1);
  }
  closing_ = closing_ || last_command_ == taken_count_;
  free_input();
  return found == resp_parser::outcome::request;
}

// Empty buffers of many connections would use up the node's budget.
void resp_pipeline::free_input() {
  parser_.free_if_above(
    std::size_t{pressure_ == memory_pressure::none ? 256U : 2U} << 10U);
}

void resp_pipeline::drop_replies() {
  replies_.clear();
  if (replies_.capacity() > kept_reply_bytes_max)
    replies_.shrink_to_fit();
}

std::optional<std::uint64_t> resp_pipeline::unfinished_command() const {
  if (closing_)
    return std::nullopt;
  if (is_stranger_) // Other commands do not extend the time for the login.
    return std::numeric_limits<std::uint64_t>::max();
  if (!may_take() || parser_.pending_bytes() == 0)
    return std::nullopt;
  return taken_count_;
}

void resp_pipeline::give_up_command() {
  answer_now(error_reply("ERR Protocol error: the command or login was not "
                         "complete within resp.command_deadline"));
  closing_ = true;
}

void resp_pipeline::abandon() {
  closing_ = true;
  first_ticket_ += waiting_.size();
  waiting_.clear();
  held_wait_.reset();
  held_call_.reset();
  in_flight_bytes_ = held_reply_bytes_ = 0;
  std::string{}.swap(replies_);
  arguments_ = {};
  ahead_ = {};
  parser_ = resp_parser{config_.limits};
}

bool resp_pipeline::may_take() const {
  if (
    pressure_ != memory_pressure::none
    && (pressure_ == memory_pressure::full || in_flight_bytes_ + reply_bytes() + expected_reply_bytes() >= tight_bytes_max))
    return false;
  return !closing_ && !held_wait_ && !held_call_ && !calling_
         && waiting_.size() < config_.in_flight_max
         && in_flight_bytes_ < config_.in_flight_bytes_max.bytes
         && reply_bytes() + expected_reply_bytes() < config_.output_max.bytes;
}

void resp_pipeline::execute(
  request_arguments request, const port_environment& in, output& out) {
  if (is_http(request[0])) {
    closing_ = true;
    return;
  }
  auto found = look_up_command(request);
  const auto refusal = found.spec == nullptr ? error_reply(found.trouble)
                                             : refusal_of(*found.spec, client_, in);
  if (refuse(refusal, out))
    return;
  if (found.spec->is_data()) {
    parse_and_execute(*found.spec, request, in, out);
  } else if (found.spec->id == command_id::wait) {
    execute_wait(request, in.cluster, out);
  } else if (found.spec->id == command_id::call) {
    execute_call(request, out);
  } else if (found.spec->id == command_id::quit) {
    answer_now(simple_reply("OK"));
    closing_ = true;
  } else {
    answer_now(answer_at_port(*found.spec, request, client_, in));
  }
}

bool resp_pipeline::refuse(std::string_view refusal, output& out) {
  if (refusal.empty())
    return false;
  answer_now(refusal);
  ++out.rejected_count;
  return true;
}

void resp_pipeline::parse_and_execute(
  const command_spec& spec, request_arguments request, const port_environment& in,
  output& out) {
  auto command = parsed_command{};
  if (const auto wrong = parse_data_command(spec, request, command.what);
      !wrong.empty()) {
    refuse(error_reply(wrong), out);
    return;
  }
  const auto home = common_slot(command.what);
  if (!home) {
    if (!refuse(refusal_of(command.what, client_.who.rights), out))
      refuse(error_reply("CROSSSLOT Keys in request don't hash to the same slot"), out);
    return;
  }
  command.in = *home;
  const auto commands = parsed_commands{&command, 1};
  if (in.rows != nullptr)
    in.rows->prefetch({&commands, 1});
  execute_data(command, in, out);
}

void resp_pipeline::execute_data(
  parsed_command& x, const port_environment& in, output& out) {
  auto& command = x.what;
  if (client_.who.rights && refuse(refusal_of(command, client_.who.rights), out))
    return;
  if (command.spec->is_random)
    command.number = static_cast<std::int64_t>((client_.id << 32) + taken_count_);
  const auto writes = is_write(command.spec->id);
  if (redirects(x.in, writes, in.cluster)) {
    if (auto to = in.cluster.elsewhere(x.in)) {
      answer_now(moved_reply(x.in, *to));
      ++out.redirect_count;
      return;
    }
  }
  const auto for_slaves = !writes && may_ask_slaves(x.in, in.cluster);
  if (
    !writes && in.rows != nullptr && may_overtake(x.in, for_slaves)
    && read_near(x, for_slaves, *in.rows))
    return;
  auto made
    = pipeline_request{.in = x.in, .writes = writes, .what = encode(command), .keys = {}};
  if (!made.writes)
    command.for_each_key([&](std::string_view key) { made.keys.emplace_back(key); });
  if (for_slaves) {
    const auto shard = in.cluster.map().shard_of(x.in);
    made.for_slaves = true;
    made.seen = seen_record{*shard, seen_.of(*shard)};
  }
  send(std::move(made), out);
}

bool resp_pipeline::read_near(const parsed_command& x, bool for_slaves, near_rows& rows) {
  auto& to = waiting_.empty() ? replies_ : waiting_.back().after;
  const auto size_before = to.size();
  const auto shows = rows.read(x, for_slaves ? &seen_ : nullptr, to);
  if (!shows)
    return false;
  const auto bytes = to.size() - size_before;
  if (!waiting_.empty())
    held_reply_bytes_ += bytes;
  read_replies_.saw(bytes); // The next reads may have to ask the shard.
  seen_.saw(*shows);
  return true;
}

/// Whether slaves may answer the next read of the slot. They do not know of writes that are
/// under way.
bool resp_pipeline::may_ask_slaves(slot in, const cluster_view& cluster) const {
  if (!client_.readonly)
    return false;
  const auto shard = cluster.map().shard_of(in);
  return shard && std::ranges::none_of(waiting_, [](const slot_of_reply& x) {
           return x.kind == request_kind::write;
         });
}

/// Whether a read of this slot may be answered before the commands that are under way. A
/// reply of a slave must not be older than theirs.
bool resp_pipeline::may_overtake(slot in, bool by_slave) const {
  if (by_slave)
    return waiting_.empty();
  return std::ranges::none_of(waiting_, [in](const slot_of_reply& x) {
    return x.kind == request_kind::write || (x.kind == request_kind::read && x.in == in);
  });
}

bool resp_pipeline::redirects(slot in, bool writes, const cluster_view& cluster) const {
  // A client that has sent READONLY is served by any node that holds the slot.
  if (client_.readonly && !writes && cluster.holds(in))
    return false;
  switch (config_.redirect) {
    case redirect_mode::never:
      return false;
    case redirect_mode::automatic:
      return client_.asked_for_map;
    case redirect_mode::always:
      return true;
  }
  return false;
}

/// WAIT count milliseconds
void resp_pipeline::execute_wait(
  request_arguments request, const cluster_view& cluster, output& out) {
  auto count = parse_integer(request[1]);
  auto milliseconds = parse_integer(request[2]);
  constexpr auto longest = std::chrono::milliseconds{std::chrono::hours{24 * 365}};
  if (!count) {
    answer_now(error_reply("ERR value is not an integer or out of range"));
  } else if (!milliseconds) {
    answer_now(error_reply("ERR timeout is not an integer or out of range"));
  } else if (*milliseconds < 0) {
    answer_now(error_reply("ERR timeout is negative"));
  } else {
    constexpr auto most = std::int64_t{std::numeric_limits<std::uint32_t>::max()};
    auto wanted = std::clamp(*count, std::int64_t{0}, most);
    auto& held = *(held_wait_ = held_wait{});
    held.slave_count = cluster.slave_count();
    held.what.replica_count = static_cast<std::uint32_t>(wanted);
    if (*milliseconds > 0)
      held.what.timeout = std::min(std::chrono::milliseconds{*milliseconds}, longest);
    release_held(out);
  }
}

/// CALL service method [json [DEADLINE ms] [ATTACH name value]...]
void resp_pipeline::execute_call(request_arguments request, output& out) {
  if (request.size() > 4 && !is_call_option(request[4])) {
    answer_now(
      error_reply("ERR CALL takes a service, a method and one JSON text; quote the "
                  "JSON if it contains spaces"));
    ++out.rejected_count;
    return;
  }
  held_call_ = pipeline_call{
    0, std::string{request[1]}, std::string{request[2]},
    std::string{request.size() >= 4 ? request[3] : "{}"}, client_.who};
  for (auto i = std::size_t{4}; i < request.size(); ++i)
    held_call_->options.emplace_back(request[i]);
  release_held(out);
}

void resp_pipeline::send(pipeline_request&& request, output& out) {
  request.ticket = first_ticket_ + waiting_.size();
  const auto bytes = bytes_of(request);
  auto& added = waiting_.emplace_back();
  added.kind = request.writes ? request_kind::write : request_kind::read;
  added.in = request.in;
  added.bytes = bytes;
  if (request.for_slaves)
    added.repeat = std::make_unique<pipeline_request>(request);
  (request.writes ? write_replies_ : read_replies_).asked();
  in_flight_bytes_ += bytes;
  out.requests.push_back(std::move(request));
}

void resp_pipeline::send(pipeline_wait wait, output& out) {
  wait.ticket = first_ticket_ + waiting_.size();
  wait.written = written_;
  waiting_.emplace_back();
  out.waits.push_back(std::move(wait));
}

void resp_pipeline::release_held(output& out) {
  if (!waiting_.empty())
    return;
  if (held_wait_) {
    auto held = *std::exchange(held_wait_, {});
    if (written_.empty())
      answer_now(integer_reply(static_cast<std::int64_t>(held.slave_count)));
    else
      send(std::move(held.what), out);
  } else if (held_call_) {
    auto call = *std::exchange(held_call_, {});
    call.ticket = first_ticket_;
    waiting_.emplace_back();
    calling_ = true;
    out.calls.push_back(std::move(call));
  }
}

void resp_pipeline::ended(std::uint64_t ticket, data_outcome&& outcome, output& out) {
  if (ticket < first_ticket_ || ticket - first_ticket_ >= waiting_.size())
    return;
  auto& x = waiting_[ticket - first_ticket_];
  if (x.reply)
    return;
  const auto writes = x.kind == request_kind::write;
  if (outcome.status == data_status::done && outcome.shard) {
    x.shows = seen_record{*outcome.shard, outcome.shows()};
    if (writes)
      note_written({*outcome.shard, outcome.at});
  } else if (outcome.status == data_status::record_lost && outcome.shard) {
    seen_.forget(*outcome.shard); // The client is told once.
  }
  take_reply(x, reply_of(std::move(outcome)));
  calling_ = false; // No other command is under way beside a call.
  write_answered(out);
  release_held(out);
}

void resp_pipeline::note_written(const seen_record& x) {
  const auto found = std::ranges::lower_bound(
    written_, x.shard, {}, &std::pair<shard_id, storage::position>::first);
  if (found == written_.end() || found->first != x.shard)
    written_.emplace(found, x.shard, x.at);
  else
    found->second = std::max(found->second, x.at);
}

/// Whether an earlier reply has shown a newer state of the shard.
bool resp_pipeline::is_too_old(const slot_of_reply& x) const {
  return x.repeat && x.shows && x.shows->at < seen_.of(x.shows->shard);
}

void resp_pipeline::read_again(slot_of_reply& x, output& out) {
  held_reply_bytes_ -= x.reply->size();
  x.reply.reset();
  read_replies_.asked();
  auto request = *x.repeat;
  request.ticket = first_ticket_;
  request.seen = seen_record{x.shows->shard, seen_.of(x.shows->shard)};
  out.requests.push_back(std::move(request));
}

void resp_pipeline::take_reply(slot_of_reply& to, std::string&& reply) {
  held_reply_bytes_ += reply.size();
  if (to.kind == request_kind::read)
    read_replies_.answered(reply.size());
  else if (to.kind == request_kind::write)
    write_replies_.answered(reply.size());
  to.reply = std::move(reply);
}

void resp_pipeline::write_answered(output& out) {
  while (!waiting_.empty() && waiting_.front().reply) {
    auto& x = waiting_.front();
    if (is_too_old(x)) {
      read_again(x, out);
      return;
    }
    if (x.shows)
      seen_.saw(*x.shows);
    in_flight_bytes_ -= x.bytes;
    held_reply_bytes_ -= x.reply->size() + x.after.size();
    if (replies_.empty())
      replies_ = *std::move(x.reply);
    else
      replies_ += *x.reply;
    replies_ += x.after;
    waiting_.pop_front();
    ++first_ticket_;
  }
}

void resp_pipeline::answer_now(std::string_view reply) {
  if (waiting_.empty()) {
    replies_ += reply;
  } else {
    waiting_.back().after += reply;
    held_reply_bytes_ += reply.size();
  }
}

} // namespace troupe::router
