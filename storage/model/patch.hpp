/// Patches: effects that say how a row differs from the one before.
///
/// Evaluations return whole rows. The master turns some of them into patches before it
/// appends the record. So a renewal logs no value, and a small change of a large row logs
/// about that change. Whoever applies a patch needs the row as the record before left it,
/// and must apply it exactly once.
///
/// Only the records of writes have patches, and none in `space::outbox`.
#pragma once

#include "storage/model/evaluator.hpp"
#include "storage/model/record_view.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace troupe::storage {

/// A patch keeps at least so many bytes. Below that it would save nothing worth a read.
inline constexpr std::size_t patch_keeps_min = 32;

/// Turns the effects in `done.revised` into patches where that is clearly shorter. Reads
/// only rows that the evaluation has read.
/// @pre `rows` are unchanged since the evaluation, and the shard has `patches_format`.
void make_patches(evaluation& done, slot in, const row_view& rows);

/// Whether the patch was made for the row with this version and these bytes.
/// @pre `x.patch`
[[nodiscard]] inline bool
patch_fits(const effect_view& x, std::uint64_t old_version, std::string_view old_bytes) {
  return x.patch->base_version == old_version && x.patch->kept() <= old_bytes.size();
}

/// Returns the pieces of the row's new bytes, in order. The rest of the row is in `x`.
/// @pre `patch_fits`
[[nodiscard]] inline std::array<std::string_view, 3>
patched_pieces(const effect_view& x, std::string_view old_bytes) {
  return {
    old_bytes.substr(0, x.patch->front), x.bytes,
    old_bytes.substr(old_bytes.size() - x.patch->back)};
}

/// Turns the old row into the new one. Returns false, and changes nothing, if the patch was
/// made for another row. For a replica that means that its store is damaged.
/// @pre `x.patch`
[[nodiscard]] bool apply_patch(const effect_view& x, row& target);

/// Returns the size of the row's bytes after an effect of any kind.
[[nodiscard]] inline std::size_t new_size_of(const effect_view& x) {
  return x.bytes.size() + (x.patch ? x.patch->kept() : 0);
}

} // namespace troupe::storage
