/// Catches and reports exceptions in a client connection's code, so only that connection closes.
#pragma once

#include <exception>
#include <functional>

namespace troupe::actors {

/// Sets the process-wide function that `report_connection_failure` calls. Set it before the first
/// listening port opens, and pass an empty function after the last has closed.
void on_connection_failure(std::function<void(const char* why)> report);

void report_connection_failure(const std::exception& why);

/// Runs `work`. If `work` throws, reports that and returns false: close the connection then.
template <class Work>
[[nodiscard]] bool survives(const Work& work) {
  try {
    work();
    return true;
  } catch (const std::exception& why) {
    report_connection_failure(why);
    return false;
  }
}

} // namespace troupe::actors
