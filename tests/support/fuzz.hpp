/// What the fuzzers share: a loop that runs for some seconds, and damage to valid input.
///
///     http_fuzz [SECONDS [SEED]]
///
/// A fuzzer prints its seed, with which it does the same again. In the build of `make fuzz`, it
/// takes the arguments of libFuzzer instead. Its input is then a seed, followed by the damage.
#pragma once

#include "actors/base/random.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <optional>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

extern "C" int
// NOLINTNEXTLINE(readability-identifier-naming): the name is that of libFuzzer.
LLVMFuzzerRunDriver(int*, char***, int (*)(const std::uint8_t*, std::size_t));

namespace troupe::router::test {

/// What libFuzzer has chosen for this step, as far as it is not used yet.
inline std::optional<std::string_view> guidance;

inline std::string_view guided_bytes(std::size_t count) {
  const auto result = guidance->substr(0, count);
  guidance->remove_prefix(result.size());
  return result;
}

inline std::uint64_t guided_number(std::size_t bytes) {
  auto result = std::uint64_t{0};
  for (const auto x : guided_bytes(bytes))
    result = result << 8U | static_cast<unsigned char>(x);
  return result;
}

/// Each edit replaces some bytes by one of `parts`, or by any others.
inline std::string
guided_damage(std::string text, std::span<const std::string_view> parts) {
  for (auto n = guided_number(1) % 16; n > 0 && !guidance->empty(); --n) {
    const auto at = guided_number(2) % (text.size() + 1);
    const auto cut = guided_number(1);
    const auto what = guided_number(1);
    text.replace(
      at, cut < 240 ? cut % 8 : 8 * (cut - 239),
      what >= 128 ? parts[what % parts.size()]
                  : guided_bytes(what < 96 ? what % 4 : what - 92));
  }
  return text;
}

/// The contents of the files in `folder` whose names have this ending.
inline std::vector<std::string>
sample_files(const std::string& folder, std::string_view ending) {
  auto result = std::vector<std::string>{};
  for (const auto& x : std::filesystem::directory_iterator{folder})
    if (x.path().string().ends_with(ending))
      result.push_back((std::ostringstream{} << std::ifstream{x.path()}.rdbuf()).str());
  std::ranges::sort(result);
  return result;
}

inline std::string_view
any_of(std::span<const std::string_view> list, random_source& random) {
  return list[random.below(list.size())];
}

/// Inserts some of `parts`, and removes and changes bytes.
inline std::string damaged(
  std::string text, std::span<const std::string_view> parts, random_source& random) {
  if (guidance)
    return guided_damage(std::move(text), parts);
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
#ifdef TROUPE_GUIDED
  static const auto* const guided_step = &step;
  return LLVMFuzzerRunDriver(
    &count, &arguments, [](const std::uint8_t* data, std::size_t size) {
      guidance.emplace(reinterpret_cast<const char*>(data), size);
      auto source = random_source{guided_number(3)};
      (*guided_step)(source);
      return 0;
    });
#endif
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
