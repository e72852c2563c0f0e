#include "router/sql/supervisor/domains.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr auto first_domain = std::uint32_t{1001};
constexpr auto domain_count = std::uint32_t{399};

} // namespace

bool is_own_domain(std::uint32_t x) {
  return x >= first_domain && x < first_domain + domain_count;
}

expected<std::uint32_t> domain_for(const std::string& group, const record_map& all) {
  const auto is_free = [&](std::uint32_t domain) {
    return std::ranges::none_of(
      all, [&](const auto& x) { return x.first != group && x.second.domain == domain; });
  };
  if (const auto* own = find_or_null(all, group);
      own != nullptr && own->domain != 0 && is_free(own->domain))
    return own->domain;
  auto start = std::uint32_t{0};
  for (const auto character : group)
    start = (start * 31 + static_cast<std::uint8_t>(character)) % domain_count;
  for (auto i = std::uint32_t{0}; i < domain_count; ++i)
    if (const auto x = first_domain + (start + i) % domain_count; is_free(x))
      return x;
  return fail(
    ec::wrong_state, fmt::format("a cluster can have at most {} groups", domain_count));
}

std::string warn_of_domain(const std::string& group, const record_map& all) {
  const auto* own = find_or_null(all, group);
  if (own == nullptr || own->dialect == sql_dialect::mysql)
    return {};
  for (const auto& [name, other] : all)
    if (name != group && other.domain == own->domain)
      return fmt::format(
        "the groups {0} and {1} have the same GTID domain; use 'sql domain {0}'", group,
        name);
  return {};
}

std::string warn_of_extra_domain(const position& slave, const position& master) {
  const auto domain = slave.domain_beyond(master);
  if (!domain)
    return {};
  return fmt::format(
    "it has the GTID domain {}, which the master lacks, so it confirms no writes and cannot "
    "take over; use 'sql remove', and then 'sql add' with --overwrite, which erases "
    "what may be the only copy of the writes in that domain",
    *domain);
}

// In decimal digits: 3 of the domain, 4 of the epoch, and 3 of the member.
std::uint32_t server_id_of(std::uint32_t domain, member_id member, std::uint64_t epoch) {
  if (!is_own_domain(domain)) // As releases count.
    return static_cast<std::uint32_t>(epoch * 10'000 + member);
  const auto turn = static_cast<std::uint32_t>(epoch == 0 ? 0 : 1 + (epoch - 1) % 9'999);
  return (domain - first_domain + 1) * 10'000'000 + turn * 1'000 + member % 1'000;
}

std::optional<std::uint64_t>
epoch_in(std::uint32_t server_id, std::uint32_t domain, member_id member) {
  const auto epoch
    = is_own_domain(domain) ? server_id / 1'000 % 10'000 : server_id / 10'000;
  if (server_id_of(domain, member, epoch) != server_id)
    return std::nullopt;
  return epoch;
}

} // namespace troupe::sql
