#include "router/data/lost_replay.hpp"

#include "storage/model/families.hpp"
#include "storage/model/patch.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

using namespace storage;

namespace {

// The owner of an ended family is another row of the same record.
bool names_a_row(const effect& x) { return !ends_family(x) && x != removal_mark(); }

bool puts_an_owner(const effect& x) {
  return x.space == space::keys && x.value && owns_family(x.value->type);
}

bool puts_the_last_id(const effect& x) {
  return x.space == space::fields && x.value && x.key == last_family_key;
}

bool changes_a_family(const write_record& x) {
  return std::ranges::any_of(x.effects, [](const effect& e) {
    return (e.space == space::fields && e != removal_mark()) || puts_an_owner(e);
  });
}

/// Returns the family that the row owns or belongs to; empty if there is none.
std::string_view family_at(const effect& place, const row& value) {
  if (place.space == space::keys)
    return family_of(value);
  return place.space == space::fields && place.key.size() > family_id_bytes
           ? std::string_view{place.key}.substr(0, family_id_bytes)
           : std::string_view{};
}

/// Whether a row would come back without the rest of its family.
bool revives_a_family(
  const std::vector<effect>& changes, const std::vector<std::optional<row>>& found) {
  auto alive = std::set<std::string_view>{};
  // Set if the record creates families: the highest id in use before it.
  auto last_id = std::optional<std::string_view>{};
  auto next = found.begin();
  for (const auto& e : changes) {
    if (!names_a_row(e))
      continue;
    const auto& present = *next++;
    if (puts_the_last_id(e)) {
      last_id = present ? std::string_view{present->bytes} : std::string_view{};
      // A restore takes all its ids at once, and repeats the last one while it fills them.
      if (last_id == e.value->bytes)
        return false;
    } else if (present) {
      alive.insert(family_at(e, *present));
    }
  }
  return std::ranges::any_of(changes, [&](const effect& e) {
    const auto id = e.value ? family_at(e, *e.value) : std::string_view{};
    return !id.empty() && !alive.contains(id) && (!last_id || id <= *last_id);
  });
}

} // namespace

std::vector<row_place> lost_replay::rows_of(const write_record& x) {
  auto result = std::vector<row_place>{};
  for (const auto& e : x.effects)
    if (names_a_row(e))
      result.push_back({{x.in, e.space}, e.key});
  return result;
}

bool lost_replay::needs_bytes(const write_record& x) {
  return std::ranges::any_of(x.effects, [](const effect& e) {
    return e.patch || puts_an_owner(e) || puts_the_last_id(e);
  });
}

std::optional<conditional_write> lost_replay::again(
  const write_record& x, lsn at, const std::vector<std::optional<row>>& found) const {
  const auto was_left_out = [this](const row_place& y) { return left_out_.contains(y); };
  if (changes_a_family(x) && std::ranges::any_of(rows_of(x), was_left_out))
    return std::nullopt;
  auto result = conditional_write{};
  // The versions in the record show the version base of its slot. A record that only deletes
  // has none; then rows of a slot that has moved count as changed.
  auto unchanged_max = common_.value();
  for (const auto& e : x.effects)
    if (e.value && e.value->version >= at.value())
      unchanged_max = e.value->version - at.value() + common_.value();
  result.effects = x.effects;
  auto next = found.begin();
  for (auto& e : result.effects) {
    if (!names_a_row(e))
      continue;
    auto present = *next++;
    auto& condition = result.when.emplace_back(precondition{e.key, is_absent{}, e.space});
    if (present) {
      condition.what = has_version{present->version};
      const auto own = own_.find({{x.in, e.space}, e.key});
      if (own != own_.end() && own->second.now == present->version)
        present->version = own->second.lost; // Which a patch names.
      else if (present->version > unchanged_max)
        return std::nullopt;
    }
    if (!e.patch)
      continue;
    if (!present || !apply_patch(e, *present))
      return std::nullopt;
    e.value = std::move(present);
    e.patch.reset();
  }
  if (revives_a_family(result.effects, found))
    return std::nullopt;
  result.reply = "written";
  result.refusal = "changed";
  return result;
}

void lost_replay::written(const write_record& x, std::uint64_t version) {
  for (const auto& e : x.effects)
    if (e.value)
      own_.insert_or_assign({{x.in, e.space}, e.key}, own_row{e.value->version, version});
}

void lost_replay::left_out(const write_record& x) {
  for (auto& place : rows_of(x))
    left_out_.insert(std::move(place));
}

} // namespace troupe::router
