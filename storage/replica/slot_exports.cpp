#include "storage/replica/slot_exports.hpp"

#include "storage/model/record_view.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

namespace troupe::storage {

namespace {

/// Collects one page of an export.
class export_page {
public:
  explicit export_page(const slot_export& of) : bytes_max_{of.bytes_max} {
    reply.next = of.from;
    reply.page.slots = of.slots;
  }

  /// Counts the bytes if they fit. The first item always does.
  [[nodiscard]] bool has_room_for(std::size_t bytes) {
    reply.more = bytes_ > 0 && bytes_ + bytes > bytes_max_;
    bytes_ += bytes;
    return !reply.more;
  }

  [[nodiscard]] std::vector<effect>& effects_of(slot in) {
    auto& rows = reply.page.data.rows;
    if (rows.empty() || rows.back().in != in)
      rows.push_back({in, {}});
    return rows.back().effects;
  }

  slot_reply reply;

private:
  std::uint64_t bytes_max_;
  std::uint64_t bytes_ = 0;
};

slot_space space_after(slot_space x) {
  if (x.space == space::fields)
    return {x.slot.next(), space::keys};
  return {x.slot, static_cast<space>(static_cast<std::uint8_t>(x.space) + 1)};
}

/// Replaces patches by stored rows.
///
/// A stored row with another version was changed by a later record, and this page or a later
/// one has that change. So the patch is left out.
class patched_rows {
public:
  patched_rows(const exported_changes& of, const row_view* rows) : rows_{rows} {
    if (rows == nullptr)
      return;
    for (const auto& x : of.records)
      for_each_change(*x, [this](slot in, const effect_view& e) {
        if (e.patch)
          last_versions_[{{in, e.space}, e.key}] = e.version;
      });
  }

  [[nodiscard]] std::vector<effect> whole_effects_of(const write_view& x) const {
    auto result = std::vector<effect>{};
    for (const auto& e : x.effects) {
      const auto in = slot_space{x.in, e.space};
      if (!e.patch) {
        result.push_back(e.copy());
      } else if (last_versions_.at({in, e.key}) == e.version) { // Saves reads.
        if (auto found = rows_->get(in, e.key); found && found->version == e.version)
          result.push_back({std::string{e.key}, std::move(found), e.space});
      }
    }
    return result;
  }

private:
  const row_view* rows_;
  std::map<std::pair<slot_space, std::string_view>, std::uint64_t> last_versions_;
};

} // namespace

std::optional<exported_changes>
find_changes(const replica_state& s, const slot_export& x) {
  auto result = exported_changes{{}, x.from.after};
  auto bytes = std::uint64_t{0};
  for (; result.until < s.applied; result.until = result.until.next()) {
    const auto* found = s.log.find(result.until.next());
    if (found == nullptr)
      return std::nullopt;
    const auto write = write_in(**found);
    if (!write || !x.slots.contains(write->in) || write->effects.empty())
      continue;
    for (const auto& e : write->effects)
      bytes += page_bytes_of(e);
    result.more = !result.records.empty() && bytes > x.bytes_max;
    if (result.more)
      break;
    result.records.push_back(*found);
  }
  return result;
}

bool has_patches(const exported_changes& x) {
  auto result = false;
  for (const auto& each : x.records)
    for_each_change(
      *each, [&result](slot, const effect_view& e) { result = result || e.patch; });
  return result;
}

slot_reply export_changes(
  const slot_export& x, const exported_changes& found, const row_view* rows) {
  const auto patched = patched_rows{found, rows};
  auto page = export_page{x};
  for (const auto& each : found.records) {
    const auto write = write_in(*each).value();
    auto effects = patched.whole_effects_of(write);
    if (effects.empty())
      continue;
    if (!page.has_room_for(page_bytes_of(effects))) {
      page.reply.next.after = before(each->at.seq);
      return std::move(page.reply);
    }
    std::ranges::move(effects, std::back_inserter(page.effects_of(write.in)));
  }
  page.reply.next.after = found.until;
  page.reply.more = found.more;
  return std::move(page.reply);
}

// Closed connections have no client. So the last page lists them, and is not older than any
// page before it.
slot_reply export_clients(const replica_state& s, const slot_export& x) {
  auto page = export_page{x};
  auto& data = page.reply.page.data;
  s.dedup.export_clients(x.slots, x.from.client, [&](moved_client client) {
    page.reply.next.client = client.id;
    if (!page.has_room_for(page_bytes_of(client)))
      return false;
    data.clients.push_back(std::move(client));
    return true;
  });
  if (!page.reply.more)
    data.closed = s.dedup.export_closed();
  page.reply.next.after = s.applying;
  return std::move(page.reply);
}

slot_reply export_stored_rows(const slot_export& x, const row_view& rows) {
  auto page = export_page{x};
  auto from = std::max(x.from.row, row_place{x.slots.first, {}});
  for (; from.in.slot <= x.slots.last && !page.reply.more;
       from = {space_after(from.in), {}})
    rows.scan(from.in, from.key, [&](std::string_view key, const row& value) {
      auto copy = effect{std::string{key}, value, from.in.space};
      if (page.has_room_for(page_bytes_of(copy)))
        page.effects_of(from.in.slot).push_back(std::move(copy));
      else
        page.reply.next.row = {from.in, std::move(copy.key)};
      return !page.reply.more;
    });
  return std::move(page.reply);
}

} // namespace troupe::storage
