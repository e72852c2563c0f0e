#include "storage/log/lost_records.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "storage/model/block.hpp"
#include "storage/model/record_bytes.hpp"
#include "storage/model/record_view.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <utility>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

constexpr auto record_ending = std::string_view{".rec"};
constexpr auto note_ending = std::string_view{".cut"};
constexpr auto dismissal_ending = std::string_view{".seen"};
constexpr auto lost_file_bytes_max = std::size_t{16} << 20;

std::string_view ending_of(lost_fate x) {
  return x == lost_fate::has_run ? ".ran" : ".unacked";
}

std::string lost_path(const std::string& directory) { return directory + "/lost+found"; }

std::string lost_path_of(const std::string& shards_folder, const log_key& of) {
  return lost_path(
    shards_folder + "/shard-" + to_string(of.shard) + "-" + to_string(of.replica));
}

std::string lost_name(const position& x, std::string_view ending) {
  return (to_string(x.at) + "-" + to_string(x.seq)).append(ending);
}

/// Reads two numbers with a hyphen between them, up to the end of `text`.
template <class First, class Second>
bool read_pair(std::string_view text, First& first, Second& second) {
  const auto left = take_number<std::uint64_t>(text);
  if (!left || !text.starts_with('-'))
    return false;
  const auto right = parse_number<std::uint64_t>(text.substr(1));
  first = First{static_cast<typename First::rep>(*left)};
  second = Second{static_cast<typename Second::rep>(right.value_or(0))};
  return right.has_value();
}

std::optional<position> position_in(std::string_view name, std::string_view ending) {
  auto result = position{};
  if (!name.ends_with(ending))
    return std::nullopt;
  name.remove_suffix(ending.size());
  return read_pair(name, result.at, result.seq) ? std::optional{result} : std::nullopt;
}

expected<record_ptr> read_record(disk& files, const std::string& path) {
  const auto bytes = read_sealed(files, path, lost_file_bytes_max);
  return bytes ? decode_record(*bytes) : expected<record_ptr>{bytes.error()};
}

/// The time in a note; 0 if it is unreadable.
std::uint64_t time_in(disk& files, const std::string& path) {
  const auto bytes = read_sealed(files, path, lost_file_bytes_max);
  return bytes && bytes->size() == sizeof(std::uint64_t) ? load_u64(bytes->data()) : 0;
}

/// Writes a file that has its name only when it is complete.
error write_whole(disk& files, const std::string& path, byte_view bytes) {
  const auto beside = path + ".tmp";
  auto file = files.create(beside);
  if (!file)
    return std::move(file.error());
  if (auto failure = (*file)->write(0, seal(bytes)))
    return failure;
  if (auto failure = (*file)->sync())
    return failure;
  return files.rename(beside, path);
}

error add_ranges(
  disk& files, const std::string& directory, const log_key& of,
  std::vector<lost_range>& result) {
  const auto names = files.list(directory);
  if (!names)
    return names.error() == ec::not_found ? error{} : names.error();
  auto found = std::map<position, bool>{}; // True for the last record of a range.
  for (const auto& name : *names) {
    if (const auto record = position_in(name, record_ending))
      found.try_emplace(*record);
    else if (const auto last = position_in(name, note_ending))
      found[*last] = true;
  }
  const auto is_partial = has_element(*names, keep_store_name);
  auto range = std::optional<lost_range>{};
  const auto end_range = [&] {
    if (!range)
      return;
    range->dismissed
      = std::ranges::binary_search(*names, lost_name(range->last, dismissal_ending));
    result.push_back(*std::exchange(range, std::nullopt));
  };
  for (const auto& [at, ends_range] : found) {
    if (range && range->last.seq.next() != at.seq)
      end_range();
    if (!range)
      range = lost_range{.of = of, .first = at, .last = at, .is_partial = is_partial};
    range->last = at;
    if (!ends_range)
      continue;
    range->cut_ms = time_in(files, directory + "/" + lost_name(at, note_ending));
    end_range();
  }
  end_range();
  return {};
}

} // namespace

std::optional<log_key> replica_of_directory(std::string_view name) {
  constexpr auto prefix = std::string_view{"shard-"};
  auto result = log_key{};
  if (
    !name.starts_with(prefix)
    || !read_pair(name.substr(prefix.size()), result.shard, result.replica))
    return std::nullopt;
  return result;
}

error save_lost_records(
  disk& files, const std::string& directory, std::span<const record_ptr> records) {
  if (!files.list(lost_path(directory))) { // Somebody has removed it.
    if (auto failure = files.make_directory(lost_path(directory)))
      return failure;
    if (auto failure = files.sync_directory(directory))
      return failure;
  }
  for (const auto& x : records)
    if (
      auto failure = write_whole(
        files, lost_path(directory) + "/" + lost_name(x->at, record_ending), encoded(*x)))
      return failure;
  return {};
}

error note_lost_records(
  disk& files, const std::string& directory, const position& last, wall_point now) {
  const auto lost = lost_path(directory);
  auto time = std::array<std::byte, sizeof(std::uint64_t)>{};
  store_u64(time.data(), to_wall_ms(now));
  if (auto failure = write_whole(files, lost + "/" + lost_name(last, note_ending), time))
    return failure;
  return files.sync_directory(lost);
}

