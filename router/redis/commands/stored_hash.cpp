#include "router/redis/commands/stored_hash.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/sip_hash.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

namespace troupe::router {

namespace {

constexpr auto fields_per_page = std::uint64_t{16};

// The row of the key: family, size:u64, page_count:u32, seed:u64.
constexpr auto size_at = storage::family_id_bytes;
constexpr auto page_count_at = size_at + 8;
constexpr auto seed_at = page_count_at + 4;
constexpr auto head_bytes = seed_at + 8;

/// Returns the page of a hash value, if there are `page_count`.
std::uint32_t page_of(std::uint32_t hash, std::uint32_t page_count) {
  const auto mask = std::bit_ceil(page_count) - 1;
  const auto page = hash & mask;
  return page < page_count ? page : hash & (mask >> 1);
}

/// Returns the page that page `x` was split from.
std::uint32_t origin_of(std::uint32_t x) { return x ^ std::bit_floor(x); }

std::uint32_t reversed(std::uint32_t bits) {
  auto result = std::uint32_t{0};
  for (auto i = 0; i < 32; ++i, bits >>= 1)
    result = result << 1 | (bits & 1);
  return result;
}

/// Appends a name to a page.
void put_name(std::string& page, std::string_view name) {
  auto size = std::array<std::byte, 4>{};
  store_u32(size.data(), static_cast<std::uint32_t>(name.size()));
  page += as_text(size);
  page += name;
}

template <class Visit>
void for_each_name(std::string_view page, Visit visit) {
  constexpr auto size_bytes = std::size_t{4};
  while (page.size() >= size_bytes) {
    const auto size = std::size_t{load_u32(as_bytes(page).data())};
    visit(page.substr(size_bytes, size));
    page.remove_prefix(std::min(page.size(), size_bytes + size));
  }
}

} // namespace

bool is_hash(const storage::row& x) {
  return x.type == storage::owner_row && x.bytes.size() == head_bytes;
}

stored_hash::stored_hash(live_rows& rows, std::string_view key)
    : rows_{&rows}, key_{key} {
  auto found = rows.find(key);
  if (!found)
    return;
  is_other_ = !is_hash(*found);
  if (is_other_)
    return;
  head_ = *std::move(found);
  const auto* bytes = as_bytes(head_.bytes).data();
  size_ = load_u64(bytes + size_at);
  page_count_ = load_u32(bytes + page_count_at);
  seed_ = load_u64(bytes + seed_at);
}

std::uint32_t stored_hash::hash_of(std::string_view field) const {
  return static_cast<std::uint32_t>(sip_hash({seed_, 0}, field));
}

std::string stored_hash::key_of_field(std::string_view field) const {
  return family().append("f").append(field);
}

std::string stored_hash::key_of_page(std::uint32_t page) const {
  auto number = std::array<std::byte, 4>{};
  store_u32(number.data(), page);
  return family().append("p").append(as_text(number));
}

std::string stored_hash::read_page(std::uint32_t page) const {
  return rows_->find_part(key_of_page(page)).value_or(std::string{});
}

std::optional<std::string> stored_hash::find(std::string_view field) const {
  return size_ == 0 ? std::nullopt : rows_->find_part(key_of_field(field));
}

bool stored_hash::put(std::string_view field, std::string_view value) {
  if (size_ == 0) {
    head_ = {storage::owner_row, 0, 0, rows_->add_family()};
    page_count_ = 1;
    seed_ = rows_->hash_seed();
  }
  auto key = key_of_field(field);
  const auto is_new = !rows_->find_part(key);
  rows_->put_part(std::move(key), std::string{value});
  if (!is_new)
    return false;
  const auto home = page_of(hash_of(field), page_count_);
  auto page = read_page(home);
  put_name(page, field);
  rows_->put_part(key_of_page(home), std::move(page));
  if (++size_ > page_count_ * fields_per_page)
    split_page();
  save();
  return true;
}

bool stored_hash::remove(std::string_view field) {
  if (!find(field))
    return false;
  rows_->remove_part(key_of_field(field));
  const auto home = page_of(hash_of(field), page_count_);
  const auto page = read_page(home);
  auto kept = std::string{};
  for_each_name(page, [&](std::string_view name) {
    if (name != field)
      put_name(kept, name);
  });
  rows_->put_part(key_of_page(home), std::move(kept));
  // Half as many as before a split, so that one field that comes and goes does not split
  // and merge a page each time.
  if (--size_ < (page_count_ - 1) * fields_per_page / 2)
    merge_page();
  save();
  return true;
}

/// Adds a page, and moves names to it from the page that had them until now.
void stored_hash::split_page() {
  const auto added = page_count_++;
  const auto from = origin_of(added);
  const auto page = read_page(from);
  auto kept = std::string{};
  auto moved = std::string{};
  for_each_name(page, [&](std::string_view name) {
    put_name(page_of(hash_of(name), page_count_) == from ? kept : moved, name);
  });
  rows_->put_part(key_of_page(from), std::move(kept));
  rows_->put_part(key_of_page(added), std::move(moved));
}

/// The inverse of `split_page`.
void stored_hash::merge_page() {
  const auto last = --page_count_;
  const auto to = origin_of(last);
  rows_->put_part(key_of_page(to), read_page(to) + read_page(last));
  rows_->remove_part(key_of_page(last));
}

void stored_hash::save() {
  if (size_ == 0) {
    rows_->remove(key_);
    return;
  }
  head_.bytes.resize(head_bytes);
  auto numbers = std::array<std::byte, head_bytes - size_at>{};
  store_u64(numbers.data(), size_);
  store_u32(numbers.data() + (page_count_at - size_at), page_count_);
  store_u64(numbers.data() + (seed_at - size_at), seed_);
  head_.bytes.replace(size_at, numbers.size(), as_text(numbers));
  rows_->put(key_, head_);
}

std::vector<std::string> stored_hash::names_in(std::uint32_t page) const {
  auto result = std::vector<std::string>{};
  for_each_name(
    read_page(page), [&](std::string_view name) { result.emplace_back(name); });
  return result;
}

std::vector<std::string> stored_hash::all_names() const {
  auto result = std::vector<std::string>{};
  for (auto page = std::uint32_t{0}; page < page_count_; ++page)
    for (auto& name : names_in(page))
      result.push_back(std::move(name));
  return result;
}

// The lowest bits of a hash value decide on the page, and more of them as there are more
// pages. So in the order of the reversed hash values, a page is always one range, and a
// split divides the range in two. Redis scans its own tables in this order, too.

std::uint32_t stored_hash::position_of(std::string_view field) const {
  return reversed(hash_of(field));
}

std::uint32_t stored_hash::page_at(std::uint32_t position) const {
  return page_of(reversed(position), page_count_);
}

std::uint32_t stored_hash::position_behind(std::uint32_t page) const {
  const auto all = std::bit_ceil(page_count_);
  const auto is_split = page >= all / 2 || page + all / 2 < page_count_;
  const auto bits = static_cast<int>(std::bit_width(all)) - (is_split ? 1 : 2);
  return bits <= 0 ? 0 : reversed(page) + (std::uint32_t{1} << (32 - bits));
}

} // namespace troupe::router
