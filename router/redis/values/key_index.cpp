#include "router/redis/values/key_index.hpp"

#include "actors/base/sip_hash.hpp"
#include "storage/model/byte_fields.hpp"

#include <bit>
#include <cstddef>

namespace troupe::router::redis {

namespace {

constexpr auto index_position_bits = 48U;

/// A longer key has a row of its own, so that pages stay small.
constexpr auto indexed_key_bytes_max = std::size_t{160};

// For the average page.
constexpr auto index_page_keys_max = std::uint64_t{16};
constexpr auto index_page_keys_min = std::uint64_t{6};

// An entry begins with these flags, and the size of its text.
constexpr auto index_owner_flag = 1;
constexpr auto index_long_flag = 2;
constexpr auto index_entry_head_bytes = std::size_t{2};

char index_flags_of(const index_entry& x) {
  return static_cast<char>(
    (x.owns_family ? index_owner_flag : 0) | (x.is_long ? index_long_flag : 0));
}

void append_index_entry(std::string& page, const index_entry& x) {
  page += index_flags_of(x);
  page += static_cast<char>(x.text.size());
  page += x.text;
}

/// Returns the text of the entry that begins at `at`, and moves `at` behind it.
/// @pre the page has the head of an entry there.
std::string_view next_index_text(std::string_view page, std::size_t& at) {
  const auto result
    = page.substr(at + index_entry_head_bytes, static_cast<std::uint8_t>(page[at + 1]));
  at += index_entry_head_bytes + result.size();
  return result;
}

/// Returns where the entry begins, or `npos`.
std::size_t find_index_entry(std::string_view page, const index_entry& x) {
  for (auto at = std::size_t{0}; at + index_entry_head_bytes <= page.size();) {
    const auto begin = at;
    const auto is_long = (page[at] & index_long_flag) != 0;
    if (next_index_text(page, at) == x.text && is_long == x.is_long)
      return begin;
  }
  return std::string_view::npos;
}

} // namespace

index_entry key_index::entry_for(std::string_view key) const {
  auto result = index_entry{{}, 0, key.size() > indexed_key_bytes_max};
  if (result.is_long) {
    const auto first = sip_hash({seed_, 0}, key);
    const auto second = sip_hash({seed_, 1}, key);
    result.text = storage::written_by([&](auto& out) {
      out.number(first);
      out.number(second);
    });
  } else {
    result.text = key;
  }
  result.position = position_of(result.text, result.is_long);
  return result;
}

std::uint64_t key_index::position_of(std::string_view text, bool is_long) const {
  const auto hash = is_long ? storage::byte_reader{as_bytes(text)}.number<std::uint64_t>()
                            : sip_hash({seed_, 0}, text);
  return hash >> (64 - index_position_bits);
}

std::uint32_t key_index::page_of(std::uint64_t position) const {
  auto result = std::uint32_t{0};
  for (auto bit = 0U; bit < 32; ++bit) {
    const auto half = std::uint32_t{1} << bit;
    if (result + half >= size_->pages) // The page is not split by this bit.
      break;
    if ((position >> (index_position_bits - 1 - bit) & 1) != 0)
      result += half;
  }
  return result;
}

std::uint64_t key_index::end_of_page(std::uint64_t position) const {
  const auto page = std::uint64_t{page_of(position)};
  auto bits = static_cast<unsigned>(std::bit_width(page));
  while (page + (std::uint64_t{1} << bits) < size_->pages)
    ++bits;
  const auto rest = index_position_bits - bits;
  return ((position >> rest) + 1) << rest;
}

std::string key_index::row_of_page(std::uint32_t page) const {
  return prefix_ + storage::written_by([&](auto& out) { out.number(page); });
}

std::string key_index::row_of_name(const index_entry& x) const {
  return prefix_ + x.text;
}

std::string key_index::read_page(std::uint32_t page) const {
  return std::string{rows_->find_part(row_of_page(page)).value_or("")};
}

void key_index::write_page(std::uint32_t page, std::string bytes) {
  if (bytes.empty())
    rows_->remove_part(row_of_page(page));
  else
    rows_->revise_part(row_of_page(page), std::move(bytes));
}

std::vector<index_entry> key_index::entries_of(std::string_view page) const {
  auto result = std::vector<index_entry>{};
  for (auto at = std::size_t{0}; at + index_entry_head_bytes <= page.size();) {
    const auto flags = page[at];
    const auto text = next_index_text(page, at);
    const auto is_long = (flags & index_long_flag) != 0;
    result.push_back(
      {std::string{text}, position_of(text, is_long), is_long,
       (flags & index_owner_flag) != 0});
  }
  return result;
}

void key_index::put(std::string_view key, bool owns_family) {
  auto entry = entry_for(key);
  entry.owns_family = owns_family;
  const auto page = page_of(entry.position);
  auto bytes = read_page(page);
  if (const auto at = find_index_entry(bytes, entry); at != std::string_view::npos) {
    bytes[at] = index_flags_of(entry);
    return write_page(page, std::move(bytes));
  }
  append_index_entry(bytes, entry);
  write_page(page, std::move(bytes));
  if (entry.is_long)
    rows_->put_part(row_of_name(entry), std::string{key});
  if (++size_->keys > index_page_keys_max * size_->pages)
    split();
}

void key_index::remove(std::string_view key) {
  const auto entry = entry_for(key);
  const auto page = page_of(entry.position);
  auto bytes = read_page(page);
  const auto at = find_index_entry(bytes, entry);
  if (at == std::string_view::npos)
    return;
  bytes.erase(at, index_entry_head_bytes + entry.text.size());
  write_page(page, std::move(bytes));
  if (entry.is_long)
    rows_->remove_part(row_of_name(entry));
  size_->keys -= size_->keys > 0 ? 1 : 0;
  if (size_->pages > 1 && size_->keys < index_page_keys_min * size_->pages)
    merge();
}

void key_index::split() {
  const auto added = size_->pages++;
  const auto source = added - std::bit_floor(added);
  auto kept = std::string{};
  auto moved = std::string{};
  for (const auto& x : entries_of(read_page(source)))
    append_index_entry(page_of(x.position) == added ? moved : kept, x);
  if (moved.empty())
    return;
  write_page(source, std::move(kept));
  rows_->put_part(row_of_page(added), std::move(moved));
}

void key_index::merge() {
  const auto last = --size_->pages;
  const auto target = last - std::bit_floor(last);
  const auto moved = read_page(last);
  auto bytes = read_page(target);
  if (moved.empty())
    return;
  write_page(target, std::move(bytes.append(moved)));
  write_page(last, {});
}

std::vector<index_entry>
key_index::entries(std::uint64_t first, std::uint64_t end) const {
  if (size_->keys == 0)
    return {};
  auto result = entries_of(read_page(page_of(first)));
  std::erase_if(result, [&](const index_entry& x) {
    return x.position < first || x.position >= end;
  });
  return result;
}

std::vector<index_entry> key_index::take_last_page() {
  return entries_of(read_page(--size_->pages));
}

std::string key_index::key_of(const index_entry& x) const {
  return x.is_long ? std::string{rows_->find_part(row_of_name(x)).value_or("")} : x.text;
}

} // namespace troupe::router::redis
