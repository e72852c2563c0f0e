/// HyperLogLog for PFADD and PFCOUNT: counts distinct elements in 12 kB; standard error 0.81 %.
///
/// The bytes, the hash and the estimator are those of Redis, so values move between both and
/// give the same counts. A value is `"HYLL" encoding:u8 unused[3] count:u64`, and then 16384
/// registers: 6 bits each if it is dense, or runs of equal ones if it is sparse. The highest
/// bit of the count says that it is stale. Any client can write these bytes, so all are checked.
/// Source: Redis 7.0, hyperloglog.c; Ertl, "New cardinality estimation algorithms for
/// HyperLogLog sketches", 2017.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

inline constexpr std::size_t hll_register_count = 16'384;

/// One byte for each register.
using hll_registers = std::array<std::uint8_t, hll_register_count>;

/// The hash of an element: adding the element raises the register `index` to at least `rank`.
struct hll_mark {
  std::size_t index = 0;
  std::uint8_t rank = 0;
};

enum class hll_change : std::uint8_t { none, raised, corrupt };

[[nodiscard]] hll_mark hll_mark_of(std::string_view element);
[[nodiscard]] std::string empty_hll();

/// Checks the header, and the size of a dense value. All functions below require it.
[[nodiscard]] bool is_hll(std::string_view bytes);

[[nodiscard]] bool is_dense_hll(std::string_view bytes);

/// Converts to the dense encoding. Returns false, and changes nothing, if the value is corrupt.
[[nodiscard]] bool make_hll_dense(std::string& bytes);

/// Adds an element by its mark. A sparse value becomes dense when it outgrows 3000 bytes, or a rank
/// exceeds 32. Call `drop_hll_count` after the last change.
[[nodiscard]] hll_change raise_hll(std::string& bytes, hll_mark x);

/// Raises each of `registers` to that of the value. Returns false if that is corrupt.
[[nodiscard]] bool merge_hll_into(hll_registers& registers, std::string_view bytes);

[[nodiscard]] std::int64_t estimate_count(const hll_registers& registers);

/// Returns the count in the header, unless it is stale.
[[nodiscard]] std::optional<std::int64_t> stored_hll_count(std::string_view bytes);
void drop_hll_count(std::string& bytes); ///< Marks the count in the header as stale.

} // namespace troupe::router::redis
