#include "monitor/series/rows.hpp"

#include "actors/base/bytes.hpp"
#include "storage/model/key_slot.hpp"

#include <concepts>

namespace troupe::monitor {

namespace {

// The approximate memory of a group without its rows.
constexpr auto group_bytes = std::size_t{128};

} // namespace

slot series_slot(const node_id& node) { return storage::key_slot(to_string(node)); }

slot directory_slot() { return storage::key_slot("metrics"); }

std::string series_key(
  series_step step, const node_id& node, incarnation at, std::uint32_t number,
  std::string_view service) {
  auto result = std::string{step == series_step::minute ? "mm" : "mh"};
  const auto& id = node.value().value();
  result.append(id.begin(), id.end());
  append_big_endian(result, at.value(), sizeof(at.value()));
  append_big_endian(result, number, sizeof(number));
  return result.append(service);
}

std::string directory_key(std::uint32_t day) {
  auto result = std::string{"md"};
  append_big_endian(result, day, sizeof(day));
  return result;
}

bool is_of_series(storage::space in, std::string_view key) {
  return in == storage::space::app && key.starts_with('m');
}

std::size_t unwritten_minute::bytes() const {
  auto result = std::size_t{0};
  for (const auto& [name, x] : groups)
    result += group_bytes + name.size() + x.minute.size() + x.hour.size();
  return result;
}

} // namespace troupe::monitor
