/// Delta encoding for a shard's Raft log. An *effect* is the change of one stored row. A *patch* is
/// an effect that keeps a prefix and a suffix of the old value, and holds only the bytes between.
/// Evaluating a command yields whole rows, and the leader turns some into patches before it logs
/// them. So a new expiry time logs no value, and a small change of a large row logs few bytes.
/// Apply a patch exactly once, to the row as the previous record left it. Only write records have
/// patches, and none in `space::outbox` (queued outgoing messages).
#pragma once

#include "storage/model/evaluator.hpp"
#include "storage/model/record_view.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::storage {

/// A patch keeps at least so many bytes. Below that it would save nothing worth a read.
inline constexpr std::size_t patch_keeps_min = 32;

/// Turns the effects in `done.revised` (those on rows that the command has read) into patches where
/// that is clearly shorter. Reads no other rows. `in` is their hash slot.
/// @pre `rows` are unchanged since the evaluation, and the shard's format allows patches.
void make_patches(evaluation& done, slot in, const row_view& rows);

/// Like `evaluate`, but makes patches at once, so that the bytes which stay are never copied. Only
/// the effects on families (`space::fields`) are left whole, and in `revised`.
/// @pre the shard's format allows patches.
[[nodiscard]] evaluation
evaluate_to_patches(const conditional_write& what, slot in, const row_view& rows);

/// Compares an effect with its row. Returns none unless a patch is clearly shorter.
[[nodiscard]] std::optional<row_patch>
patch_for(const effect& x, slot in, const row_view& rows);

/// Returns the bytes of a whole new value that its patch must hold.
[[nodiscard]] inline std::string_view
changed_part(std::string_view whole, const row_patch& x) {
  return whole.substr(x.front, whole.size() - x.kept());
}

/// Whether the patch was made for the row with this version and these bytes.
/// @pre `x.patch`
[[nodiscard]] inline bool
patch_fits(const effect_view& x, std::uint64_t old_version, std::string_view old_bytes) {
  return x.patch->base_version == old_version && x.patch->kept() <= old_bytes.size();
}

/// Returns the new value as kept prefix, new bytes and kept suffix. The row's metadata is in `x`.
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
