#include "storage/store/memory_store.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/random.hpp"
#include "storage/model/patch.hpp"
#include "storage/model/record_bytes.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

constexpr auto file_count = std::uint64_t{3};
constexpr auto file_bytes_max = std::uint64_t{400'000}; // More than one piece.
constexpr auto number_file = "NUMBER";

std::string rows_name(std::uint64_t number, std::uint64_t file) {
  return std::to_string(number) + "-" + std::to_string(file) + ".sst";
}

/// Returns the bytes of a file, which follow from the number of the copy.
byte_buffer rows_of(std::uint64_t number, std::uint64_t file) {
  auto random = random_source{number + file};
  auto result = byte_buffer(random.between(std::uint64_t{1}, file_bytes_max));
  for (auto i = std::size_t{0}; i + sizeof(number) <= result.size(); i += sizeof(number))
    store_u64(result.data() + i, random());
  return result;
}

error write_new(disk& files, const std::string& path, byte_view bytes) {
  auto file = files.create(path);
  return file ? (*file)->write(0, bytes) : std::move(file.error());
}

} // namespace

const memory_store::row_map& memory_store::rows_of(slot in) const {
  static const auto none = row_map{};
  const auto part = in.value() / part_slots;
  return part < now_.rows.size() && now_.rows.at(part) ? *now_.rows.at(part) : none;
}

memory_store::row_map& memory_store::rows_to_change(slot in) {
  auto& part = now_.rows.at(in.value() / part_slots);
  if (part.use_count() != 1)
    part = std::make_shared<row_map>(rows_of(in));
  return *part;
}

std::optional<row> memory_store::get(slot_space in, std::string_view key) const {
  const auto& rows = rows_of(in.slot);
  auto found = rows.find(key_of_row{in, key});
  if (found == rows.end())
    return std::nullopt;
  return found->second;
}

void memory_store::scan(
  slot_space in, std::string_view from, const row_visitor& visit) const {
  const auto& rows = rows_of(in.slot);
  auto i = rows.lower_bound(key_of_row{in, from});
  while (i != rows.end() && i->first.first == in && visit(i->first.second, i->second))
    ++i;
}

std::unique_ptr<row_view> memory_store::snapshot() const {
  auto result = std::make_unique<memory_store>();
  result->now_.rows = now_.rows;
  return result;
}

expected<applied_state> memory_store::load() {
  auto result = now_.applied;
  for (const auto& [client, row] : now_.clients)
    result.dedup.restore(client, row);
  for (const auto& [node, row] : now_.nodes)
    result.dedup.restore(node, row);
  result.dedup.restore(now_.replies);
  return result;
}

error memory_store::apply(const apply_batch& batch) {
  for (const auto& x : batch.records) {
    TROUPE_ASSERT(x->at.seq == now_.applied.at.seq.next());
    if (!apply_one(*x))
      return fail(
        ec::corrupt, "a patch of " + to_string(x->at) + " does not fit its row");
    now_.applied.at = x->at;
  }
  for (const auto& [client, row] : batch.dedup.clients) {
    if (row)
      now_.clients.insert_or_assign(client, *row);
    else
      now_.clients.erase(client);
  }
  for (const auto& [node, row] : batch.dedup.nodes)
    now_.nodes.insert_or_assign(node, row);
  now_.replies = batch.dedup.limits.value_or(now_.replies);
  return {};
}

bool memory_store::apply_one(const record& x) {
  const auto bytes = encoded(x);
  // Two checksums with different seeds make 64 bits.
  auto low = crc32c(bytes, static_cast<std::uint32_t>(now_.digest));
  auto high = crc32c(bytes, static_cast<std::uint32_t>(now_.digest >> 32) ^ 0x5bd1e995U);
  now_.digest = std::uint64_t{high} << 32 | low;

  auto& epochs = now_.applied.epochs;
  if (epochs.empty() || epochs.back().at < x.at.at)
    epochs.push_back({x.at.at, x.at.seq});
  if (const auto* config = x.get_if<shard_config>())
    now_.applied.config = *config;
  now_.applied.slots.apply(x);
  if (const auto* dropped = dropped_by(x))
    for (auto part = dropped->first.value() / part_slots;
         part <= dropped->last.value() / part_slots; ++part)
      std::erase_if(
        rows_to_change(slot{static_cast<std::uint16_t>(part * part_slots)}),
        [&](const auto& each) { return dropped->contains(each.first.first.slot); });
  auto fits = true;
  for_each_change(x, [&](slot in, const effect_view& e) {
    fits = fits && change({in, e.space}, e);
  });
  return fits;
}

