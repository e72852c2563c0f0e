#include "apps/lab/chaos/resp_client.hpp"

#include "actors/base/assert.hpp"
#include "actors/os/system_error.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

std::string request_of(const std::vector<std::string>& words) {
  auto result = "*" + std::to_string(words.size()) + "\r\n";
  for (const auto& word : words)
    result += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  return result;
}

/// No call on the socket takes longer. Zero would mean no limit.
void limit(int descriptor, duration deadline) {
  const auto time = std::max(
    std::chrono::ceil<std::chrono::microseconds>(deadline), std::chrono::microseconds{1});
  const auto value = timeval{time / 1s, time % 1s / 1us};
  for (const auto option : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    const auto set = ::setsockopt(descriptor, SOL_SOCKET, option, &value, sizeof value);
    TROUPE_ASSERT(set == 0);
  }
}

error lost(int number) {
  if (number == EAGAIN)
    return fail(ec::deadline_exceeded, "the node did not answer in time");
  return fail(ec::link_lost, sentence_of(actors::system_error("the connection", number)));
}

} // namespace

error resp_client::connect(const actors::address& where, duration deadline) {
  close();
  descriptor_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor_ < 0)
    return actors::system_error("socket", errno);
  limit(descriptor_, deadline);
  const auto at_once = 1;
  auto there = sockaddr_in{};
  there.sin_family = AF_INET;
  there.sin_port = htons(where.port);
  const auto is_address
    = ::inet_pton(AF_INET, where.host.c_str(), &there.sin_addr) == 1
      && ::setsockopt(descriptor_, IPPROTO_TCP, TCP_NODELAY, &at_once, sizeof at_once)
           == 0;
  TROUPE_ASSERT(is_address);
  if (
    ::connect(descriptor_, reinterpret_cast<const sockaddr*>(&there), sizeof there) == 0)
    return {};
  const auto number = errno;
  close();
  return fail(
    ec::unreachable,
    sentence_of(actors::system_error("connect to " + to_string(where), number)));
}

expected<router::redis::resp_value>
resp_client::command(const std::vector<std::string>& words, duration deadline) {
  TROUPE_ASSERT(connected());
  const auto until = std::chrono::steady_clock::now() + deadline;
  const auto request = request_of(words);
  limit(descriptor_, deadline);
  // It is small: the socket takes all of it or nothing.
  auto count = ::send(descriptor_, request.data(), request.size(), MSG_NOSIGNAL);
  auto number = errno;
  auto reply = std::string{};
  auto part = std::array<char, 4096>{};
  while (count > 0) {
    limit(descriptor_, until - std::chrono::steady_clock::now());
    count = ::recv(descriptor_, part.data(), part.size(), 0);
    number = errno;
    reply.append(part.data(), static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    if (auto result = router::redis::read_reply(reply))
      return std::move(*result);
  }
  const auto failure
    = count == 0 ? fail(ec::link_lost, "the node closed the connection") : lost(number);
  close(); // A late reply must not be taken for that of the next command.
  return failure;
}

void resp_client::close() {
  if (descriptor_ >= 0)
    static_cast<void>(::close(std::exchange(descriptor_, -1)));
}

} // namespace troupe::lab