expected<std::vector<record_ptr>>
read_lost_records(disk& files, const std::string& directory) {
  const auto lost = lost_path(directory);
  const auto names = files.list(lost);
  if (!names)
    return names.error();
  auto result = std::vector<record_ptr>{};
  for (const auto& name : *names) {
    if (!name.ends_with(record_ending))
      continue; // A note, or a crash left it unfinished.
    auto one = read_record(files, fmt::format("{}/{}", lost, name));
    if (!one)
      return std::move(one.error());
    result.push_back(std::move(*one));
  }
  return result;
}

expected<std::vector<lost_range>>
list_lost_records(disk& files, const std::string& shards_folder) {
  const auto names = files.list(shards_folder);
  if (!names)
    return names.error();
  auto result = std::vector<lost_range>{};
  for (const auto& name : *names) {
    const auto of = replica_of_directory(name);
    if (!of)
      continue;
    if (
      auto failure = add_ranges(
        files, lost_path(fmt::format("{}/{}", shards_folder, name)), *of, result))
      return failure;
  }
  std::ranges::stable_sort(result, {}, &lost_range::cut_ms);
  return result;
}

expected<std::vector<record_ptr>> read_lost_range(
  disk& files, const std::string& shards_folder, const lost_range& range, lsn first,
  std::size_t count_max) {
  const auto directory = lost_path_of(shards_folder, range.of);
  auto result = std::vector<record_ptr>{};
  auto at = range.first.at;
  for (auto seq = std::max(first, range.first.seq);
       seq <= range.last.seq && result.size() < count_max; seq = seq.next()) {
    // A record has the epoch of the one before it, or a later one.
    auto one = read_record(files, directory + "/" + lost_name({at, seq}, record_ending));
    while (!one && one.error() == ec::not_found && at < range.last.at) {
      at = at.next();
      one = read_record(files, directory + "/" + lost_name({at, seq}, record_ending));
    }
    if (!one)
      return std::move(one.error());
    result.push_back(std::move(*one));
  }
  return result;
}

expected<record_ptr> read_lost_record(
  disk& files, const std::string& shards_folder, const lost_range& range, lsn seq) {
  const auto one = read_lost_range(files, shards_folder, range, seq, 1);
  return one ? expected<record_ptr>{one->at(0)} : one.error();
}

bool changes_data(const record& x) {
  const auto write = write_in(x);
  if (!write)
    return x.get_if<slot_move_record>() != nullptr;
  const auto is_clean_up = is_masters_own(write->request);
  auto result = false;
  for (const auto& e : write->effects) {
    const auto is_metric = e.space == space::app && e.key.starts_with('m');
    // Later records of the slot may build on the expiry of a Redis key.
    const auto is_redis = e.space == space::keys || e.space == space::fields;
    result = result || is_redis || !(is_metric || is_clean_up);
  }
  return result;
}

error note_lost_fates(
  disk& files, const std::string& shards_folder, const log_key& of,
  const lost_fates& added) {
  const auto directory = lost_path_of(shards_folder, of);
  for (const auto& [at, fate] : added)
    if (auto file = files.create(directory + "/" + lost_name(at, ending_of(fate))); !file)
      return std::move(file.error());
  return added.empty() ? error{} : files.sync_directory(directory);
}

expected<lost_fates>
read_lost_fates(disk& files, const std::string& shards_folder, const log_key& of) {
  const auto names = files.list(lost_path_of(shards_folder, of));
  if (!names)
    return names.error();
  auto result = lost_fates{};
  for (const auto& name : *names)
    for (const auto fate : {lost_fate::has_run, lost_fate::unacknowledged})
      if (const auto at = position_in(name, ending_of(fate)))
        result.emplace(*at, fate);
  return result;
}

std::uint64_t
count_missed(disk& files, const std::string& shards_folder, const lost_range& range) {
  if (range.dismissed)
    return 0;
  const auto fates = read_lost_fates(files, shards_folder, range.of);
  if (!fates || range.is_partial)
    return range.size();
  auto result = std::uint64_t{0};
  for (auto seq = range.first.seq; seq <= range.last.seq; seq = seq.next()) {
    const auto one = read_lost_record(files, shards_folder, range, seq);
    if (const auto write = one ? write_in(**one) : std::nullopt;
        write && is_masters_own(write->request))
      continue; // The next master deletes expired keys by itself.
    if (!one || (changes_data(**one) && !fates->contains((*one)->at)))
      ++result;
  }
  return result;
}

error dismiss_lost_range(
  disk& files, const std::string& shards_folder, const lost_range& range) {
  const auto directory = lost_path_of(shards_folder, range.of);
  return replace_file(
    files, directory + "/" + lost_name(range.last, dismissal_ending), {});
}

std::string lost_export_path(const std::string& shards_folder, const lost_range& range) {
  return lost_path_of(shards_folder, range.of) + "/" + lost_name(range.last, ".jsonl");
}

} // namespace troupe::storage
