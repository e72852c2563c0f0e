#include "storage/model/evaluator.hpp"

#include "storage/model/families.hpp"
#include "storage/model/patch.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

struct holds {
  const std::optional<row_ref>& found;

  bool operator()(const is_absent&) const { return !found; }
  bool operator()(const has_version& x) const {
    return found && found->version == x.version;
  }
  bool operator()(const has_bytes& x) const { return found && found->bytes == x.bytes; }
};

/// Each effect is compared with each precondition. So a write with more, such as the replay of a
/// large lost record, gets no patches.
constexpr auto patched_conditions_max = std::size_t{16};

/// Returns the effects that replace a row which a precondition has found. A row with several
/// effects is left out, and the end of its family counts as one: a patch would not fit what the
/// effect before it has left.
std::vector<std::uint32_t> revised_by(const conditional_write& what) {
  auto result = std::vector<std::uint32_t>{};
  if (what.when.size() > patched_conditions_max)
    return result;
  for (std::uint32_t i = 0; i < what.effects.size(); ++i) {
    const auto& change = what.effects[i];
    const auto finds_it = [&change](const precondition& x) {
      return x.space == change.space && !std::holds_alternative<is_absent>(x.what)
             && x.key == change.key;
    };
    const auto changes_it = [&change](const effect& x) {
      return x.space == change.space
             && (ends_family(x) ? change.key.starts_with(x.key) : x.key == change.key);
    };
    if (
      new_size_of(change) >= patch_keeps_min && std::ranges::any_of(what.when, finds_it)
      && std::ranges::count_if(what.effects, changes_it) == 1)
      result.push_back(i);
  }
  return result;
}

void add_owner(
  const std::string& key, slot in, const row_view& rows, std::vector<effect>& to) {
  const auto changes_it
    = [&key](const effect& x) { return x.space == space::keys && x.key == key; };
  if (auto found = rows.get(in, key); found && std::ranges::none_of(to, changes_it))
    to.push_back({key, std::move(found)});
}

bool are_met(const std::vector<precondition>& all, slot in, const row_view& rows) {
  return std::ranges::all_of(all, [&](const precondition& x) {
    auto copies = row_copies{};
    return std::visit(holds{rows.read({in, x.space}, x.key, copies)}, x.what);
  });
}

effect patched_copy(const effect& x, const row_patch& patch) {
  auto value = ref_to(*x.value);
  value.bytes = changed_part(value.bytes, patch);
  return {x.key, value.copy(), x.space, patch};
}

} // namespace

evaluation evaluate(const conditional_write& what, slot in, const row_view& rows) {
  if (!are_met(what.when, in, rows))
    return {{}, what.refusal};
  auto result = evaluation{what.effects, what.reply, revised_by(what)};
  if (what.owner)
    add_owner(*what.owner, in, rows, result.effects);
  return result;
}

evaluation
evaluate_to_patches(const conditional_write& what, slot in, const row_view& rows) {
  if (!are_met(what.when, in, rows))
    return {{}, what.refusal};
  auto result = evaluation{{}, what.reply, revised_by(what)};
  result.effects.reserve(what.effects.size());
  for (std::uint32_t i = 0; i < what.effects.size(); ++i) {
    const auto& x = what.effects[i];
    const auto is_tried = x.space != space::fields && std::erase(result.revised, i) > 0;
    if (const auto patch = is_tried ? patch_for(x, in, rows) : std::nullopt)
      result.effects.push_back(patched_copy(x, *patch));
    else
      result.effects.push_back(x);
  }
  if (what.owner)
    add_owner(*what.owner, in, rows, result.effects);
  return result;
}

} // namespace troupe::storage
