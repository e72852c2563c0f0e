// The archive of Expat calls this function, which glibc has only since 2.36. With it, troupe's own
// programs also start on older systems, such as Ubuntu 22.04.

#include <cerrno>
#include <cstddef>
#include <cstdlib>

#include <sys/random.h>

extern "C" [[gnu::visibility("hidden")]] void
// NOLINTNEXTLINE(bugprone-reserved-identifier, readability-identifier-naming): the linker's name.
__wrap_arc4random_buf(void* to, std::size_t size) {
  for (auto* rest = static_cast<char*>(to); size > 0;) {
    const auto count = ::getrandom(rest, size, 0);
    if (count < 0 && errno == EINTR)
      continue;
    if (count < 0) // The caller cannot be told, and must not go on without randomness.
      std::abort();
    rest += count;
    size -= static_cast<std::size_t>(count);
  }
}
