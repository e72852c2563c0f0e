#include "router/redis/values/stored_sorted_set.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/sip_hash.hpp"
#include "router/redis/values/row_types.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <iterator>
#include <utility>

namespace troupe::router::redis {

namespace {

constexpr auto score_bucket_mark = 'b';
constexpr auto long_member_mark = 'm';
constexpr auto scores_per_bucket = std::uint64_t{8};

// A longer member has a row of its own, so that its neighbours do not copy it.
constexpr auto member_bytes_in_bucket = std::size_t{127};

// A record begins with hash:u32 and score:u64.
constexpr auto record_score_at = std::size_t{4};
constexpr auto record_head_bytes = record_score_at + 8;

std::uint64_t score_bits(double x) {
  return x == 0 ? 0 : std::bit_cast<std::uint64_t>(x);
}

/// Returns the bucket that `x` was split from.
std::uint32_t score_bucket_origin(std::uint32_t x) { return x ^ std::bit_floor(x); }

} // namespace

struct score_index::record {
  std::string_view bytes{}; // All of it.
  std::uint64_t member_size = 0;
  std::string_view short_member{};
  std::uint64_t long_member = 0; // The number of its row, or 0.

  [[nodiscard]] std::uint32_t hash() const { return load_u32(as_bytes(bytes).data()); }
  [[nodiscard]] double score() const {
    return std::bit_cast<double>(load_u64(as_bytes(bytes).data() + record_score_at));
  }
  [[nodiscard]] std::size_t offset_in(std::string_view bucket) const {
    return static_cast<std::size_t>(bytes.data() - bucket.data());
  }
};

score_index::record score_index::read_record(packed_reader& in) {
  static constexpr auto zeros = std::array<char, record_head_bytes>{};
  const auto all = in.rest();
  if (
    in.bytes(record_head_bytes).size()
    < record_head_bytes) // Damaged: it matches nothing.
    return {{zeros.data(), zeros.size()}, ~std::uint64_t{0}};
  auto result = record{.member_size = in.number()};
  if (result.member_size <= member_bytes_in_bucket)
    result.short_member = in.bytes(result.member_size);
  else
    result.long_member = in.number();
  result.bytes = all.substr(0, all.size() - in.rest().size());
  return result;
}

void score_index::put_record(
  std::string& bucket, std::uint32_t hash, std::string_view member, double score) {
  auto head = std::array<std::byte, record_head_bytes>{};
  store_u32(head.data(), hash);
  store_u64(head.data() + record_score_at, score_bits(score));
  bucket += as_text(head);
  put_packed(bucket, member.size());
  if (member.size() <= member_bytes_in_bucket) {
    bucket += member;
    return;
  }
  put_packed(bucket, ++last_long_member_);
  family_->rows().add_part(
    key_of(long_member_mark, last_long_member_), std::string{member});
}

void score_index::read_head(packed_reader& in) {
  seed_ = in.ordered();
  bucket_count_ = static_cast<std::uint32_t>(in.number());
  last_long_member_ = in.number();
}

void score_index::write_head(std::string& out) const {
  put_ordered(out, seed_);
  put_packed(out, bucket_count_);
  put_packed(out, last_long_member_);
}

void score_index::create(std::span<const scored_member> members) {
  seed_ = family_->rows().forms().hash_seed;
  bucket_count_ = static_cast<std::uint32_t>(members.size() / scores_per_bucket + 1);
  last_long_member_ = 0;
  auto buckets = std::vector<std::string>(bucket_count_);
  for (const auto& x : members) {
    const auto hash = hash_of(x.member);
    put_record(buckets[bucket_of(hash)], hash, x.member, x.score);
  }
  // Empty buckets have rows too: an absent row would be searched on disk.
  for (auto i = std::uint32_t{0}; i < bucket_count_; ++i)
    family_->rows().add_part(key_of(score_bucket_mark, i), std::move(buckets[i]));
}

std::optional<double> score_index::find(std::string_view member) const {
  const auto hash = hash_of(member);
  const auto found
    = find_in(read_row(key_of(score_bucket_mark, bucket_of(hash))), hash, member);
  return found ? std::optional{found->score()} : std::nullopt;
}

void score_index::put(std::string_view member, double score, bool is_new) {
  const auto hash = hash_of(member);
  auto key = key_of(score_bucket_mark, bucket_of(hash));
  const auto old = read_row(key);
  auto bucket = std::string{};
  bucket.reserve(
    old.size() + 2 * record_head_bytes + std::min(member.size(), member_bytes_in_bucket));
  bucket += old;
  if (const auto found = is_new ? std::nullopt : find_in(old, hash, member))
    store_u64(
      reinterpret_cast<std::byte*>(bucket.data()) + found->offset_in(old)
        + record_score_at,
      score_bits(score));
  else
    put_record(bucket, hash, member, score);
  family_->rows().revise_part(std::move(key), std::move(bucket));
}

void score_index::remove(std::string_view member) {
  const auto hash = hash_of(member);
  auto key = key_of(score_bucket_mark, bucket_of(hash));
  const auto old = read_row(key);
  const auto found = find_in(old, hash, member);
  if (!found)
    return;
  auto bucket = std::string{old};
  bucket.erase(found->offset_in(old), found->bytes.size());
  if (found->long_member != 0)
    family_->rows().remove_part(key_of(long_member_mark, found->long_member));
  family_->rows().revise_part(std::move(key), std::move(bucket));
}

void score_index::fit(std::uint64_t member_count) {
  while (member_count > bucket_count_ * scores_per_bucket)
    split();
  while (bucket_count_ > 1 && member_count < bucket_count_ * scores_per_bucket / 4)
    merge();
}

std::uint32_t score_index::scan(std::uint32_t from, const scored_visitor& each) const {
  const auto position_of = [](const record& x) { return reversed_bits(x.hash()); };
  auto records = std::vector<record>{};
  auto goes_on = true;
  // Each repetition of the evaluation may ask for as many buckets as it has, and some more.
  auto lacking_left = 32;
  do {
    const auto number = bucket_of(reversed_bits(from));
    const auto bucket = family_->rows().find_part(key_of(score_bucket_mark, number));
    lacking_left += bucket ? 1 : -1;
    records.clear();
    for (auto in = packed_reader{bucket.value_or("")}; !in.at_end();)
      if (const auto x = read_record(in); position_of(x) >= from)
        records.push_back(x);
    std::ranges::sort(records, {}, position_of);
    for (const auto& x : records) {
      if (!goes_on && position_of(x) != from)
        return position_of(x);
      from = position_of(x);
      goes_on = each(member_of(x), x.score()) && goes_on;
    }
    from = position_behind(number);
  } while (from != 0 && goes_on && lacking_left > 0);
  return from;
}

std::optional<score_index::record> score_index::find_in(
  std::string_view bucket, std::uint32_t hash, std::string_view member) const {
  for (auto in = packed_reader{bucket}; !in.at_end();) {
    const auto x = read_record(in);
    if (x.member_size == member.size() && x.hash() == hash && member_of(x) == member)
      return x;
  }
  return std::nullopt;
}

std::string_view score_index::member_of(const record& x) const {
  return x.long_member == 0 ? x.short_member
                            : read_row(key_of(long_member_mark, x.long_member));
}

std::uint32_t score_index::hash_of(std::string_view member) const {
  return static_cast<std::uint32_t>(sip_hash({seed_, 0}, member));
}

std::uint32_t score_index::bucket_of(std::uint32_t hash) const {
  const auto mask = std::bit_ceil(bucket_count_) - 1;
  return (hash & mask) < bucket_count_ ? hash & mask : hash & (mask >> 1);
}

std::uint32_t score_index::position_behind(std::uint32_t bucket) const {
  const auto all = std::bit_ceil(bucket_count_);
  const auto is_split = (bucket | all / 2) < bucket_count_;
  const auto width = (std::uint64_t{1} << 32) / (is_split ? all : all / 2);
  return static_cast<std::uint32_t>(reversed_bits(bucket) + width);
}

std::string score_index::key_of(char kind, std::uint64_t number) const {
  auto result = family_->id();
  result += kind;
  put_packed(result, number);
  return result;
}

std::string_view score_index::read_row(std::string_view key) const {
  return family_->rows().find_part(key).value_or("");
}

void score_index::split() {
  const auto added = bucket_count_++;
  auto key = key_of(score_bucket_mark, score_bucket_origin(added));
  const auto old = read_row(key);
  auto stay = std::string{};
  auto go = std::string{};
  stay.reserve(old.size());
  go.reserve(old.size());
  for (auto in = packed_reader{old}; !in.at_end();) {
    const auto x = read_record(in);
    (bucket_of(x.hash()) == added ? go : stay) += x.bytes;
  }
  family_->rows().revise_part(std::move(key), std::move(stay));
  family_->rows().add_part(key_of(score_bucket_mark, added), std::move(go));
}

void score_index::merge() {
  const auto last = --bucket_count_;
  auto last_key = key_of(score_bucket_mark, last);
  auto key = key_of(score_bucket_mark, score_bucket_origin(last));
  auto both = std::string{read_row(key)};
  both += read_row(last_key);
  family_->rows().revise_part(std::move(key), std::move(both));
  family_->rows().remove_part(std::move(last_key));
}

namespace {

constexpr auto score_key_bytes = std::size_t{8};
constexpr auto score_sign = std::uint64_t{1} << 63;

/// Returns a number that has the order of the score.
std::uint64_t ordered_score(double score) {
  const auto bits = std::bit_cast<std::uint64_t>(score == 0 ? 0.0 : score);
  return (bits & score_sign) != 0 ? ~bits : bits | score_sign;
}

double score_in(const tree_entry& x) {
  const auto bits = packed_reader{x.key_start()}.ordered();
  return std::bit_cast<double>((bits & score_sign) != 0 ? bits ^ score_sign : ~bits);
}

std::string_view member_in(const tree_entry& x) {
  return x.key().substr(score_key_bytes);
}

std::string scored_key(double score, std::string_view member) {
  auto result = std::string{};
  result.reserve(score_key_bytes + member.size());
  put_ordered(result, ordered_score(score));
  result += member;
  return result;
}

} // namespace

void sort_by_score(std::span<scored_member> members) {
  std::ranges::sort(members, [](const scored_member& a, const scored_member& b) {
    return a.score != b.score ? a.score < b.score : a.member < b.member;
  });
}

stored_sorted_set::stored_sorted_set(live_rows& rows, std::string_view key)
    : stored_sorted_set{rows, key, rows.find(key)} {}

stored_sorted_set::stored_sorted_set(
  live_rows& rows, std::string_view key, const std::optional<storage::row_ref>& found)
    : key_{key}, is_other_{found && value_type_of(found->type) != value_type::sorted_set},
      expire_at_ms_{found ? found->expire_at_ms : 0},
      family_{
        rows, found && !is_other_ ? storage::family_of(*found) : std::string_view{}},
      scores_{family_}, order_{family_, "t", read_head(found)} {}

std::string_view
stored_sorted_set::read_head(const std::optional<storage::row_ref>& found) {
  if (!found || is_other_)
    return {};
  auto in = packed_reader{found->bytes.substr(family_.id().size())};
  if (family_.exists())
    scores_.read_head(in);
  return in.rest();
}

std::optional<double> stored_sorted_set::score_of(std::string_view member) const {
  if (scores_.exists())
    return scores_.find(member);
  auto result = std::optional<double>{};
  order_.visit(0, size(), tree_direction::forward, [&](const tree_entry& x) {
    if (x.key_size() == score_key_bytes + member.size() && member_in(x) == member)
      result = score_in(x);
    return !result;
  });
  return result;
}

std::optional<std::uint64_t> stored_sorted_set::rank_of(std::string_view member) const {
  const auto score = score_of(member);
  if (!score)
    return std::nullopt;
  return order_.lower_bound(scored_key(*score, member));
}

std::uint64_t stored_sorted_set::count_below(double score, bool with_equal) const {
  auto key = std::string{};
  put_ordered(key, ordered_score(score) + (with_equal ? 1 : 0));
  return order_.lower_bound(key);
}

std::uint64_t
stored_sorted_set::count_below(std::string_view member, bool with_equal) const {
  const auto first = order_.at(0);
  const auto last = order_.at(size() - 1);
  if (!first || !last)
    return 0;
  if (score_in(*first) == score_in(*last)) {
    const auto key = scored_key(score_in(*first), member);
    return with_equal ? order_.upper_bound(key) : order_.lower_bound(key);
  }
  auto left = rank_range{0, size()};
  while (left.size() > 0) {
    const auto middle = left.from + left.size() / 2;
    const auto found = order_.at(middle);
    if (!found)
      break;
    if (with_equal ? member_in(*found) <= member : member_in(*found) < member)
      left.from = middle + 1;
    else
      left.to = middle;
  }
  return left.from;
}

void stored_sorted_set::visit(
  rank_range ranks, tree_direction direction, const scored_visitor& each) const {
  if (ranks.size() > 0)
    order_.visit(ranks.from, ranks.to, direction, [&each](const tree_entry& x) {
      return each(member_in(x), score_in(x));
    });
}

std::uint64_t
stored_sorted_set::bytes_of(rank_range ranks, std::uint64_t bytes_max) const {
  auto result = std::uint64_t{0};
  if (ranks.size() > 0)
    order_.visit(ranks.from, ranks.to, tree_direction::forward, [&](const tree_entry& x) {
      result += x.key_size() - score_key_bytes;
      return result <= bytes_max;
    });
  return result;
}

std::vector<scored_member> stored_sorted_set::copy(rank_range ranks) const {
  auto result = std::vector<scored_member>{};
  visit(ranks, tree_direction::forward, [&result](std::string_view member, double score) {
    result.push_back({std::string{member}, score});
    return true;
  });
  return result;
}

std::uint32_t
stored_sorted_set::scan(std::uint32_t from, const scored_visitor& each) const {
  if (scores_.exists())
    return scores_.scan(from, each);
  visit(0, [&each](std::string_view member, double score) {
    each(member, score);
    return true;
  });
  return 0;
}

bool stored_sorted_set::put(std::string_view member, double score) {
  const auto old_score = score_of(member);
  put(member, score, old_score);
  return !old_score;
}

void stored_sorted_set::put(
  std::string_view member, double score, std::optional<double> old_score) {
  if (old_score == score)
    return;
  if (old_score)
    order_.erase(scored_key(*old_score, member));
  order_.put(scored_key(score, member), {});
  if (scores_.exists()) {
    scores_.put(member, score, !old_score);
    scores_.fit(size());
  } else if (family_.exists()) {
    scores_.create(copy({0, size()}));
  }
}

bool stored_sorted_set::remove(std::string_view member) {
  const auto score = score_of(member);
  if (!score)
    return false;
  order_.erase(scored_key(*score, member));
  if (scores_.exists()) {
    scores_.remove(member);
    scores_.fit(size());
  }
  return true;
}

bool stored_sorted_set::is_faster_to_rebuild(rank_range removed) const {
  return size() - removed.size() <= removed.size() / 2;
}

std::vector<rank_range> stored_sorted_set::ranks_to_read(rank_range removed) const {
  if (is_faster_to_rebuild(removed))
    return {rank_range{0, removed.from}, rank_range{removed.to, size()}};
  return {removed};
}

void stored_sorted_set::remove(rank_range ranks) {
  if (ranks.size() == 0)
    return;
  if (is_faster_to_rebuild(ranks)) {
    auto kept = copy({0, ranks.from});
    std::ranges::move(copy({ranks.to, size()}), std::back_inserter(kept));
    return assign(kept);
  }
  if (scores_.exists())
    for (const auto& x : copy(ranks))
      scores_.remove(x.member);
  order_.erase_range(ranks.from, ranks.to);
  if (scores_.exists())
    scores_.fit(size());
}

void stored_sorted_set::assign(std::span<const scored_member> members) {
  if (family_.rows().lacks_rows())
    return; // Long members may be cut short, and so out of order.
  // The old family ends when the key is saved without it.
  family_.forget();
  scores_.forget();
  order_.forget();
  auto keys = std::vector<std::string>{};
  auto items = std::vector<tree_item>{};
  keys.reserve(members.size());
  items.reserve(members.size());
  for (const auto& x : members)
    items.push_back({keys.emplace_back(scored_key(x.score, x.member))});
  order_.put_sorted(items);
  if (family_.exists())
    scores_.create(members);
}

void stored_sorted_set::save() {
  if (order_.empty()) {
    family_.rows().remove(key_);
    family_.forget();
    scores_.forget();
    order_.forget();
    expire_at_ms_ = 0;
    return;
  }
  constexpr auto head_bytes_max = std::size_t{32};
  auto bytes = std::string{};
  bytes.reserve(head_bytes_max + order_.root().size());
  bytes += family_.id();
  if (family_.exists())
    scores_.write_head(bytes);
  bytes += order_.root();
  const auto type = family_.exists() ? sorted_set_row : small_sorted_set_row;
  family_.rows().put(key_, {type, 0, expire_at_ms_, std::move(bytes)});
}

} // namespace troupe::router::redis
