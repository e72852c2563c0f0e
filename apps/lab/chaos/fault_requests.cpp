#include "apps/lab/chaos/fault_requests.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto injected_kinds
  = std::array{fault_kind::partition,  fault_kind::halves,      fault_kind::isolate,
               fault_kind::one_way,    fault_kind::single_link, fault_kind::ring,
               fault_kind::loss,       fault_kind::delay,       fault_kind::reset,
               fault_kind::slow_disk,  fault_kind::stall_disk,  fault_kind::full_disk,
               fault_kind::disk_fills, fault_kind::wall_jump,   fault_kind::duplicate,
               fault_kind::reorder,    fault_kind::wrong_mtu,   fault_kind::power_loss};

class request_maker {
public:
  request_maker(
    fault_kind kind, std::size_t target, const std::vector<std::string>& names,
    random_source& random, std::optional<duration> value)
      : kind_{kind}, target_{target}, names_{names}, random_{random}, value_{value} {}

  fault_requests make() {
    result_.targets = {target_};
    if (value_) {
      auto what = apps::injected_fault{};
      what.kind = kind_;
      (kind_ == fault_kind::delay ? what.delay : what.stall) = *value_;
      result_.requests.push_back({target_, std::move(what)});
      return std::move(result_);
    }
    switch (kind_) {
      case fault_kind::partition:
        return cut_off(random_side());
      case fault_kind::halves:
        return cut_off(side_of(std::max<std::size_t>((count() - 1) / 2, 1)));
      case fault_kind::isolate:
      case fault_kind::power_loss:
        return cut_off(side_of(1));
      case fault_kind::single_link:
        return cut_one();
      case fault_kind::ring:
        return cut_ring();
      case fault_kind::loss:
      case fault_kind::delay:
      case fault_kind::reset:
      case fault_kind::duplicate:
      case fault_kind::reorder:
        return disturb_all();
      default: // One node has it alone.
        result_.requests.push_back({target_, fault()});
        return std::move(result_);
    }
  }

private:
  using places = std::vector<std::size_t>;

  [[nodiscard]] std::size_t count() const { return names_.size(); }

  /// `size` nodes from the target on.
  [[nodiscard]] places side_of(std::size_t size) const {
    auto result = places{};
    for (std::size_t i = 0; i < size; ++i)
      result.push_back((target_ + i) % count());
    return result;
  }

  /// The target and some other nodes, but not all.
  [[nodiscard]] places random_side() {
    auto result = places{target_};
    for (std::size_t i = 0; i < count(); ++i)
      if (i != target_ && result.size() + 1 < count() && random_.chance(0.5))
        result.push_back(i);
    return result;
  }

  fault_requests cut_off(const places& side) {
    result_.targets = side;
    const auto inside = [&side](std::size_t x) { return has_element(side, x); };
    return cut([&](auto a, auto b) { return inside(a) != inside(b); });
  }

  fault_requests cut_one() {
    if (count() < 2)
      return {};
    const auto other = (target_ + 1 + random_.below(count() - 1)) % count();
    result_.targets = {target_, other};
    return cut([&](auto a, auto b) {
      return (a == target_ && b == other) || (a == other && b == target_);
    });
  }

  fault_requests cut_ring() {
    result_.targets = side_of(count());
    return cut([this](auto a, auto b) {
      const auto apart = a < b ? b - a : a - b;
      return apart != 1 && apart != count() - 1;
    });
  }

  /// Both ends of a link get the order. So the link stays cut while one end is started
  /// again and has no faults.
  fault_requests cut(const std::function<bool(std::size_t, std::size_t)>& wanted) {
    for (std::size_t node = 0; node < count(); ++node)
      request_links(node, [&](auto peer) { return peer != node && wanted(node, peer); });
    return std::move(result_);
  }

  /// One end of each link gets the order, which holds in both directions.
  fault_requests disturb_all() {
    result_.targets = side_of(count());
    const auto what = fault();
    for (std::size_t node = 0; node < count(); ++node)
      request_links(
        node, [node](auto peer) { return peer > node; }, what);
    return std::move(result_);
  }

  void request_links(
    std::size_t node, const std::function<bool(std::size_t)>& wanted,
    apps::injected_fault what = {}) {
    for (std::size_t peer = 0; peer < count(); ++peer)
      if (wanted(peer))
        what.peers.emplace_back(names_[peer]);
    if (!what.peers.empty())
      result_.requests.push_back({node, std::move(what)});
  }

  [[nodiscard]] apps::injected_fault fault() {
    auto result = apps::injected_fault{};
    result.kind = kind_;
    if (kind_ == fault_kind::loss)
      result.ratio = 0.05 + 0.25 * random_.uniform();
    if (kind_ == fault_kind::reset)
      result.ratio = 0.002 + 0.02 * random_.uniform();
    if (kind_ == fault_kind::delay) {
      result.delay = random_.between(duration{20ms}, duration{150ms});
      result.jitter = random_.between(duration{0ms}, duration{60ms});
    }
    if (kind_ == fault_kind::slow_disk)
      result.stall = random_.between(duration{20ms}, duration{500ms});
    if (kind_ == fault_kind::wall_jump) {
      const auto distance = random_.between(duration{10s}, duration{24h});
      result.jump = random_.chance(0.75) ? distance : -distance;
    }
    // TCP drops copies of packets and restores their order, which costs only time.
    if (kind_ == fault_kind::duplicate || kind_ == fault_kind::reorder) {
      result.kind = fault_kind::delay;
      result.jitter = kind_ == fault_kind::reorder ? 60ms : 1ms;
    }
    return result;
  }

  fault_kind kind_;
  std::size_t target_;
  const std::vector<std::string>& names_;
  random_source& random_;
  std::optional<duration> value_;
  fault_requests result_;
};

} // namespace

std::span<const fault_kind> injected_faults() { return injected_kinds; }

fault_requests make_requests(
  fault_kind kind, std::size_t target, const std::vector<std::string>& names,
  random_source& random, std::optional<duration> value) {
  TROUPE_ASSERT(has_element(injected_kinds, kind));
  return request_maker{kind, target, names, random, value}.make();
}

} // namespace troupe::lab
