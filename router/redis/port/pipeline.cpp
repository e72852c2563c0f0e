#include "router/redis/port/pipeline.hpp"

#include "router/redis/protocol/reply.hpp"

#include <limits>

namespace troupe::router::redis {

namespace {

/// Capacity that `arguments_` keeps after a command with many arguments.
constexpr std::size_t kept_argument_count_max = 1'024;

/// What a connection may have under way while memory is tight, beside one command.
constexpr std::size_t tight_bytes_max = std::size_t{64} << 10;

/// Only input that has piled up behind unread replies has so many commands.
constexpr std::uint64_t taken_at_once_max = 32'768;

} // namespace

resp_pipeline::resp_pipeline(
  const resp_pipeline_config& config, std::uint64_t id, std::string peer,
  connection_terms terms)
    : runner_{config, id, std::move(peer), std::move(terms)}, parser_{config.limits} {}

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
  // After a change of the databases, the commands may belong to another slot.
  if (client().database_version == in.database_version)
    take(ahead_, in, out);
  resume(in, out);
}

void resp_pipeline::resume(const port_environment& in, output& out) {
  ahead_ = {};
  is_drained_ = false;
  runner_.go_on(in, out);
  has_yielded_ = false;
  const auto count_before = taken_count_;
  while (may_take()) {
    has_yielded_ = taken_count_ - count_before >= taken_at_once_max;
    if (has_yielded_)
      return;
    check_login(in);
    if (!take_batch(in, out) && !take_next(in, out))
      return;
  }
}

void resp_pipeline::ended(std::uint64_t ticket, data_outcome&& outcome, output& out) {
  runner_.ended(ticket, std::move(outcome), out);
}

void resp_pipeline::check_login(const port_environment& in) {
  needs_login_ = in.keys != nullptr && client().who.role == actors::key_role::none;
  parser_.restrict_size(needs_login_);
}

parsed_commands resp_pipeline::add_to(command_batch& batch) const {
  if (!runner_.takes_batches())
    return {};
  return batch.add(
    parser_, runner_.config().in_flight_max - queue().size(), client().database.home);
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
  return take(commands, in, out) || !may_take();
}

// The commands behind a limit, or behind the loss of a key, stay in the input.
bool resp_pipeline::take(
  parsed_commands commands, const port_environment& in, output& out) {
  const auto count_before = taken_count_;
  const auto first_request = out.requests.size();
  for (auto& x : commands) {
    if (!may_take() || needs_login_ || !runner_.try_parsed(x, in, out))
      break;
    parser_.skip(x.request_bytes);
    ++out.command_count;
    ++taken_count_;
    if (in.keys != nullptr)
      check_login(in);
    closing_ = closing_ || last_command_ == taken_count_;
  }
  if (out.requests.size() > first_request + 1)
    runner_.queue().join(out, first_request, runner_.config().limits);
  free_input();
  return taken_count_ > count_before;
}

bool resp_pipeline::take_next(const port_environment& in, output& out) {
  const auto found = parser_.next(arguments_);
  if (found == resp_parser::outcome::broken) {
    runner_.refuse_input(parser_.failure(), in, out);
    closing_ = true;
    return false;
  }
  if (found == resp_parser::outcome::skipped) {
    ++taken_count_;
    runner_.refuse_input(parser_.failure(), in, out);
  } else if (found == resp_parser::outcome::request) {
    ++out.command_count;
    ++taken_count_;
    runner_.execute(arguments_, in, out);
    if (arguments_.capacity() > kept_argument_count_max)
      arguments_ = {};
  } else {
    is_drained_ = parser_.pending_bytes() == 0;
    if (stopping_ && !last_command_)
      last_command_ = taken_count_ + (is_drained_ ? 0 : 1);
  }
  closing_ = closing_ || last_command_ == taken_count_;
  free_input();
  return found != resp_parser::outcome::more;
}

// Empty buffers of many connections would use up the node's budget.
void resp_pipeline::free_input() {
  parser_.free_if_above(
    std::size_t{pressure_ == memory_pressure::none ? 256U : 2U} << 10U);
}

std::optional<std::uint64_t> resp_pipeline::unfinished_command() const {
  if (is_closing())
    return std::nullopt;
  if (needs_login_) // Other commands do not extend the time for the login.
    return std::numeric_limits<std::uint64_t>::max();
  if (!may_take() || parser_.pending_bytes() == 0)
    return std::nullopt;
  return taken_count_;
}

void resp_pipeline::give_up_command() {
  runner_.queue().answer_now(
    error_reply("ERR Protocol error: the command or login was not "
                "complete within resp.command_deadline"));
  closing_ = true;
}

void resp_pipeline::abandon() {
  closing_ = true;
  runner_.abandon();
  arguments_ = {};
  ahead_ = {};
  parser_ = resp_parser{runner_.config().limits};
}

bool resp_pipeline::may_take() const {
  if (
    pressure_ != memory_pressure::none
    && (pressure_ == memory_pressure::full || queue().request_bytes() + reply_bytes() + expected_reply_bytes() >= tight_bytes_max))
    return false;
  if (shards_are_full_ && !queue().is_idle())
    return false;
  return !is_closing() && !runner_.is_busy() && runner_.has_room();
}

} // namespace troupe::router::redis
