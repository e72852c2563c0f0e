/// TROUPE_ASSERT aborts the process when a condition is false, in release builds too.
///
/// Assert only what a bug alone can break. Failures that are expected in operation, such
/// as corrupt data or unreachable peers, are returned as errors (`base/error.hpp`).
#pragma once

namespace troupe {

/// Prints file, line and condition on stderr, then aborts.
[[noreturn]] void assertion_failed(const char* condition, const char* file, int line);

/// The source text and location of an assertion that has failed.
struct failed_assertion {
  const char* condition;
  const char* file;
  int line;
};

/// Reports a failed assertion before the process aborts. Runs on the failing thread.
using assertion_handler = void (*)(const failed_assertion&);

/// Replaces the handler of the process; null, the default, reports nothing. Call it while
/// there is one thread.
void set_assertion_handler(assertion_handler handler);

} // namespace troupe

#define TROUPE_ASSERT(condition)                                                         \
  (static_cast<bool>(condition)                                                          \
     ? static_cast<void>(0)                                                              \
     : ::troupe::assertion_failed(#condition, __FILE__, __LINE__))
