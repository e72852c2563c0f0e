/// An exception in the code of a connection closes that connection, and no other.
#pragma once

#include <exception>
#include <functional>

namespace troupe::actors {

/// Sets the process-wide function that reports such exceptions. Call it before the first port
/// opens, and with an empty function after the last has closed.
void on_connection_failure(std::function<void(const char* why)> report);

void report_connection_failure(const std::exception& why);

/// Runs `work`. If it throws, reports the exception and returns false.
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
