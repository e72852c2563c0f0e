#include "router/redis/values/stored_hash.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/sip_hash.hpp"
#include "router/redis/values/packed_bytes.hpp"
#include "router/redis/values/row_types.hpp"
#include "storage/model/evaluator.hpp"

#include <array>
#include <bit>
#include <utility>

namespace troupe::router::redis {

namespace {

constexpr auto short_text_max = std::size_t{0x7f};

std::size_t size_with_length(std::string_view text) {
  return (text.size() > short_text_max ? 2 : 1) + text.size();
}

char* copy_with_length(std::string_view text, char* to) {
  if (text.size() > short_text_max)
    *to++ = static_cast<char>(0x80 | text.size() >> 8);
  *to++ = static_cast<char>(text.size());
  return to + text.copy(to, text.size());
}

} // namespace

field_place find_field(std::string_view bytes, std::string_view name) {
  auto result = field_place{};
  for (auto in = small_hash_reader{bytes}; !in.at_end(); ++result.index) {
    const auto field = in.next();
    const auto end = bytes.size() - in.rest_bytes();
    if (field.name == name) {
      result.size = end - result.at;
      result.value = field.value;
      break;
    }
    result.at = end;
  }
  return result;
}

std::size_t count_fields(std::string_view bytes) {
  auto result = std::size_t{0};
  for (auto in = small_hash_reader{bytes}; !in.at_end(); ++result)
    static_cast<void>(in.next());
  return result;
}

std::size_t stored_size_of(const hash_field& x) {
  return size_with_length(x.name) + size_with_length(x.value);
}

void put_field(std::string& bytes, const field_place& place, const hash_field& x) {
  bytes.replace(place.at, place.size, stored_size_of(x), '\0');
  copy_with_length(x.value, copy_with_length(x.name, &bytes[place.at]));
}

namespace {

constexpr auto page_mark = "p"; // Between the family and the number of a page.
constexpr auto fields_per_page = std::uint64_t{16};
constexpr auto name_size_bytes = std::size_t{4}; // Before each name of a page.

// So many fields of one command are worth prefetching. In a write they are mostly new, so their
// pages are needed anyway. A page also shows that a field is new, which saves a search on the disk.
constexpr auto many_fields = std::size_t{8};

using storage::announced_rows_max;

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

/// Appends a name to a page.
void put_name(std::string& page, std::string_view name) {
  auto size = std::array<std::byte, name_size_bytes>{};
  store_u32(size.data(), static_cast<std::uint32_t>(name.size()));
  page += as_text(size);
  page += name;
}

template <class Visit>
void for_each_name(std::string_view page, Visit visit) {
  while (page.size() >= name_size_bytes) {
    const auto size = std::size_t{load_u32(as_bytes(page).data())};
    visit(page.substr(name_size_bytes, size));
    page.remove_prefix(std::min(page.size(), name_size_bytes + size));
  }
}

class no_stored_rows final : public storage::row_view {
public:
  [[nodiscard]] std::optional<storage::row>
  get(storage::slot_space, std::string_view) const override {
    return std::nullopt;
  }
  void scan(
    storage::slot_space, std::string_view, const storage::row_visitor&) const override {}
};

} // namespace

bool is_hash(const storage::row_ref& x) {
  return x.type == small_hash_row
         || (x.type == storage::owner_row && x.bytes.size() == head_bytes);
}

std::vector<storage::effect> as_family(
  std::string_view key, const storage::row& small, std::string_view id,
  std::uint64_t hash_seed) {
  const auto none = no_stored_rows{};
  auto rows = live_rows{none, slot{0}, 0, {.hash_seed = hash_seed}};
  rows.put(key, small);
  stored_hash{rows, key}.become_family(id);
  return rows.take_changes().effects;
}

stored_hash::stored_hash(live_rows& rows, std::string_view key)
    : rows_{&rows}, key_{key} {
  const auto found = rows.find(key);
  is_other_ = found && !is_hash(*found);
  head_ = found.value_or(storage::row_ref{small_hash_row, 0, 0, {}});
  if (is_other_ || head_.type == small_hash_row)
    return;
  const auto* bytes = as_bytes(head_.bytes).data();
  family_ = storage::family_of(head_);
  size_ = load_u64(bytes + size_at);
  page_count_ = load_u32(bytes + page_count_at);
  seed_ = load_u64(bytes + seed_at);
}

std::optional<std::string_view> stored_hash::find(std::string_view field) const {
  return is_small() ? find_field(head_.bytes, field).value
                    : rows_->find_part(key_of_field(field));
}

std::optional<std::string_view>
stored_hash::find(std::span<const std::string_view> names, std::size_t index) const {
  if (!is_small() && names.size() >= many_fields && index % announced_rows_max == 0)
    rows_->prefetch_parts(key_of_field({}), names.subspan(index));
  return find(names[index]);
}

bool stored_hash::stays_small(const field_place& place, const hash_field& x) const {
  return head_.bytes.size() - place.size + stored_size_of(x)
           <= rows_->forms().small_hash_bytes_max
         && place.index < small_hash_fields_max && x.name != versioned_hash_field;
}

bool stored_hash::put(std::string_view field, std::string_view value) {
  if (is_small()) {
    const auto place = find_field(head_.bytes, field);
    if (stays_small(place, {field, value})) {
      auto& changed = rows_->revise(key_, head_);
      put_field(changed.bytes, place, {field, value});
      head_ = storage::ref_to(changed);
      return !place.value;
    }
    become_family(rows_->add_family());
  }
  return put_in_family(field, value);
}

std::size_t stored_hash::put_all(std::span<const std::string_view> fields) {
  const auto count = fields.size() / 2;
  looks_into_pages_ = count >= many_fields;
  auto result = std::size_t{0};
  for (auto i = std::size_t{0}; i < count; ++i) {
    if (!is_small() && count >= many_fields && i % announced_rows_max == 0)
      prefetch_for_puts(fields.subspan(2 * i));
    result += put(fields[2 * i], fields[2 * i + 1]) ? 1U : 0U;
  }
  return result;
}

bool stored_hash::remove(std::string_view field) {
  if (!is_small())
    return remove_from_family(field);
  const auto place = find_field(head_.bytes, field);
  if (!place.value)
    return false;
  if (place.size == head_.bytes.size()) {
    forget();
    return true;
  }
  auto& changed = rows_->revise(key_, head_);
  changed.bytes.erase(place.at, place.size);
  head_ = storage::ref_to(changed);
  return true;
}

void stored_hash::forget() {
  rows_->remove(key_);
  head_ = {small_hash_row, 0, 0, {}};
  page_count_ = 0;
}

std::vector<std::string_view> stored_hash::all_names() const {
  auto result = std::vector<std::string_view>{};
  if (is_small())
    for (auto in = small_fields(); !in.at_end();)
      result.push_back(in.next().name);
  for (auto page = std::uint32_t{0}; page < page_count_; ++page)
    for_each_name(
      read_page(page), [&](std::string_view name) { result.push_back(name); });
  return result;
}

// -- families

void stored_hash::become_family(std::string_view id) {
  const auto fields = std::string{head_.bytes}; // `save` replaces them.
  family_ = id;
  size_ = 0;
  page_count_ = 1;
  seed_ = rows_->forms().hash_seed;
  for (auto in = small_hash_reader{fields}; !in.at_end();) {
    const auto field = in.next();
    put_in_family(field.name, field.value);
  }
}

std::uint32_t stored_hash::hash_of(std::string_view field) const {
  return static_cast<std::uint32_t>(sip_hash({seed_, 0}, field));
}

std::string stored_hash::key_of_field(std::string_view field) const {
  return std::string{family_}.append("f").append(field);
}

std::string stored_hash::key_of_page(std::uint32_t page) const {
  auto number = std::array<std::byte, 4>{};
  store_u32(number.data(), page);
  return std::string{family_}.append(page_mark).append(as_text(number));
}

std::string_view stored_hash::read_page(std::uint32_t page) const {
  return rows_->find_part(key_of_page(page)).value_or(std::string_view{});
}

/// Only the pages will be read. But the master looks for the row of each field when it appends
/// the record.
void stored_hash::prefetch_for_puts(std::span<const std::string_view> fields) const {
  const auto count = std::min(fields.size() / 2, announced_rows_max);
  auto names = std::array<std::string_view, announced_rows_max>{};
  auto numbers = std::array<std::array<std::byte, 4>, announced_rows_max>{};
  auto pages = std::array<std::string_view, announced_rows_max>{};
  for (auto i = std::size_t{0}; i < count; ++i) {
    names[i] = fields[2 * i];
    store_u32(numbers[i].data(), page_of(hash_of(names[i]), page_count_));
    pages[i] = as_text(numbers[i]);
  }
  rows_->prefetch_parts(family_ + page_mark, std::span{pages}.first(count));
  rows_->prefetch_parts(key_of_field({}), std::span{names}.first(count));
}

bool stored_hash::add_name(std::string_view field) {
  auto key = key_of_page(page_of(hash_of(field), page_count_));
  const auto names = rows_->find_part(key).value_or(std::string_view{});
  auto is_there = false;
  for_each_name(
    names, [&](std::string_view name) { is_there = is_there || name == field; });
  if (is_there)
    return false;
  auto page = std::string{};
  page.reserve(names.size() + name_size_bytes + field.size());
  page += names;
  put_name(page, field);
  rows_->put_part(std::move(key), std::move(page));
  return true;
}

bool stored_hash::put_in_family(std::string_view field, std::string_view value) {
  auto key = key_of_field(field);
  const auto is_new = (looks_into_pages_ || !rows_->find_part(key)) && add_name(field);
  // A database that counts its bytes must know the size of the value that is replaced.
  if (!is_new && looks_into_pages_ && !rows_->database().is_spread())
    static_cast<void>(rows_->find_part(key));
  if (!is_new) {
    rows_->put_part(std::move(key), std::string{value});
    if (rows_->forms().writes_owners)
      save();
    return false;
  }
  rows_->add_part(std::move(key), std::string{value});
  if (++size_ > page_count_ * fields_per_page)
    split_page();
  save();
  return true;
}

bool stored_hash::remove_from_family(std::string_view field) {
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
  rows_->add_part(key_of_page(added), std::move(moved));
}

/// The inverse of `split_page`.
void stored_hash::merge_page() {
  const auto last = --page_count_;
  const auto to = origin_of(last);
  rows_->put_part(key_of_page(to), std::string{read_page(to)}.append(read_page(last)));
  rows_->remove_part(key_of_page(last));
}

void stored_hash::save() {
  if (size_ == 0)
    return forget();
  auto numbers = std::array<std::byte, head_bytes - size_at>{};
  store_u64(numbers.data(), size_);
  store_u32(numbers.data() + (page_count_at - size_at), page_count_);
  store_u64(numbers.data() + (seed_at - size_at), seed_);
  auto bytes = std::string{family_}.append(as_text(numbers));
  rows_->put(key_, {storage::owner_row, 0, head_.expire_at_ms, std::move(bytes)});
}

std::vector<std::string_view> stored_hash::names_in(std::uint32_t page) const {
  auto result = std::vector<std::string_view>{};
  result.reserve(2 * fields_per_page);
  for_each_name(read_page(page), [&](std::string_view name) { result.push_back(name); });
  return result;
}

// The lowest bits of a hash value decide on the page, and more of them as there are more
// pages. So in the order of the reversed hash values, a page is always one range, and a
// split divides the range in two. Redis scans its own tables in this order, too.

std::uint32_t stored_hash::position_of(std::string_view field) const {
  return reversed_bits(hash_of(field));
}

std::uint32_t stored_hash::page_at(std::uint32_t position) const {
  return page_of(reversed_bits(position), page_count_);
}

std::uint32_t stored_hash::position_behind(std::uint32_t page) const {
  const auto all = std::bit_ceil(page_count_);
  const auto is_split = page >= all / 2 || page + all / 2 < page_count_;
  const auto bits = static_cast<int>(std::bit_width(all)) - (is_split ? 1 : 2);
  return bits <= 0 ? 0 : reversed_bits(page) + (std::uint32_t{1} << (32 - bits));
}

} // namespace troupe::router::redis
