// What the address and undefined behaviour sanitizers need. Only programs of `make asan` contain
// this.

#include <sys/resource.h>
#include <unistd.h>

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming): the sanitizer's names.
extern "C" {

const char* __ubsan_default_options() { return "print_stacktrace=1"; }

// UBSan finds out with a pipe whether a vtable is readable. Some tests lower the limit of
// descriptors, and it would then report each object as invalid.
int pipe(int ends[2]) noexcept {
  if (::pipe2(ends, 0) == 0)
    return 0;
  auto limits = rlimit{};
  ::getrlimit(RLIMIT_NOFILE, &limits);
  const auto highest = rlimit{limits.rlim_max, limits.rlim_max};
  ::setrlimit(RLIMIT_NOFILE, &highest);
  const auto result = ::pipe2(ends, 0);
  ::setrlimit(RLIMIT_NOFILE, &limits);
  return result;
}

} // extern "C"
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)
