/// The sample files, and a text for each item of a value.
#pragma once

#include "router/redis/rdb/file_reader.hpp"
#include "tests/support/source_path.hpp"

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {

using namespace troupe::router::redis;

inline constexpr auto sample_versions
  = std::array{"6.2.6", "7.0.15", "7.2.11", "7.4.7", "8.6.2", "8.8.0", "valkey-9.1.0"};

inline std::string sample(const std::string& name) {
  auto file
    = std::ifstream{test::source_path("tests/data/rdb/" + name), std::ios::binary};
  REQUIRE(file.is_open());
  return {std::istreambuf_iterator<char>{file}, {}};
}

/// `bytes` must outlive the result.
inline byte_source in_chunks(std::string_view bytes, std::size_t size) {
  return [bytes, size]() mutable {
    const auto result = bytes.substr(0, size);
    bytes.remove_prefix(result.size());
    return result;
  };
}

/// As in make_samples.py.
inline std::string shown(std::string_view x) {
  if (x.size() <= 20 && std::ranges::all_of(x, [](char c) { return c > 32 && c < 127; }))
    return std::string{x};
  auto sum = std::uint64_t{0};
  for (std::size_t i = 0; i < x.size(); ++i)
    sum += (i + 1) * static_cast<std::uint8_t>(x[i]);
  return fmt::format("#{}:{}", x.size(), sum);
}

inline std::string shown(const value_item& x, std::size_t index) {
  const auto name = shown(x.name);
  const auto id = to_string(x.id);
  auto fields = std::string{};
  for (const auto each : x.fields)
    fields += ' ' + shown(each);
  const auto texts = std::array{
    "text " + name,
    fmt::format("element {} {}", index, name),
    "member " + name,
    fmt::format("field {} {}", name, shown(x.value)),
    fmt::format("scored {} {:.17g}", name, x.score),
    "entry " + id + fields,
    fmt::format("history {} {} {}", id, to_string(x.deleted_id), x.count),
    fmt::format("group {} {}", name, id),
    fmt::format("consumer {} {}", name, shown(x.value)),
    fmt::format("pending {} {} {} {}", name, shown(x.value), id, x.count)};
  return texts.at(static_cast<std::size_t>(x.kind) - 1);
}

} // namespace troupe::router
