/// A seeded random number generator with the same results on every machine.
///
/// The distributions of `std::` differ between standard libraries, so a simulation with the same
/// seed would take another course. Not suitable for cryptography. Not thread-safe. Source:
/// xoshiro256** 1.0 and splitmix64 (Blackman, Vigna, prng.di.unimi.it).
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"

#include <array>
#include <cstdint>

namespace troupe {

class random_source {
public:
  using result_type = std::uint64_t;

  explicit random_source(std::uint64_t seed);

  /// Returns 64 random bits. `random_source` is a std::uniform_random_bit_generator.
  std::uint64_t operator()();
  static constexpr std::uint64_t min() { return 0; }
  static constexpr std::uint64_t max() { return ~std::uint64_t{0}; }

  /// Returns a number in [0, bound), uniformly distributed.
  /// @pre `bound` > 0.
  std::uint64_t below(std::uint64_t bound);

  /// Returns a number in [low, high].
  /// @pre low <= high.
  std::uint64_t between(std::uint64_t low, std::uint64_t high);

  /// Returns a duration in [low, high].
  /// @pre low <= high.
  duration between(duration low, duration high);

  /// Returns a number in [0, 1).
  double uniform();

  /// Returns true with the given probability, which is from 0 (never) to 1 (always).
  bool chance(double probability);

  uuid draw_uuid();

  /// Returns an independent generator. A component with a generator of its own does not
  /// change the random numbers that others get.
  random_source fork() { return random_source{(*this)()}; }

private:
  std::array<std::uint64_t, 4> state_{};
};

/// Returns a seed from the operating system's entropy. Called once per process. Code that
/// runs in the simulator must not call it, because the run could not be replayed.
[[nodiscard]] std::uint64_t entropy_seed();

} // namespace troupe
