#include "storage/model/patch.hpp"

#include <algorithm>
#include <cstring>

namespace troupe::storage {

namespace {

/// Returns the greatest length up to `most` that consists of pieces for which
/// `are_equal(offset, size)` holds. `memcmp` of a piece is many times faster than a loop over its
/// bytes. The sizes are constants, so that it is inlined for all but the largest.
template <class AreEqual>
std::size_t equal_length(std::size_t most, const AreEqual& are_equal) {
  auto result = std::size_t{0};
  const auto advance_by = [&](std::size_t size) {
    while (most - result >= size && are_equal(result, size))
      result += size;
  };
  advance_by(1'024);
  advance_by(32);
  advance_by(4);
  advance_by(1);
  return result;
}

std::size_t equal_in_front(std::string_view a, std::string_view b) {
  return equal_length(std::min(a.size(), b.size()), [=](auto offset, auto size) {
    return std::memcmp(&a[offset], &b[offset], size) == 0;
  });
}

std::size_t equal_at_back(std::string_view a, std::string_view b) {
  return equal_length(std::min(a.size(), b.size()), [=](auto offset, auto size) {
    return std::memcmp(&a[a.size() - offset - size], &b[b.size() - offset - size], size)
           == 0;
  });
}

} // namespace

std::optional<row_patch> patch_for(const effect& x, slot in, const row_view& rows) {
  if (!x.value || x.value->bytes.size() < patch_keeps_min || x.space == space::outbox)
    return std::nullopt;
  auto copies = row_copies{};
  const auto old = rows.read({in, x.space}, x.key, copies);
  if (!old)
    return std::nullopt;
  const auto whole = std::string_view{x.value->bytes};
  const auto front = equal_in_front(old->bytes, whole);
  const auto back = equal_at_back(old->bytes.substr(front), whole.substr(front));
  if (front + back < std::max(patch_keeps_min, whole.size() - front - back))
    return std::nullopt;
  return row_patch{
    old->version, static_cast<std::uint32_t>(front), static_cast<std::uint32_t>(back)};
}

void make_patches(evaluation& done, slot in, const row_view& rows) {
  for (const auto index : done.revised) {
    auto& x = done.effects[index];
    if (const auto patch = patch_for(x, in, rows)) {
      x.patch = patch;
      // An assignment would keep the memory of the whole row, which no limit counts.
      std::string{changed_part(x.value->bytes, *patch)}.swap(x.value->bytes);
    }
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
