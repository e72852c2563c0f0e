/// What the fuzzers of HTTP share: a loop that runs for some seconds, and damage to valid
/// input.
///
///     http_fuzz [SECONDS [SEED]]
///
/// A fuzzer prints its seed, with which it does the same again.
#pragma once

#include "actors/base/random.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::router::test {

inline std::string_view
any_of(std::span<const std::string_view> list, random_source& random) {
  return list[random.below(list.size())];
}

/// Inserts some of `parts`, and removes and changes bytes.
inline std::string damaged(
  std::string text, std::span<const std::string_view> parts, random_source& random) {
  for (auto n = random.below(4); n > 0; --n) {
    const auto at = random.below(text.size() + 1);
    switch (random.below(3)) {
      case 0:
        text.insert(at, any_of(parts, random));
        break;
      case 1:
        text.erase(at, random.between(1, 8));
        break;
      default:
        if (at < text.size())
          text[at] = static_cast<char>(random.below(256));
    }
  }
  return text;
}

/// Ends the program if `correct` is false.
inline void expect(bool correct, std::string_view input, const std::string& otherwise) {
  if (correct)
    return;
  std::printf("input, escaped:\n");
  for (const auto x : input)
    std::printf(x >= ' ' && x < 127 ? "%c" : "\\x%02x", static_cast<unsigned char>(x));
  std::printf("\n%s\n", otherwise.c_str());
  std::exit(1);
}

/// Calls `step` for as long as the arguments of the program say. Without a seed there,
/// it takes the turn of the tests (tests/turn.py).
inline int
run_fuzzer(int count, char** arguments, const std::function<void(random_source&)>& step) {
  const auto seconds = std::chrono::seconds{count > 1 ? std::atoi(arguments[1]) : 10};
  const auto* given = count > 2 ? arguments[2] : std::getenv("TURN");
  const auto seed = given != nullptr ? std::strtoull(given, nullptr, 10) : entropy_seed();
  std::printf("seed %llu\n", static_cast<unsigned long long>(seed));
  std::fflush(stdout);
  auto random = random_source{seed};
  const auto end = std::chrono::steady_clock::now() + seconds;
  auto inputs = std::uint64_t{0};
  for (; std::chrono::steady_clock::now() < end; ++inputs)
    step(random);
  std::printf("%llu inputs\n", static_cast<unsigned long long>(inputs));
  return 0;
}

} // namespace troupe::router::test
