#include "actors/base/assert.hpp"

#include <cstdio>
#include <cstdlib>

namespace troupe {

namespace {

assertion_handler handler = nullptr;

} // namespace

void set_assertion_handler(assertion_handler x) { handler = x; }

void assertion_failed(const char* condition, const char* file, int line) {
  static_cast<void>(
    std::fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, condition));
  if (handler != nullptr)
    handler({condition, file, line});
  std::abort();
}

} // namespace troupe
