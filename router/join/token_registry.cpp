#include "router/join/token_registry.hpp"

#include "actors/base/address.hpp"
#include "cluster/keys/keys.hpp"

#include <algorithm>
#include <set>
#include <sstream>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

constexpr auto link_bytes_max = std::size_t{160};

// Leaves room for a number in a name of 64 bytes.
constexpr auto stem_bytes_max = std::size_t{56};

error check_applicant(const join_applicant& x) {
  if (!cluster::is_key_name(x.claim) || !cluster::is_key_name(x.name))
    return fail(ec::invalid_argument, "the name of the node is malformed");
  const auto is_word
    = std::ranges::all_of(x.link, [](char c) { return c > ' ' && c <= '~'; });
  if (!is_word || x.link.size() > link_bytes_max || !actors::parse_address(x.link))
    return fail(
      ec::invalid_argument, "the address of the node is malformed, or too long");
  return {};
}

} // namespace

token_registry token_registry::parse(std::string_view text) {
  auto result = token_registry{};
  auto lines = std::istringstream{std::string{text}};
  for (auto line = std::string{}; std::getline(lines, line);) {
    auto words = std::istringstream{line};
    auto token = std::string{};
    auto x = record{};
    if (!(words >> token >> x.expires))
      continue;
    words >> x.claim >> x.node >> x.link;
    if (x.claim.empty() == x.link.empty())
      result.records_.emplace(std::move(token), std::move(x));
  }
  return result;
}

std::string token_registry::text() const {
  auto result = std::string{};
  for (const auto& [token, x] : records_)
    result
      += x.claim.empty()
           ? fmt::format("{} {}\n", token, x.expires)
           : fmt::format("{} {} {} {} {}\n", token, x.expires, x.claim, x.node, x.link);
  return result;
}

error token_registry::add(
  const std::string& token, std::int64_t expires, std::int64_t now) {
  std::erase_if(records_, [now](const auto& x) { return x.second.expires <= now; });
  if (records_.size() >= token_count_max)
    return fail(
      ec::too_large,
      fmt::format(
        "at most {} tokens can exist, used or not; wait until some have expired",
        token_count_max));
  if (!records_.try_emplace(token, record{expires}).second)
    return fail(ec::already_exists, "a token has the name " + token + "; try again");
  return {};
}

expected<std::string> token_registry::use(
  const std::string& token, const join_applicant& x,
  const std::vector<named_member>& members, std::int64_t now) {
  if (auto why = check_applicant(x))
    return why;
  const auto refused = [&token](const std::string& why) {
    return fail(
      ec::unauthorized,
      "the token " + token + " " + why + "; make a new one with 'token' in the shell");
  };
  const auto found = records_.find(token);
  if (found == records_.end())
    return refused("is not known to this cluster, or has expired");
  auto& known = found->second;
  if (known.expires <= now)
    return refused("has expired");
  if (!known.claim.empty() && known.claim != x.claim)
    return refused("was used by " + known.node + " at " + known.link);
  for (const auto& other : members)
    if (
      x.name_is_chosen && other.is_running && other.name == x.name
      && other.link != x.link)
      return fail(
        ec::already_exists, "the member at " + other.link + " has the name " + x.name
                              + "; choose another with --name");
  known = {
    known.expires, x.claim, x.name_is_chosen ? x.name : free_name(token, x, members),
    x.link};
  return known.node;
}

// Machines often have the same host name. A node with the name of a dead member would replace it,
// which only a person may decide, unless it has its address, too.
std::string token_registry::free_name(
  const std::string& token, const join_applicant& x,
  const std::vector<named_member>& members) const {
  auto taken = std::set<std::string>{};
  for (const auto& other : members)
    if (other.link != x.link)
      taken.insert(other.name);
  for (const auto& [name, other] : records_)
    if (name != token && other.link != x.link)
      taken.insert(other.node);
  auto result = x.name;
  for (auto number = 2; taken.contains(result); ++number)
    result = fmt::format("{}-{}", x.name.substr(0, stem_bytes_max), number);
  return result;
}

} // namespace troupe::router
