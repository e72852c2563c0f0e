/// Tells systemd, or another program that has set NOTIFY_SOCKET, what the node does.
/// Source: sd_notify(3). Each message is one datagram with lines of `NAME=value`.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace troupe::apps {

/// For the main thread. Each call may block for some seconds if the manager does not read. Without
/// a manager, the calls do nothing.
class service_manager {
public:
  /// Takes the socket from NOTIFY_SOCKET, and unsets that variable: a program that the node starts,
  /// such as MariaDB, would otherwise report its own state as that of the node.
  /// @pre There are no other threads yet.
  [[nodiscard]] static service_manager of_environment();

  /// `socket` is a path, or `@` and the name of an abstract socket. Empty: there is no manager.
  explicit service_manager(std::string socket) : socket_{std::move(socket)} {}

  /// Sends the text that `systemctl status` shows, unless the text is unchanged.
  [[nodiscard]] error show(std::string_view status);

  /// Like `show`, and asks for `more` time from now, for a start that takes long.
  [[nodiscard]] error show_progress(std::string_view status, duration more);

  /// Like `show`. The first call also says that the start is over.
  [[nodiscard]] error ready(std::string_view status);

  /// Like `show`. The first call also says that the process ends `within` this time.
  [[nodiscard]] error stopping(std::string_view status, duration within);

  /// Feeds the watchdog, if the manager has one. Call it more often than WATCHDOG_USEC demands.
  /// Only an object from `of_environment` knows of the watchdog.
  [[nodiscard]] error alive();

private:
  [[nodiscard]] error send(const std::string& lines, std::string_view status);

  std::string socket_;
  std::string status_;
  bool has_watchdog_ = false;
  bool is_ready_ = false;
  bool is_stopping_ = false;
};

} // namespace troupe::apps
