#include "router/documents/catalog_copy.hpp"

#include "actors/base/bytes.hpp"
#include "router/data/entry_kinds.hpp"
#include "router/documents/pieces.hpp"

#include <algorithm>
#include <cstddef>
#include <sstream>

#include <fmt/format.h>

namespace troupe::router {

namespace {

std::string copy_file_head(std::string_view body) {
  return fmt::format("troupe catalog copy 1 {:08x}\n", crc32c(as_bytes(body)));
}

std::istringstream take_line(std::string_view& text) {
  const auto line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return std::istringstream{std::string{line}};
}

error damaged_copy() { return fail(ec::malformed, "the file is damaged"); }

/// No command deletes the other entries, and without them a port would permit everything. The
/// registry can lack one for a while: a delta that is cut omits what was replaced behind the cut.
bool can_be_deleted(std::string_view key) {
  return key == drill_entry_key || key.starts_with("front/tls/")
         || key.starts_with("pieces/");
}

} // namespace

std::string print_entries(const copied_entries& all) {
  auto result = std::string{};
  for (const auto& [key, x] : all)
    result += fmt::format("{} {} {}\n{}\n", key, x.version, x.value.size(), x.value);
  return result;
}

expected<copied_entries> parse_entries(std::string_view text) {
  auto result = copied_entries{};
  while (!text.empty()) {
    auto x = storage::catalog_entry{};
    auto size = std::size_t{0};
    if (!(take_line(text) >> x.key >> x.version >> size) || size >= text.size())
      return damaged_copy();
    x.value = text.substr(0, size);
    text.remove_prefix(size + 1);
    result[x.key] = x;
  }
  return result;
}

std::vector<storage::catalog_entry>
pieces_in(const copied_entries& all, std::string_view head) {
  auto result = std::vector<storage::catalog_entry>{};
  for (const auto& key : keys_of_pieces(head))
    if (all.contains(key))
      result.push_back(all.at(key));
  return result;
}

bool is_copied(std::string_view key) {
  const auto* kind = kind_of_entry(key);
  return kind != nullptr && kind->restart == restart_rule::last_applied;
}

std::string catalog_copy::encode() const {
  const auto body = fmt::format("{}\n{}", own_.newest, print_entries(usable_));
  return copy_file_head(body) + body;
}

expected<catalog_copy> catalog_copy::decode(std::string_view bytes) {
  auto body = bytes.substr(bytes.find('\n') + 1);
  auto result = catalog_copy{};
  if (
    !bytes.starts_with(copy_file_head(body)) || !(take_line(body) >> result.own_.newest))
    return damaged_copy();
  auto entries = parse_entries(body);
  if (!entries)
    return entries.error();
  result.own_.entries = result.usable_ = std::move(*entries);
  result.is_known_ = true;
  return result;
}

void catalog_copy::catalog_read(
  const std::vector<storage::catalog_entry>& all, std::uint64_t last) {
  auto read = source{};
  // A catalog with a shorter log has lost records, and will use their versions again.
  if (own_.newest <= last)
    read.newest = own_.newest;
  for (const auto& x : all) {
    read.newest = std::max(read.newest, x.version);
    if (is_copied(x.key))
      read.entries[x.key] = x;
  }
  has_changed_ = has_changed_ || !is_known_ || read.entries != own_.entries;
  own_ = std::move(read);
  is_known_ = true;
  follow_registry(); // It may have overtaken the reply.
}

void catalog_copy::pushed(const registry::push& x) {
  // From then on its order counts. Versions fall if the catalog has lost records.
  const auto has_caught_up = is_known_ && registry_.newest >= own_.newest && !x.snapshot;
  if (x.snapshot)
    registry_.entries.clear();
  for (const auto& [entry, removed] : *x.changes) {
    if (!entry.owner.is_catalog())
      continue;
    const auto& key = entry.key.name;
    registry_.newest = std::max(registry_.newest, entry.written.number);
    if (removed || !is_copied(key)) {
      registry_.entries.erase(key);
      continue;
    }
    const auto next = storage::catalog_entry{
      key, std::string{as_text(entry.value)}, entry.written.number};
    if (std::exchange(registry_.entries[key], next) != next && has_caught_up) {
      own_.entries[key] = next;
      has_changed_ = true;
    }
  }
  if (is_known_)
    follow_registry();
}

void catalog_copy::follow_registry() {
  const auto is_deleted = [this](const auto& x) {
    return can_be_deleted(x.first) && x.second.version <= registry_.newest
           && !registry_.entries.contains(x.first);
  };
  if (std::erase_if(own_.entries, is_deleted) > 0)
    has_changed_ = true;
  for (const auto& [key, x] : registry_.entries)
    if (x.version > own_.newest) {
      own_.entries[key] = x;
      has_changed_ = true;
    }
  own_.newest = std::max(own_.newest, registry_.newest);
  if (has_changed_)
    update_usable();
}

void catalog_copy::update_usable() {
  auto former = std::exchange(usable_, own_.entries);
  for (const auto& [key, x] : own_.entries) {
    if (
      !former.contains(key) || !may_have_pieces(key)
      || joined_pieces(x.value, pieces_in(own_.entries, x.value)))
      continue;
    for (const auto& piece : pieces_in(former, former[key].value))
      usable_[piece.key] = piece;
    usable_[key] = former[key];
  }
}

} // namespace troupe::router
