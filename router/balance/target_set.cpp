#include "router/balance/target_set.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

namespace troupe::router {

namespace {

// The finaliser of splitmix64: each bit of `x` changes half of the result's bits.
std::uint64_t mixed(std::uint64_t x) {
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9U;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebU;
  return x ^ (x >> 31);
}

constexpr auto ordinary_weight = 100.0;

// Bounds the memory for a target of a very large weight.
constexpr auto ring_points_max = 100'000.0;

} // namespace

std::uint64_t hash_of(std::string_view key) {
  auto result = std::uint64_t{0xcbf29ce484222325U}; // FNV-1a
  for (const auto x : key)
    result = (result ^ static_cast<unsigned char>(x)) * 0x100000001b3U;
  return mixed(result);
}

target_set::target_set(std::vector<target> targets, const balance_config& config)
    : config_{config}, targets_{std::move(targets)} {
  std::erase_if(targets_, [](const target& x) { return x.weight == 0; });
  auto total = std::uint64_t{0};
  for (const auto& x : targets_) {
    TROUPE_ASSERT(x.load);
    weights_up_to_.push_back(total += x.weight);
  }
  equal_weights_ = std::ranges::all_of(
    targets_, [&](const target& x) { return x.weight == targets_[0].weight; });
}

std::size_t target_set::draw(random_source& random) const {
  if (equal_weights_) // Usually. A search costs more than all the rest of a choice.
    return static_cast<std::size_t>(
      random.uniform() * static_cast<double>(targets_.size()));
  const auto point = random.below(weights_up_to_.back());
  const auto found
    = std::upper_bound(weights_up_to_.begin(), weights_up_to_.end(), point);
  return static_cast<std::size_t>(found - weights_up_to_.begin());
}

double target_set::relative_weight(std::size_t i) const {
  return static_cast<double>(targets_[i].weight) * static_cast<double>(targets_.size())
         / static_cast<double>(weights_up_to_.back());
}

// -- prepared when needed

const std::vector<std::uint32_t>& target_set::rotation() const {
  std::call_once(rotation_once_, [this] { prepare_rotation(); });
  return rotation_;
}

// A target with n turns has the i-th of them at (i + offset) / n of the whole. The offsets of
// the targets are evenly spread, so that equal targets do not have their turns together.
void target_set::prepare_rotation() const {
  auto factor = std::uint32_t{0};
  for (const auto& x : targets_)
    factor = std::gcd(factor, x.weight);
  const auto total = weights_up_to_.empty() ? 0 : weights_up_to_.back() / factor;
  const auto is_exact = total <= config_.rotation_max;
  const auto scale
    = is_exact ? 1.0
               : static_cast<double>(config_.rotation_max) / static_cast<double>(total);
  auto turns = std::vector<std::pair<double, std::uint32_t>>{};
  for (auto i = std::uint32_t{0}; i < targets_.size(); ++i) {
    const auto reduced = targets_[i].weight / factor;
    const auto count = std::max(1.0, std::round(static_cast<double>(reduced) * scale));
    const auto offset = (i + 0.5) / static_cast<double>(targets_.size());
    for (auto turn = 0.0; turn < count; ++turn)
      turns.emplace_back((turn + offset) / count, i);
  }
  std::sort(turns.begin(), turns.end());
  for (const auto& [position, index] : turns)
    rotation_.push_back(index);
}

const std::vector<target_set::ring_point>& target_set::ring() const {
  std::call_once(ring_once_, [this] { prepare_ring(); });
  return ring_;
}

// Each target has one point in each of its equally long parts of the ring. Shares are then
// more even than with points anywhere.
void target_set::prepare_ring() const {
  for (auto i = std::uint32_t{0}; i < targets_.size(); ++i) {
    const auto name = hash_of(targets_[i].name);
    const auto wanted = config_.virtual_nodes * (targets_[i].weight / ordinary_weight);
    const auto count
      = static_cast<std::uint64_t>(std::clamp(std::round(wanted), 1.0, ring_points_max));
    const auto part = ~std::uint64_t{0} / count;
    for (auto point = std::uint64_t{0}; point < count; ++point)
      ring_.push_back({point * part + mixed(name + point) % part, i});
  }
  std::sort(ring_.begin(), ring_.end(), [](const ring_point& a, const ring_point& b) {
    return std::pair{a.position, a.index} < std::pair{b.position, b.index};
  });
}

} // namespace troupe::router
