#include "apps/redis/source_link.hpp"

#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/rdb/input.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>
#include <memory>
#include <utility>

#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::apps::redis {

namespace {

constexpr auto source_buffer_bytes = std::size_t{256} << 10;
constexpr auto source_line_bytes_max = std::size_t{4'096};
constexpr auto source_text_bytes_max = std::int64_t{64} << 20;

} // namespace

error source_link::lost(std::string_view why) const {
  return fail(
    ec::link_lost, fmt::format("the Redis at {}: {}", to_string(*options_->server), why));
}

error source_link::unexpected(std::string_view reply) const {
  return fail(
    ec::unexpected_answer,
    fmt::format(
      "{} does not answer like a Redis, but with {}", to_string(*options_->server),
      router::redis::quoted_name(reply)));
}

error source_link::error_of(std::string_view reply) const {
  const auto says = "it says " + router::redis::quoted_name(reply.substr(1));
  for (const auto* code : {"-LOADING", "-NOMASTERLINK", "-MASTERDOWN", "-BUSY "})
    if (reply.starts_with(code))
      return lost(says);
  auto advice = std::string_view{};
  if (reply.starts_with("-NOAUTH"))
    advice = "; give its password with --password-file or TROUPE_REDIS_PASSWORD";
  else if (reply.starts_with("-NOPERM"))
    advice = "; docs/redis/moving-in.md lists the commands that the user needs";
  const auto is_about_rights = !advice.empty() || reply.starts_with("-DENIED");
  return fail(
    is_about_rights ? ec::unauthorized : ec::unexpected_answer,
    fmt::format(
      "the Redis at {} refuses: {}{}", to_string(*options_->server), says, advice));
}

void source_link::close() {
  if (descriptor_ >= 0)
    ::close(std::exchange(descriptor_, -1));
  unread_ = {};
}

bool source_link::wait_for(short event, duration wait) const {
  const auto milliseconds = std::min<std::int64_t>(
    std::chrono::ceil<std::chrono::milliseconds>(wait).count(),
    std::numeric_limits<int>::max());
  auto watched = ::pollfd{descriptor_, event, 0};
  auto result = 0;
  do
    result = ::poll(&watched, 1, static_cast<int>(milliseconds));
  while (result < 0 && errno == EINTR);
  return result > 0;
}

error source_link::connect() {
  auto hints = ::addrinfo{};
  hints.ai_socktype = SOCK_STREAM;
  ::addrinfo* found = nullptr;
  const auto& where = *options_->server;
  if (
    const auto code = ::getaddrinfo(
      where.host.c_str(), std::to_string(where.port).c_str(), &hints, &found))
    return lost(::gai_strerror(code));
  const auto all
    = std::unique_ptr<::addrinfo, void (*)(::addrinfo*)>{found, ::freeaddrinfo};
  auto failure = 0;
  for (const auto* x = all.get(); x != nullptr; x = x->ai_next) {
    close();
    descriptor_ = ::socket(x->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    auto size = ::socklen_t{sizeof(failure)};
    if (
      descriptor_ < 0
      || (::connect(descriptor_, x->ai_addr, x->ai_addrlen) != 0 && errno != EINPROGRESS))
      failure = errno;
    else if (
      !wait_for(POLLOUT, options_->deadline)
      || ::getsockopt(descriptor_, SOL_SOCKET, SO_ERROR, &failure, &size) != 0)
      failure = ETIMEDOUT;
    if (failure == 0) {
      const auto on = 1; // Only for speed, so a failure does not matter.
      ::setsockopt(descriptor_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
      return {};
    }
  }
  return lost(std::strerror(failure));
}

error source_link::open() {
  if (auto why = connect())
    return why;
  auto login = std::vector<std::string_view>{"AUTH", options_->password.reveal()};
  if (!options_->user.empty())
    login.insert(login.begin() + 1, options_->user);
  if (!options_->password.reveal().empty() || !options_->user.empty()) {
    const auto reply = ask(login);
    // Not with its words: "unknown command" would repeat the password.
    if (!reply && reply.error() != ec::link_lost)
      return fail(
        ec::unauthorized, fmt::format(
                            "the Redis at {} does not accept this user and password",
                            to_string(*options_->server)));
    if (!reply)
      return reply.error();
  }
  const auto reply = ask({"PING"});
  if (!reply && reply.error() == ec::link_lost)
    return fail(
      ec::link_lost, sentence_of(reply.error()) + " (a port with TLS is not supported)");
  if (!reply)
    return reply.error();
  return *reply == "+PONG" ? error{} : unexpected(*reply);
}

error source_link::send(const std::vector<std::string_view>& words) {
  auto bytes = std::string{};
  router::redis::put_bulk_array(bytes, words);
  for (auto rest = std::string_view{bytes}; !rest.empty();) {
    const auto count = ::send(descriptor_, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (count >= 0)
      rest.remove_prefix(static_cast<std::size_t>(count));
    else if (errno != EAGAIN && errno != EINTR)
      return lost(std::strerror(errno));
    else if (!wait_for(POLLOUT, options_->deadline))
      return lost("it takes no commands");
  }
  return {};
}

expected<std::string_view> source_link::poll(std::uint64_t count_max, duration wait) {
  if (unread_.empty() && (wait == duration::zero() || wait_for(POLLIN, wait))) {
    buffer_.resize(source_buffer_bytes);
    const auto count = ::recv(descriptor_, buffer_.data(), buffer_.size(), 0);
    if (count == 0)
      return lost("it has closed the connection");
    if (count < 0 && errno != EAGAIN && errno != EINTR)
      return lost(std::strerror(errno));
    unread_ = {buffer_.data(), count < 0 ? 0 : static_cast<std::size_t>(count)};
  }
  const auto result = unread_.substr(0, count_max);
  unread_.remove_prefix(result.size());
  return result;
}

expected<std::string_view> source_link::receive(std::uint64_t count_max) {
  auto result = poll(count_max, options_->deadline);
  if (result && result->empty())
    return lost("it does not answer");
  return result;
}

expected<std::string> source_link::read_line() {
  auto result = std::string{};
  while (!result.ends_with('\n')) {
    const auto next = receive(1);
    if (!next)
      return next.error();
    result += *next;
    if (result.size() > source_line_bytes_max)
      return unexpected(result);
  }
  result.resize(result.size() - (result.ends_with("\r\n") ? 2 : 1));
  if (result.starts_with('-'))
    return error_of(result);
  return result;
}

expected<std::int64_t> source_link::read_number(char mark) {
  const auto line = read_line();
  if (!line)
    return line.error();
  const auto number = line->starts_with(mark)
                        ? router::redis::parse_integer(line->substr(1))
                        : std::nullopt;
  if (!number)
    return unexpected(*line);
  return *number;
}

expected<std::string> source_link::read_text() {
  const auto size = read_number('$');
  if (!size)
    return size.error();
  if (*size < 0 || *size > source_text_bytes_max)
    return unexpected(fmt::format("${}", *size));
  auto result = std::string{};
  const auto whole = static_cast<std::size_t>(*size) + 2;
  while (result.size() < whole) {
    const auto next = receive(whole - result.size());
    if (!next)
      return next.error();
    result += *next;
  }
  result.resize(whole - 2);
  return result;
}

expected<std::string> source_link::ask(const std::vector<std::string_view>& words) {
  if (auto why = send(words))
    return why;
  return read_line();
}

expected<std::string> source_link::info(std::string_view section) {
  if (auto why = send({"INFO", section}))
    return why;
  return read_text();
}

} // namespace troupe::apps::redis
