#include "storage/store/rocksdb_expiry.hpp"

#include "storage/model/row_scan.hpp"
#include "storage/model/store_rows.hpp"

#include <tuple>
#include <utility>
#include <vector>

namespace troupe::storage {

namespace {

std::string end_of_index() { return key_behind(own_key(own_row::expiry)); }

expiry_row entry_in(const rocksdb_rows& rows, std::string_view key) {
  auto result = expiry_row{};
  if (!read_own_key(key, result))
    rows.give_up(fail(ec::corrupt, "the key of an expiry time is malformed"));
  return result;
}

row_place place_of_row(std::string_view key) {
  return {*place_of(key), std::string{key_in_slot(key)}};
}

} // namespace

std::string expiry_key(std::uint64_t at_ms, std::string_view of_row) {
  return own_key(expiry_row{at_ms, place_of_row(of_row)});
}

bool is_expiry_key(std::string_view key) {
  static const auto prefix = own_key(own_row::expiry);
  return key.starts_with(prefix);
}

/// One search. It takes up to `count_max` entries from each source, and keeps the earliest rows.
class expiry_search::run {
public:
  run(const rocksdb_rows& rows, std::uint64_t wall_ms, std::size_t count_max)
      : rows_{&rows}, wall_ms_{wall_ms}, count_max_{count_max} {}

  /// Returns the key of the first entry that stays.
  std::optional<std::string> search_index(const std::string& from, change_buffer& open) {
    auto entries = std::vector<expiry_row>{};
    auto first = std::optional<std::string>{};
    // Without the buffers, which it would sort. They have only removed entries.
    const auto files = rocksdb_rows{rows_->files, rows_->failure};
    auto i = merged_iterator{files};
    for (auto is_valid = i.seek(from, end_of_index()); is_valid; is_valid = i.next()) {
      if (rows_->find_buffered(i.key()).is_known)
        continue;
      auto entry = entry_in(*rows_, i.key());
      if (entry.at_ms > wall_ms_ || entries.size() == count_max_) {
        stops_before(entry.at_ms);
        first = i.key();
        break;
      }
      entries.push_back(std::move(entry));
    }
    // Neighbours share the blocks of filters and indexes.
    std::sort(entries.begin(), entries.end(), [](const auto& a, const auto& b) {
      return a.of < b.of;
    });
    auto keys = std::vector<std::string>{};
    for (const auto& x : entries)
      keys.push_back(row_key(x.of.in, x.of.key));
    const auto views = std::vector<std::string_view>{keys.begin(), keys.end()};
    rows_->get_many(views, [&](std::size_t at, auto value) {
      auto key = own_key(entries[at]);
      if (!add_if_current(entries[at].at_ms, keys[at], value))
        open.remove(key);
      else if (!first || key < *first)
        first = std::move(key);
      return true;
    });
    return first;
  }

  // Outdated times do not count towards the limit, because they cost no read of a file.
  void search_buffer(change_buffer& in) {
    auto kept = std::vector<change_buffer::expiring_entry>{};
    while (kept.size() < count_max_) {
      const auto next = in.take_expiry(wall_ms_);
      if (!next)
        break;
      const auto key = next->what->key();
      if (add_if_current(next->at_ms, key, rows_->find_buffered(key).bytes))
        kept.push_back(*next);
    }
    if (const auto left = in.next_expiry_ms())
      stops_before(*left);
    for (const auto& x : kept)
      in.add_expiry(x);
  }

  [[nodiscard]] std::uint64_t next_ms() const { return next_ms_; }

  [[nodiscard]] expired_rows take() {
    std::sort(found_.begin(), found_.end(), [](const auto& a, const auto& b) {
      return std::tie(a.value.expire_at_ms, a.place)
             < std::tie(b.value.expire_at_ms, b.place);
    });
    auto result = expired_rows{};
    result.has_more = has_more_;
    for (auto& x : found_) {
      if (!result.rows.empty() && result.rows.back() == x.place)
        continue; // Two sources have it.
      if (result.rows.size() < count_max_)
        result.add(std::move(x.place), x.value);
      else
        result.has_more = true;
    }
    return result;
  }

private:
  struct expired_row {
    row_place place;
    row value; // With only as many bytes as name a family, unless it is a receipt.
  };

  // The master writes them again, with one record for each slot.
  static constexpr auto receipt_bytes_max = std::size_t{256} << 10;

  bool add_if_current(
    std::uint64_t at_ms, std::string_view key, std::optional<std::string_view> value) {
    if (!value)
      return false;
    auto start = rows_->row_of(value->substr(0, row_header_bytes + family_id_bytes));
    if (start.expire_at_ms != at_ms)
      return false;
    auto place = place_of_row(key);
    if (is_expiring_receipt(place, start)) {
      if (receipt_bytes_ >= receipt_bytes_max) {
        stops_before(at_ms);
        return true;
      }
      receipt_bytes_ += value->size();
      start = rows_->row_of(*value);
    }
    found_.push_back({std::move(place), std::move(start)});
    next_ms_ = std::min(next_ms_, at_ms);
    return true;
  }

  void stops_before(std::uint64_t at_ms) {
    next_ms_ = std::min(next_ms_, at_ms);
    has_more_ = has_more_ || at_ms <= wall_ms_;
  }

  const rocksdb_rows* rows_;
  std::uint64_t wall_ms_;
  std::size_t count_max_;
  std::vector<expired_row> found_;
  std::size_t receipt_bytes_ = 0;
  std::uint64_t next_ms_ = no_expiry;
  bool has_more_ = false;
};

space_set expiry_search::start(const rocksdb_rows& rows) {
  constexpr auto sample_count = 1'000; // Of a larger index, any space may have entries.
  auto result = space_set{};
  auto i = merged_iterator{rows};
  auto count = 0;
  for (auto is_valid = i.seek(own_key(own_row::expiry), end_of_index()); is_valid;
       is_valid = i.next()) {
    const auto entry = entry_in(rows, i.key());
    if (count == 0) {
      first_key_ = i.key();
      next_ms_ = entry.at_ms;
    }
    if (++count > sample_count)
      return result.set();
    result.set(index_of(entry.of.in.space));
  }
  return result;
}

void expiry_search::stored(const std::string& first_key) {
  if (!first_key_ || first_key < *first_key_)
    first_key_ = first_key;
}

expired_rows expiry_search::find(
  const rocksdb_rows& rows, change_buffer& open, change_buffer* flushing,
  std::uint64_t wall_ms, std::size_t count_max) {
  auto search = run{rows, wall_ms, count_max};
  if (first_key_)
    first_key_ = search.search_index(*first_key_, open);
  if (flushing != nullptr)
    search.search_buffer(*flushing);
  search.search_buffer(open);
  next_ms_ = search.next_ms();
  return search.take();
}

} // namespace troupe::storage
