#include "router/redis/values/eviction.hpp"

#include "router/redis/values/recent_uses.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router::redis {

namespace {

constexpr auto samples_per_victim = std::size_t{5};
constexpr auto sampled_keys_least = std::size_t{10};
constexpr auto sampled_keys_usual = std::size_t{160};
constexpr auto sampled_keys_max = std::size_t{2'500};
constexpr auto sampled_bytes_max = std::size_t{8}
                                   << 20; // The rows may have to be loaded.
constexpr auto eviction_rounds_max = 4;

/// Limits the size of a record: each victim counts 64 bytes, its key, and a page of the index.
constexpr auto evicting_bytes_max = std::size_t{1} << 20;

class evictor {
public:
  evictor(live_rows& rows, const database_terms& terms)
      : rows_{&rows}, database_{&rows.in_one_slot()}, uses_{rows.forms().uses},
        terms_{terms}, bytes_{database_->size().bytes} {}

  void run(std::size_t added_bytes) {
    const auto before = bytes_;
    for (auto round = 0; round < eviction_rounds_max && must_evict() && has_room();
         ++round)
      evict_among(next_sample());
    database_->evict_later(must_evict() ? std::optional{terms_} : std::nullopt);
    // While evictions catch up, a write is refused only if it would let the excess grow too far.
    const auto falls_behind
      = bytes_ - std::min(bytes_, terms_.bytes_max) > terms_.bytes_max / 10
        && before - bytes_ < added_bytes;
    rows_->set_full(is_over_budget() && (!can_evict() || falls_behind));
  }

private:
  struct candidate {
    std::pair<std::uint64_t, std::uint64_t> worth;
    std::string key;
    storage::row_ref row;
  };

  [[nodiscard]] bool is_one_of(eviction_policy a, eviction_policy b) const {
    return terms_.policy == a || terms_.policy == b;
  }
  [[nodiscard]] bool takes_any_key() const {
    return is_one_of(eviction_policy::allkeys_lru, eviction_policy::allkeys_lfu)
           || terms_.policy == eviction_policy::allkeys_random;
  }
  [[nodiscard]] bool is_random() const {
    return is_one_of(eviction_policy::allkeys_random, eviction_policy::volatile_random);
  }
  [[nodiscard]] bool goes_by_counts() const {
    return is_one_of(eviction_policy::allkeys_lfu, eviction_policy::volatile_lfu);
  }

  [[nodiscard]] std::uint64_t evictable_count() const {
    const auto size = database_->size();
    return takes_any_key() ? size.keys : size.expiring;
  }
  [[nodiscard]] bool can_evict() const {
    return terms_.policy != eviction_policy::noeviction && evictable_count() > 0;
  }
  [[nodiscard]] bool is_over_budget() const {
    return terms_.bytes_max != 0 && bytes_ > terms_.bytes_max;
  }
  [[nodiscard]] bool has_room() const {
    return rows_->changed_bytes() - changed_before_ < evicting_bytes_max;
  }
  [[nodiscard]] bool must_evict() const {
    return is_over_budget() && can_evict() && !rows_->lacks_rows();
  }

  [[nodiscard]] std::vector<listed_key> next_sample() {
    const auto needed
      = samples_per_victim * database_->rows_in(bytes_ - terms_.bytes_max);
    const auto affordable
      = std::max(database_->rows_in(sampled_bytes_max), sampled_keys_least);
    const auto count = std::min<std::size_t>(
      {std::clamp(needed, sampled_keys_usual, sampled_keys_max), affordable,
       evictable_count()});
    auto result = database_->list(database_->hand(), count, !takes_any_key());
    if (result.next == 0 && result.keys.size() < count && database_->hand() != 0) {
      auto rest = database_->list(0, count - result.keys.size(), !takes_any_key());
      std::ranges::move(rest.keys, std::back_inserter(result.keys));
      result.next = rest.next;
    }
    database_->move_hand(result.next);
    return std::move(result.keys);
  }

  [[nodiscard]] std::pair<std::uint64_t, std::uint64_t>
  worth_of(const std::string& key, const storage::row_ref& x) const {
    if (is_random()) // The order of the sample is that of a hash.
      return {};
    if (terms_.policy == eviction_policy::volatile_ttl)
      return {x.expire_at_ms, 0};
    const auto use = uses_ != nullptr ? uses_->of(terms_.id, key) : key_use{};
    // A use is later than the write whose version it has.
    return {
      goes_by_counts() ? use.count : 0, std::max(2 * x.version, 2 * use.version + 1)};
  }

  void count_as_freed(std::string_view key, const storage::row_ref& x) {
    bytes_ -= std::min(bytes_, database_->bytes_of(key, x));
  }

  [[nodiscard]] std::vector<candidate> candidates_in(std::vector<listed_key> sample) {
    auto result = std::vector<candidate>{};
    for (auto& x : sample) {
      const auto found = rows_->find_even_expired(x.name);
      if (!found) {
        database_->unlist(x);
      } else if (rows_->has_expired(found->expire_at_ms)) {
        count_as_freed(x.name, *found);
        rows_->expire(x.name);
      } else if (!is_staging_key(x.name)) {
        const auto worth = worth_of(x.name, *found);
        result.push_back({worth, std::move(x.name), *found});
      }
    }
    std::ranges::stable_sort(result, {}, &candidate::worth);
    return result;
  }

  void evict_among(std::vector<listed_key> sample) {
    if (rows_->lacks_rows())
      return;
    const auto all = candidates_in(std::move(sample));
    if (rows_->lacks_rows())
      return;
    const auto victims_max
      = is_random() ? all.size()
                    : (all.size() + samples_per_victim - 1) / samples_per_victim;
    const auto enough = terms_.bytes_max - terms_.bytes_max / 100;
    auto i = std::size_t{0};
    for (; i < victims_max && bytes_ > enough && has_room(); ++i) {
      if (!rows_->find_even_expired(all[i].key)) // The sample may have a key twice.
        continue;
      count_as_freed(all[i].key, all[i].row);
      rows_->evict(all[i].key);
    }
    if (goes_by_counts() && uses_ != nullptr && i == victims_max && !rows_->lacks_rows())
      for (; i < all.size(); ++i)
        uses_->age(terms_.id, all[i].key);
  }

  live_rows* rows_;
  slot_database* database_;
  recent_uses* uses_;
  database_terms terms_;
  std::uint64_t bytes_;
  std::size_t changed_before_ = rows_->changed_bytes();
};

} // namespace

void make_room(live_rows& rows, const database_terms& terms, std::size_t added_bytes) {
  if (auto* uses = rows.forms().uses; uses != nullptr && terms.goes_by_uses())
    if (const auto version = rows.in_one_slot().last_version(); version != 0)
      uses->version_is(terms.id, version);
  evictor{rows, terms}.run(added_bytes);
  rows.end_command();
}

} // namespace troupe::router::redis
