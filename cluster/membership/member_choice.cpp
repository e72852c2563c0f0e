#include "cluster/membership/member_choice.hpp"

#include "actors/base/text.hpp"
#include "actors/parts/view.hpp"
#include "cluster/model/member_meta.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <string_view>

namespace troupe::cluster {

namespace {

constexpr auto zone_prefix = std::string_view{"zone="};
constexpr auto id_digits_min = std::size_t{4};
constexpr auto id_digits_shown = std::size_t{8};

template <class Condition>
std::vector<member> select(const std::vector<member>& all, Condition condition) {
  auto result = std::vector<member>{};
  std::ranges::copy_if(all, std::back_inserter(result), condition);
  return result;
}

expected<std::vector<member>>
members_in(const std::string& zone, const std::vector<member>& all) {
  auto zones = std::set<std::string>{};
  for (const auto& x : all)
    if (const auto name = decode_member_meta(x.meta).zone; !name.empty())
      zones.insert(name);
  auto result = select(all, [&](const member& x) {
    return !zone.empty() && decode_member_meta(x.meta).zone == zone;
  });
  if (!result.empty())
    return result;
  const auto known = join(zones, ", ");
  return fail(
    ec::not_found,
    "no node is in zone '" + zone + "'; "
      + (known.empty() ? "set node.zone on the nodes first" : "the zones are " + known));
}

error ambiguous(const std::string& text, const std::vector<member>& found) {
  const auto ids = join(found, ", ", [](const auto& x) {
    return to_string(x.node.id).substr(0, id_digits_shown);
  });
  return fail(
    ec::invalid_argument,
    std::to_string(found.size()) + " nodes are called " + text
      + "; name the one that you mean by the beginning of its id: " + ids);
}

} // namespace

expected<std::vector<member>>
members_called(const std::string& text, const std::vector<member>& all) {
  if (text.starts_with(zone_prefix))
    return members_in(text.substr(zone_prefix.size()), all);
  auto found = select(all, [&](const member& x) { return x.node.name.value() == text; });
  if (!found.empty() && std::ranges::none_of(found, present, &member::state))
    return found;
  if (found.empty() && text.size() >= id_digits_min)
    found = select(
      all, [&](const member& x) { return to_string(x.node.id).starts_with(text); });
  if (auto there = select(found, [](const member& x) { return present(x.state); });
      !there.empty())
    found = std::move(there);
  if (found.size() == 1)
    return found;
  if (!found.empty())
    return ambiguous(text, found);
  auto names = std::set<std::string>{};
  for (const auto& x : all)
    names.insert(x.node.name.value());
  return fail(ec::not_found, parts::none_of("member", "called", text, names));
}

} // namespace troupe::cluster
