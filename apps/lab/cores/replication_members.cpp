#include "apps/lab/cores/replication_members.hpp"

#include "storage/catalog/placement.hpp"
#include "storage/replica/status.hpp"

#include <algorithm>
#include <utility>

namespace troupe::lab {

using namespace storage;
using namespace std::chrono_literals;

namespace {

constexpr auto member_count_min = std::size_t{3};
constexpr auto member_count_max = std::size_t{5};

/// What a master tells the registry.
shard_role_entry role_entry_of(const replication_host& host) {
  const auto& s = host.state();
  auto result = shard_role_entry{};
  result.at = s.at;
  result.replica = s.id();
  result.as_of = s.commit;
  result.members = s.log.config_at(s.commit).members;
  return result;
}

bool is_announced(const replication_host& host) {
  return host.healthy() && host.state().master && host.state().master->announced;
}

} // namespace

replication_members::replication_members(environment in, std::vector<member> members)
    : in_{std::move(in)}, wanted_{std::move(members), 1} {}

void replication_members::start() {
  tell_all();
  delete_removed();
}

replication_host& replication_members::host_of(replica_id x) const {
  return *(*in_.hosts)[static_cast<std::size_t>(x.value() - 1)];
}

// Each node hears of the placement at another time, and some hear of an old one last.
void replication_members::tell_all() {
  for (const auto& host : *in_.hosts)
    in_.events->after(
      in_.random->between(duration{0}, duration{100ms}), [&host = *host, x = wanted_] {
        host.handle({"wanted", {}, x.version}, [x](replica& core, time_point now) {
          return core.members_wanted(x, now);
        });
      });
  in_.events->after(300ms, [this] { tell_all(); });
}

void replication_members::delete_removed() {
  auto entries = std::vector<shard_role_entry>{};
  for (const auto& host : *in_.hosts)
    if (is_announced(*host))
      entries.push_back(role_entry_of(*host));
  for (const auto& host : *in_.hosts)
    if (
      host->up() && wanted_.find(host->id()) == nullptr
      && std::ranges::any_of(entries, [&](const auto& x) {
           return was_removed(host->id(), host->state().log.end(), x);
         }))
      host->retire();
  in_.events->after(200ms, [this] { delete_removed(); });
}

void replication_members::replace(std::size_t index) {
  wanted_.members.erase(wanted_.members.begin() + static_cast<std::ptrdiff_t>(index));
  wanted_.members.push_back(in_.add());
  ++wanted_.version;
}

void replication_members::change(random_source& random) {
  const auto count = wanted_.members.size();
  const auto index = random.below(count);
  const auto what = random.below(4);
  if (what == 0 && count > member_count_min) {
    wanted_.members.erase(wanted_.members.begin() + static_cast<std::ptrdiff_t>(index));
    ++wanted_.version;
  } else if (in_.hosts->size() >= host_count_max) {
    return;
  } else if (what == 1 && count < member_count_max) {
    wanted_.members.push_back(in_.add());
    ++wanted_.version;
  } else {
    replace(index);
  }
}

void replication_members::replace_lost() {
  for (auto i = wanted_.members.size(); i > 0; --i) {
    const auto& host = host_of(wanted_.members[i - 1].replica);
    if (host.gone() || (host.up() && host.state().quarantined))
      replace(i - 1);
  }
}

bool replication_members::settled() const {
  return std::ranges::any_of(*in_.hosts, [this](const auto& host) {
    return is_announced(*host) && role_entry_of(*host).members == wanted_.members;
  });
}

} // namespace troupe::lab