bool memory_store::change(slot_space in, const effect_view& x) {
  if (x.expire_at_ms != 0)
    now_.expiries.insert({x.expire_at_ms, {in, std::string{x.key}}});
  auto& rows = rows_to_change(in.slot);
  auto key = key_of_row{in, x.key};
  if (x.patch) {
    const auto found = rows.find(key);
    return found != rows.end() && apply_patch(x, found->second);
  }
  auto whole = x.copy();
  if (whole.value)
    rows.insert_or_assign(std::move(key), *std::move(whole.value));
  else if (ends_family(whole))
    rows.erase(
      rows.lower_bound(key), rows.lower_bound(key_of_row{in, family_after(whole.key)}));
  else
    rows.erase(key);
  return true;
}

std::uint64_t memory_store::next_expiry_ms() const {
  return now_.expiries.empty() ? no_expiry : now_.expiries.begin()->first;
}

expected<expired_rows>
memory_store::find_expired(std::uint64_t wall_ms, std::size_t count_max) {
  auto result = expired_rows{now_.applied.at.seq, {}};
  auto i = now_.expiries.begin();
  for (; count_max > 0 && i != now_.expiries.end() && i->first <= wall_ms; --count_max) {
    const auto& [time, place] = *i;
    const auto& rows = rows_of(place.in.slot);
    auto found = rows.find(key_of_row{place.in, place.key});
    if (found != rows.end() && found->second.expire_at_ms == time) {
      result.add(place, found->second);
      ++i;
    } else {
      i = now_.expiries.erase(i);
    }
  }
  result.has_more = i != now_.expiries.end() && i->first <= wall_ms;
  return result;
}

expected<position> memory_store::flush() {
  flushed_ = now_;
  return flushed_.applied.at;
}

expected<store_copy> memory_store::copy_to(const std::string& name) {
  if (copier_)
    return copier_(*this, name);
  return fail(ec::wrong_state, "a store in memory has no files to copy");
}

std::shared_ptr<memory_store> memory_store::clone() const {
  auto result = std::make_shared<memory_store>();
  result->now_ = result->flushed_ = now_;
  return result;
}

expected<store_copy>
memory_copies::write(disk& files, const std::string& path, const memory_store& from) {
  const auto number = from.digest();
  auto copy = from.clone();
  auto applied = copy->load();
  if (!applied)
    return std::move(applied.error());
  contents_.emplace(number, std::move(copy));
  if (auto why = files.make_directory(path))
    return why;
  auto bytes = std::array<std::byte, sizeof(number)>{};
  store_u64(bytes.data(), number);
  if (auto why = write_new(files, path + "/" + number_file, bytes))
    return why;
  for (std::uint64_t i = 0; i < file_count; ++i)
    if (
      auto why = write_new(files, path + "/" + rows_name(number, i), rows_of(number, i)))
      return why;
  return store_copy{applied->at, "simulated"};
}

expected<std::shared_ptr<const memory_store>>
memory_copies::read(disk& files, const std::string& path) const {
  const auto damaged = fail(ec::corrupt, path + ": the copy is damaged");
  const auto bytes = read_file(files, path + "/" + number_file, sizeof(std::uint64_t));
  if (!bytes || bytes->size() != sizeof(std::uint64_t))
    return damaged;
  const auto number = load_u64(bytes->data());
  const auto found = contents_.find(number);
  if (found == contents_.end())
    return damaged;
  for (std::uint64_t i = 0; i < file_count; ++i) {
    const auto rows = read_file(files, path + "/" + rows_name(number, i), file_bytes_max);
    if (!rows || *rows != rows_of(number, i))
      return damaged;
  }
  return found->second;
}

std::shared_ptr<const memory_store> memory_copies::find(const copy_list& x) const {
  return contents_.at(
    std::stoull(std::ranges::find_if(x.files, never_changes, &copied_file::name)->name));
}

} // namespace troupe::storage
