#include "storage/model/patch.hpp"

#include <algorithm>
#include <cstring>

namespace troupe::storage {

namespace {

/// `memcmp` of a block is many times faster than a loop over its bytes.
constexpr auto compared_at_once = std::size_t{32};

std::size_t equal_in_front(std::string_view a, std::string_view b) {
  const auto most = std::min(a.size(), b.size());
  auto result = std::size_t{0};
  while (most - result >= compared_at_once
         && std::memcmp(&a[result], &b[result], compared_at_once) == 0)
    result += compared_at_once;
  while (result < most && a[result] == b[result])
    ++result;
  return result;
}

std::size_t equal_at_back(std::string_view a, std::string_view b) {
  const auto most = std::min(a.size(), b.size());
  auto result = std::size_t{0};
  const auto next_are_equal = [&](std::size_t count) {
    const auto from_end = result + count;
    return from_end <= most
           && std::memcmp(&a[a.size() - from_end], &b[b.size() - from_end], count) == 0;
  };
  while (next_are_equal(compared_at_once))
    result += compared_at_once;
  while (next_are_equal(1))
    ++result;
  return result;
}

void make_patch(effect& x, std::uint64_t old_version, std::string_view old_bytes) {
  const auto whole = std::string_view{x.value->bytes};
  const auto front = equal_in_front(old_bytes, whole);
  const auto back = equal_at_back(old_bytes.substr(front), whole.substr(front));
  const auto changed = whole.size() - front - back;
  if (front + back < std::max(patch_keeps_min, changed))
    return;
  x.patch = row_patch{
    old_version, static_cast<std::uint32_t>(front), static_cast<std::uint32_t>(back)};
  // An assignment would keep the memory of the whole row, which no limit counts.
  std::string{whole.substr(front, changed)}.swap(x.value->bytes);
}

} // namespace

void make_patches(evaluation& done, slot in, const row_view& rows) {
  auto copies = row_copies{};
  for (const auto index : done.revised) {
    auto& x = done.effects[index];
    if (!x.value || x.value->bytes.size() < patch_keeps_min || x.space == space::outbox)
      continue;
    if (const auto old = rows.read({in, x.space}, x.key, copies))
      make_patch(x, old->version, old->bytes);
  }
}

bool apply_patch(const effect_view& x, row& target) {
  if (!patch_fits(x, target.version, target.bytes))
    return false;
  target.type = x.type;
  target.version = x.version;
  target.expire_at_ms = x.expire_at_ms;
  target.bytes.replace(x.patch->front, target.bytes.size() - x.patch->kept(), x.bytes);
  return true;
}

} // namespace troupe::storage
