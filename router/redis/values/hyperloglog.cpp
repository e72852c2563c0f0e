#include "router/redis/values/hyperloglog.hpp"

#include "actors/base/bytes.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>

namespace troupe::router::redis {

namespace {

constexpr auto hll_magic = std::string_view{"HYLL"};
constexpr auto hll_encoding_at = std::size_t{4};
constexpr auto hll_count_at = std::size_t{8};
constexpr auto hll_header_bytes = std::size_t{16};
constexpr auto hll_dense_mark = '\0';
constexpr auto hll_sparse_mark = '\1';
constexpr auto hll_dense_bytes = hll_header_bytes + hll_register_count * 6 / 8;
constexpr auto hll_sparse_bytes_max = std::size_t{3'000};
constexpr auto hll_sparse_rank_max = std::uint8_t{32};
constexpr auto hll_index_bits = 14U;
constexpr auto hll_rank_bits = 64U - hll_index_bits;

unsigned hll_byte(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint8_t>(bytes[at]);
}

/// MurmurHash64A of Austin Appleby, with the seed of Redis.
std::uint64_t hll_hash(std::string_view x) {
  constexpr auto factor = std::uint64_t{0xc6a4'a793'5bd1'e995};
  const auto folded = [](std::uint64_t bits) { return bits ^ bits >> 47; };
  auto result = std::uint64_t{0xadc8'3b19} ^ (x.size() * factor);
  for (; x.size() >= 8; x.remove_prefix(8))
    result = (result ^ (folded(load_u64(as_bytes(x).data()) * factor) * factor)) * factor;
  if (!x.empty())
    result = (result ^ load_little_endian(x)) * factor;
  return folded(folded(result) * factor);
}

// -- dense values: four registers in three bytes, the first in the lowest bits

std::size_t dense_group_at(std::size_t index) { return hll_header_bytes + index / 4 * 3; }

unsigned dense_group(std::string_view bytes, std::size_t index) {
  const auto at = dense_group_at(index);
  return hll_byte(bytes, at) | hll_byte(bytes, at + 1) << 8
         | hll_byte(bytes, at + 2) << 16;
}

std::uint8_t dense_rank(unsigned group, std::size_t index) {
  return static_cast<std::uint8_t>(group >> (index % 4 * 6) & 0x3fU);
}

hll_change raise_dense(std::string& bytes, hll_mark x) {
  auto group = dense_group(bytes, x.index);
  const auto old = dense_rank(group, x.index);
  if (old >= x.rank)
    return hll_change::none;
  group += static_cast<unsigned>(x.rank - old) << (x.index % 4 * 6);
  for (auto i = std::size_t{0}; i < 3; ++i)
    bytes[dense_group_at(x.index) + i] = static_cast<char>(group >> (8 * i));
  return hll_change::raised;
}

// -- sparse values: 00llllll and 01llllll llllllll are l + 1 zeros, and 1rrrrrll are l + 1
// registers of rank r + 1

struct sparse_run {
  std::uint8_t rank = 0;
  std::size_t length = 0; ///< 0: the bytes have ended.
  std::size_t bytes = 1;
};

sparse_run sparse_run_at(std::string_view bytes, std::size_t at) {
  if (at >= bytes.size())
    return {};
  const auto code = hll_byte(bytes, at);
  if (code >= 0x80)
    return {static_cast<std::uint8_t>((code >> 2 & 0x1fU) + 1), (code & 3U) + 1};
  if (code < 0x40)
    return {0, code + 1};
  if (at + 1 == bytes.size())
    return {};
  return {0, ((code & 0x3fU) << 8 | hll_byte(bytes, at + 1)) + 1, 2};
}

/// @pre `length` is at most 4, unless `rank` is 0.
void put_sparse_run(std::string& out, std::uint8_t rank, std::size_t length) {
  if (length == 0)
    return;
  if (rank > 0) {
    out += static_cast<char>(0x80U | (rank - 1U) << 2 | (length - 1));
    return;
  }
  if (length > 64)
    out += static_cast<char>(0x40U | (length - 1) >> 8);
  out += static_cast<char>(length - 1);
}

struct sparse_place {
  sparse_run run{};
  std::size_t first_index = 0;
  std::size_t at = hll_header_bytes;
  std::size_t previous_at = hll_header_bytes; ///< Equals `at` for the first run.
};

/// Finds the run with a register. Its length is 0 if the value ends before.
sparse_place find_sparse_run(std::string_view bytes, std::size_t index) {
  auto result = sparse_place{sparse_run_at(bytes, hll_header_bytes)};
  while (result.run.length > 0 && index >= result.first_index + result.run.length) {
    result.first_index += result.run.length;
    result.previous_at = result.at;
    result.at += result.run.bytes;
    result.run = sparse_run_at(bytes, result.at);
  }
  return result;
}

/// Joins neighbours of equal rank, in as many steps as Redis, so that the bytes are the same.
void join_sparse_runs(std::string& bytes, std::size_t at) {
  for (auto steps_left = 5; steps_left > 0 && at < bytes.size(); --steps_left) {
    const auto run = sparse_run_at(bytes, at);
    const auto next = sparse_run_at(bytes, at + run.bytes);
    if (run.rank > 0 && next.rank == run.rank && run.length + next.length <= 4) {
      auto joined = std::string{};
      put_sparse_run(joined, run.rank, run.length + next.length);
      bytes.replace(at, 2, joined);
    } else {
      at += run.bytes;
    }
  }
}

/// Returns none, and changes nothing, if the value must become dense.
std::optional<hll_change> raise_sparse(std::string& bytes, hll_mark x) {
  if (x.rank > hll_sparse_rank_max)
    return std::nullopt;
  const auto place = find_sparse_run(bytes, x.index);
  if (place.run.length == 0)
    return hll_change::corrupt;
  if (place.run.rank >= x.rank)
    return hll_change::none;
  const auto before = x.index - place.first_index;
  auto runs = std::string{};
  put_sparse_run(runs, place.run.rank, before);
  put_sparse_run(runs, x.rank, 1);
  put_sparse_run(runs, place.run.rank, place.run.length - before - 1);
  if (
    runs.size() > place.run.bytes
    && bytes.size() + runs.size() - place.run.bytes > hll_sparse_bytes_max)
    return std::nullopt;
  bytes.replace(place.at, place.run.bytes, runs);
  join_sparse_runs(bytes, place.previous_at);
  return hll_change::raised;
}

bool merge_sparse_into(hll_registers& registers, std::string_view bytes) {
  auto index = std::size_t{0};
  for (auto at = hll_header_bytes; at < bytes.size();) {
    const auto run = sparse_run_at(bytes, at);
    if (run.length == 0 || run.length > hll_register_count - index)
      return false;
    if (run.rank > 0)
      for (auto i = index; i < index + run.length; ++i)
        registers[i] = std::max(registers[i], run.rank);
    index += run.length;
    at += run.bytes;
  }
  return index == hll_register_count;
}

// -- the estimator: Ertl's algorithm 6, with its series summed until they no longer change

/// The correction for the share `x` of registers that are 0.
double hll_sigma(double x) {
  if (x == 1)
    return std::numeric_limits<double>::infinity();
  auto sum = x;
  for (auto weight = 1.0;; weight += weight) {
    x *= x;
    const auto next = sum + x * weight;
    if (next == sum)
      return sum;
    sum = next;
  }
}

/// The correction for the share `1 - x` of registers that have the highest rank.
double hll_tau(double x) {
  if (x == 0 || x == 1)
    return 0;
  auto sum = 1 - x;
  for (auto weight = 0.5;; weight *= 0.5) {
    x = std::sqrt(x);
    const auto next = sum - (1 - x) * (1 - x) * weight;
    if (next == sum)
      return sum / 3;
    sum = next;
  }
}

} // namespace

hll_mark hll_mark_of(std::string_view element) {
  const auto hash = hll_hash(element);
  const auto zeros
    = std::countr_zero(hash >> hll_index_bits | std::uint64_t{1} << hll_rank_bits);
  return {hash % hll_register_count, static_cast<std::uint8_t>(zeros + 1)};
}

std::string empty_hll() {
  auto result = std::string{hll_magic};
  result.resize(hll_header_bytes);
  result[hll_encoding_at] = hll_sparse_mark;
  put_sparse_run(result, 0, hll_register_count);
  return result;
}

bool is_hll(std::string_view bytes) {
  return bytes.size() >= hll_header_bytes && bytes.starts_with(hll_magic)
         && (is_dense_hll(bytes) ? bytes.size() == hll_dense_bytes : bytes[hll_encoding_at] == hll_sparse_mark);
}

bool is_dense_hll(std::string_view bytes) {
  return bytes[hll_encoding_at] == hll_dense_mark;
}

bool make_hll_dense(std::string& bytes) {
  if (is_dense_hll(bytes))
    return true;
  auto registers = hll_registers{};
  if (!merge_sparse_into(registers, bytes))
    return false;
  bytes.resize(hll_header_bytes);
  bytes.resize(hll_dense_bytes);
  bytes[hll_encoding_at] = hll_dense_mark;
  for (auto i = std::size_t{0}; i < hll_register_count; ++i)
    raise_dense(bytes, {i, registers[i]});
  return true;
}

hll_change raise_hll(std::string& bytes, hll_mark x) {
  if (!is_dense_hll(bytes))
    if (const auto change = raise_sparse(bytes, x))
      return *change;
  return make_hll_dense(bytes) ? raise_dense(bytes, x) : hll_change::corrupt;
}

bool merge_hll_into(hll_registers& registers, std::string_view bytes) {
  if (!is_dense_hll(bytes))
    return merge_sparse_into(registers, bytes);
  for (auto first = std::size_t{0}; first < hll_register_count; first += 4) {
    const auto group = dense_group(bytes, first);
    for (auto i = std::size_t{0}; i < 4; ++i)
      registers[first + i] = std::max(registers[first + i], dense_rank(group, i));
  }
  return true;
}

std::int64_t estimate_count(const hll_registers& registers) {
  constexpr auto all = static_cast<double>(hll_register_count);
  constexpr auto alpha = 0.721'347'520'444'481'703'680; // 1 / (2 ln 2)
  auto with_rank = std::array<unsigned, 256>{};
  for (const auto x : registers)
    ++with_rank[x];
  auto sum = all * hll_tau((all - with_rank[hll_rank_bits + 1]) / all);
  for (auto rank = hll_rank_bits; rank > 0; --rank)
    sum = (sum + with_rank[rank]) * 0.5;
  sum += all * hll_sigma(with_rank[0] / all);
  // Only registers that a client has written directly give more.
  constexpr auto count_max = 0x1p62;
  return std::llround(sum > 0 ? std::min(alpha * all * all / sum, count_max) : count_max);
}

std::optional<std::int64_t> stored_hll_count(std::string_view bytes) {
  const auto count = static_cast<std::int64_t>(load_u64(&as_bytes(bytes)[hll_count_at]));
  return count < 0 ? std::nullopt : std::optional{count};
}

void drop_hll_count(std::string& bytes) {
  const auto at = hll_header_bytes - 1;
  bytes[at] = static_cast<char>(hll_byte(bytes, at) | 0x80U);
}

} // namespace troupe::router::redis
