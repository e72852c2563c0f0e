#include "apps/node/service_manager.hpp"

#include "actors/base/text.hpp"
#include "actors/os/system_error.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdlib>

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

constexpr auto notify_variable = "NOTIFY_SOCKET";

/// A status may contain a user's path. A line break there would begin another assignment. systemd
/// also drops texts that are no UTF-8, and messages above 4096 bytes.
std::string as_status(std::string_view text) {
  constexpr auto bytes_max = std::size_t{1'000};
  auto result = std::string{};
  while (!text.empty() && result.size() < bytes_max) {
    const auto size = utf8_size(text);
    if (size == 0 || static_cast<unsigned char>(text.front()) < ' ')
      result += ' ';
    else
      result += text.substr(0, size);
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return result;
}

std::string more_time(duration x) {
  return fmt::format(
    "EXTEND_TIMEOUT_USEC={}\n",
    std::chrono::duration_cast<std::chrono::microseconds>(x).count());
}

/// Returns a value of errno, or 0.
int send_datagram(const std::string& name, std::string_view text) {
  auto to = sockaddr_un{};
  if (name.front() != '/' && name.front() != '@')
    return EAFNOSUPPORT;
  if (name.size() >= sizeof to.sun_path)
    return ENAMETOOLONG;
  to.sun_family = AF_UNIX;
  name.copy(to.sun_path, name.size());
  if (name.front() == '@')
    to.sun_path[0] = '\0'; // All bytes up to the length belong to an abstract name.
  const auto length
    = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  const auto descriptor = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0)
    return errno;
  // While a machine boots, the manager's queue may be full for a moment.
  const auto timeout = timeval{5, 0};
  ::setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  const auto count = ::sendto(
    descriptor, text.data(), text.size(), MSG_NOSIGNAL,
    reinterpret_cast<const sockaddr*>(&to), length);
  const auto result = count < 0 ? errno : 0;
  ::close(descriptor);
  return result;
}

} // namespace

service_manager service_manager::of_environment() {
  const auto* name = std::getenv(notify_variable);
  auto result = service_manager{name == nullptr ? "" : name};
  ::unsetenv(notify_variable);
  result.has_watchdog_ = std::getenv("WATCHDOG_USEC") != nullptr;
  return result;
}

error service_manager::show(std::string_view status) { return send("", status); }

error service_manager::show_progress(std::string_view status, duration more) {
  return send(more_time(more), status);
}

error service_manager::ready(std::string_view status) {
  auto why = send(is_ready_ ? "" : "READY=1\n", status);
  is_ready_ = is_ready_ || !why; // Or the next change tries again.
  return why;
}

error service_manager::stopping(std::string_view status, duration within) {
  return send(
    std::exchange(is_stopping_, true) ? "" : "STOPPING=1\n" + more_time(within), status);
}

error service_manager::alive() {
  return has_watchdog_ ? send("WATCHDOG=1\n", std::string{status_}) : error{};
}

error service_manager::send(const std::string& lines, std::string_view status) {
  if (socket_.empty() || (lines.empty() && status == status_))
    return {};
  status_ = status;
  const auto number
    = send_datagram(socket_, fmt::format("{}STATUS={}\n", lines, as_status(status)));
  return number == 0
           ? error{}
           : actors::system_error("cannot send to NOTIFY_SOCKET " + socket_, number);
}

} // namespace troupe::apps
