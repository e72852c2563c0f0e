/// Divides a node's file descriptors and client memory among its ports (one server per protocol).
///
/// Clients get the descriptors that storage and links (connections between nodes) do not need. Each
/// open port is guaranteed a sixteenth of them, so that the clients of one port cannot lock out
/// those of another. The rest is first come, first served. Thread-safe. A port gets its account
/// from `port_budget::open`. For each client it asks `has_room`, and then holds a
/// `descriptor_lease` or calls `note_refusal`.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/net/memory_budget.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::actors {

/// `link` is troupe's own protocol, `resp` is Redis, and `front` is the HTTP reverse proxy.
enum class port_kind : std::uint8_t { link, resp, http, front, sql, zookeeper };

inline constexpr auto port_kinds
  = std::array{port_kind::link,  port_kind::resp, port_kind::http,
               port_kind::front, port_kind::sql,  port_kind::zookeeper};

/// Returns the port's name, which is also its section in the settings.
[[nodiscard]] std::string_view to_string(port_kind x);

/// How a node divides its descriptors.
struct descriptor_plan {
  std::size_t limit = 0;           ///< The limit of the whole process.
  std::size_t files_per_store = 0; ///< The most open files of one RocksDB database.
  std::size_t reserved = 0;        ///< For storage, links to nodes, and the process.
};

/// Divides the process's `limit` for a node with `store_count` RocksDB databases.
[[nodiscard]] descriptor_plan
plan_descriptors(std::size_t limit, std::size_t store_count);

class client_quota;
class port_budget;

/// Counts the descriptors that one port uses, and decides whether the port may take more.
class port_account {
public:
  /// Whether the port may take one more client.
  [[nodiscard]] bool has_room() const;

  /// Whether a proxy port may open one more backend connection or file. Counts a refusal if not.
  [[nodiscard]] bool admits_server();

  /// Whether the port would be within its share after closing `count` of its descriptors.
  [[nodiscard]] bool has_room_instead_of(std::size_t count) const {
    return may_use(used_ - std::min(count, used()));
  }

  /// Counts a client that was refused or closed because there was no room.
  void note_refusal();

  [[nodiscard]] memory_budget& memory() const;
  [[nodiscard]] std::size_t used() const { return used_; }
  [[nodiscard]] std::uint64_t refusal_count() const { return refusal_count_; }

private:
  friend class client_quota;
  friend class port_budget;
  friend class descriptor_lease;

  [[nodiscard]] bool may_use(std::size_t count) const;

  /// The descriptors in use, plus a reserve for backend connections that idle clients cannot take.
  [[nodiscard]] std::size_t claimed() const {
    return used() + (has_servers_ ? used() / 4 : 0);
  }

  port_budget* budget_ = nullptr;
  const client_quota* quota_ = nullptr; // Set for the account of one address.
  port_account* whole_ = nullptr; // The parent account, which counts all leases too.
  bool has_servers_ = false;
  std::atomic<bool> is_open_ = false;
  std::atomic<std::size_t> used_ = 0;
  std::atomic<std::uint64_t> refusal_count_ = 0;
};

/// Charges one descriptor to an account until the lease is destroyed.
class descriptor_lease {
public:
  descriptor_lease() = default;

  /// Counts nothing if `account` is null. Never fails: ask `has_room` first.
  explicit descriptor_lease(port_account* account) : account_{account} {
    for (auto* x = account_; x != nullptr; x = x->whole_)
      ++x->used_;
  }
  descriptor_lease(descriptor_lease&& other) noexcept
      : account_{std::exchange(other.account_, nullptr)} {}
  descriptor_lease& operator=(descriptor_lease&& other) noexcept {
    std::swap(account_, other.account_);
    return *this;
  }
  ~descriptor_lease() {
    for (auto* x = account_; x != nullptr; x = x->whole_)
      --x->used_;
  }

private:
  port_account* account_ = nullptr;
};

/// Limits the number of clients of a port that has several listen addresses and event loops.
///
/// A new client can replace only an idle one of its own address. So each address is guaranteed
/// a part of the clients, and a few descriptors.
class client_quota : public noncopyable {
public:
  /// @pre `whole` outlives the quota, and `address_count` is not 0.
  client_quota(port_account& whole, std::size_t clients_max, std::size_t address_count);

  /// Returns the account of the listen address with index `number`. It has room if both the quota
  /// and `whole` (the port's account) have. Only a lack of descriptors counts as a refusal.
  [[nodiscard]] port_account& of(std::size_t number) { return accounts_.at(number); }

private:
  friend class port_account;

  [[nodiscard]] bool has_room_in(const port_account& own) const;

  std::size_t clients_max_;
  std::vector<port_account> accounts_;
};

/// Owns the accounts of all ports. `clients_max` and `clients_used` count their descriptors.
class port_budget {
public:
  port_budget(const descriptor_plan& plan, std::size_t memory_bytes);

  /// Marks a port as open, which reserves its guaranteed share, and returns its account.
  [[nodiscard]] port_account& open(port_kind kind);
  [[nodiscard]] const port_account& of(port_kind kind) const {
    return accounts_.at(static_cast<std::size_t>(kind));
  }

  /// Reports how many descriptors the process has open. If storage and links need more than
  /// was planned, clients get fewer.
  void measured(std::size_t open_count);

  [[nodiscard]] const descriptor_plan& plan() const { return plan_; }
  [[nodiscard]] std::size_t clients_max() const { return clients_max_; }
  [[nodiscard]] std::size_t clients_used() const;
  [[nodiscard]] memory_budget& memory() { return memory_; }

private:
  friend class port_account;

  const descriptor_plan plan_;
  std::atomic<std::size_t> clients_max_;
  std::array<port_account, port_kinds.size()> accounts_;
  memory_budget memory_;
};

/// Calls `budget->open`. Returns null if `budget` is null; then only the port's own limits apply.
[[nodiscard]] inline port_account* open_account(port_budget* budget, port_kind kind) {
  return budget != nullptr ? &budget->open(kind) : nullptr;
}

} // namespace troupe::actors
