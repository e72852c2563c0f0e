#include "actors/net/port_budget.hpp"

namespace troupe::actors {

namespace {

// Loops, listeners, log files, and two connections to each of some dozen nodes.
constexpr auto descriptors_of_process = std::size_t{128};

// For what storage opens between two measurements.
constexpr auto spare_descriptors = std::size_t{64};

// RocksDB accepts no less than the minimum. Ten of them are for other files than tables.
constexpr auto store_files_min = std::size_t{20};
constexpr auto store_files_max = std::size_t{256};

constexpr auto guaranteed_min = std::size_t{8};

} // namespace

std::string_view to_string(port_kind x) {
  constexpr auto names = std::array<std::string_view, port_kinds.size()>{
    "link", "resp", "http", "front", "sql", "zookeeper"};
  return names.at(static_cast<std::size_t>(x));
}

descriptor_plan plan_descriptors(std::size_t limit, std::size_t store_count) {
  const auto files = std::clamp(
    limit / 4 / std::max<std::size_t>(store_count, 1), store_files_min, store_files_max);
  // Few of many stores have all their files open. If they do, `measured` notices it.
  const auto reserved
    = std::min(descriptors_of_process + store_count * files, limit / 8 * 7);
  return {.limit = limit, .files_per_store = files, .reserved = reserved};
}

bool port_account::may_use(std::size_t count) const {
  const auto all = budget_->clients_max();
  const auto guaranteed = std::max(all / 16, guaranteed_min);
  if (count <= guaranteed)
    return true;
  auto taken = count;
  for (const auto& x : budget_->accounts_)
    if (x.is_open_ && &x != this)
      taken += std::max(x.claimed(), guaranteed);
  return taken <= all;
}

bool port_account::has_room() const {
  return quota_ != nullptr ? quota_->has_room_in(*this) : may_use(claimed() + 1);
}

void port_account::note_refusal() {
  if (whole_ == nullptr)
    ++refusal_count_;
  else if (!whole_->has_room())
    whole_->note_refusal();
}

bool port_account::admits_server() {
  const auto result = may_use(used_ + 1);
  if (!result)
    note_refusal();
  return result;
}

memory_budget& port_account::memory() const { return budget_->memory(); }

client_quota::client_quota(
  port_account& whole, std::size_t clients_max, std::size_t address_count)
    : clients_max_{clients_max}, accounts_(address_count) {
  for (auto& x : accounts_) {
    x.budget_ = whole.budget_;
    x.quota_ = this;
    x.whole_ = &whole;
  }
}

bool client_quota::has_room_in(const port_account& own) const {
  const auto used = own.used();
  if (used >= guaranteed_min && !own.whole_->has_room())
    return false;
  const auto guaranteed = std::max<std::size_t>(clients_max_ / 16 / accounts_.size(), 1);
  auto taken = used;
  for (const auto& x : accounts_)
    if (&x != &own)
      taken += std::max(x.used(), guaranteed);
  return used < guaranteed || taken < clients_max_;
}

port_budget::port_budget(const descriptor_plan& plan, std::size_t memory_bytes)
    : plan_{plan}, clients_max_{plan.limit - plan.reserved}, memory_{memory_bytes} {
  for (auto& x : accounts_)
    x.budget_ = this;
  for (const auto kind : {port_kind::front, port_kind::sql})
    accounts_.at(static_cast<std::size_t>(kind)).has_servers_ = true;
}

port_account& port_budget::open(port_kind kind) {
  auto& result = accounts_.at(static_cast<std::size_t>(kind));
  result.is_open_ = true;
  return result;
}

void port_budget::measured(std::size_t open_count) {
  const auto others = open_count - std::min(open_count, clients_used());
  const auto reserved = std::max(plan_.reserved, others + spare_descriptors);
  clients_max_ = plan_.limit - std::min(plan_.limit, reserved);
}

std::size_t port_budget::clients_used() const {
  auto result = std::size_t{0};
  for (const auto& x : accounts_)
    result += x.used();
  return result;
}

} // namespace troupe::actors
