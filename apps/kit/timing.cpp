#include <bit>

#include <troupe/timing.hpp>
#include <unistd.h>

namespace troupe::detail {

// The distributions of std:: differ between libraries, so a seed would give another run.
std::uint64_t random_up_to(timing& from, std::uint64_t last) {
  const auto mask = ~std::uint64_t{0} >> std::countl_zero(last | 1U);
  for (;;)
    if (const auto x = from.random_bits() & mask; x <= last)
      return x;
}

unsigned block_thread(unsigned seconds) {
  return ::sleep(seconds); // NOLINT(concurrency-mt-unsafe): Linux uses no signal for it.
}

} // namespace troupe::detail
