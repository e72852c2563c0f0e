#include <bit>
#include <cerrno>
#include <ctime>

#include <troupe/timing.hpp>

namespace troupe::detail {

// The distributions of std:: differ between libraries, so a seed would give another run.
std::uint64_t random_up_to(timing& from, std::uint64_t last) {
  const auto mask = ~std::uint64_t{0} >> std::countl_zero(last | 1U);
  for (;;)
    if (const auto x = from.random_bits() & mask; x <= last)
      return x;
}

void block_thread(std::chrono::milliseconds length) {
  constexpr auto per_second = 1000;
  auto left
    = ::timespec{length.count() / per_second, length.count() % per_second * 1'000'000};
  while (::nanosleep(&left, &left) != 0 && errno == EINTR) {
  }
}

} // namespace troupe::detail
