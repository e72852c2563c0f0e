#include "storage/store/rocksdb_iterator.hpp"

#include "storage/model/row_census.hpp"
#include "storage/store/rocksdb_failure.hpp"
#include "storage/store/rocksdb_read_watch.hpp"

#include <string>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

// Disks do not read ahead backwards. So a census follows while its blocks are in the page cache.
constexpr auto census_step_bytes = std::size_t{4} << 20;

rocksdb::ReadOptions reading_once(const rocksdb::Snapshot* snapshot) {
  auto result = rocksdb::ReadOptions{};
  result.snapshot = snapshot;
  result.fill_cache = false;
  return result;
}

} // namespace

template <class Step>
void checked_iterator::watching(const Step& step) {
  const auto watch = read_watch{};
  step();
  if (const auto* found = watch.failure(); found != nullptr && failure_.ok())
    failure_ = *found;
}

checked_iterator::checked_iterator(rocksdb::DB& of, const rocksdb::ReadOptions& how) {
  watching([&] { rows_.reset(of.NewIterator(how)); });
}

void checked_iterator::seek(std::string_view key) {
  watching([&] { rows_->Seek(key); });
}

void checked_iterator::seek_last() {
  watching([this] { rows_->SeekToLast(); });
}

void checked_iterator::next() {
  watching([this] { rows_->Next(); });
}

void checked_iterator::previous() {
  watching([this] { rows_->Prev(); });
}

rocksdb::Status visit_backwards(
  rocksdb::DB& rows, const rocksdb::Snapshot* snapshot, std::string_view from,
  std::string_view end,
  const std::function<void(std::string_view key, std::string_view value)>& visit) {
  const auto lower = rocksdb::Slice{from};
  const auto upper = rocksdb::Slice{end};
  auto how = reading_once(snapshot);
  how.iterate_lower_bound = &lower;
  how.iterate_upper_bound = end.empty() ? nullptr : &upper;
  auto i = checked_iterator{rows, how};
  for (i.seek_last(); i.is_valid(); i.previous())
    visit(i.key(), i.value());
  return i.status();
}

error visit_all_rows(
  rocksdb::DB& rows, const rocksdb::Snapshot* snapshot,
  const std::function<error(std::string_view key, std::string_view value)>& visit) {
  auto from = std::string{};
  auto i = checked_iterator{rows, reading_once(snapshot)};
  i.seek(from);
  do {
    auto visited = row_census{};
    for (auto bytes = std::size_t{0}; i.is_valid() && bytes < census_step_bytes;
         i.next()) {
      visited.add(i.key(), i.value());
      bytes += i.key().size() + i.value().size();
      if (auto why = visit(i.key(), i.value()))
        return why;
    }
    if (auto why = to_error(i.status(), rows.GetName()))
      return why;
    const auto end = i.is_valid() ? i.key() : std::string_view{};
    auto counted = row_census{};
    const auto count = [&](auto key, auto value) { counted.add(key, value); };
    if (
      auto why
      = to_error(visit_backwards(rows, snapshot, from, end, count), rows.GetName()))
      return why;
    if (counted != visited)
      return fail(
        ec::corrupt, fmt::format(
                       "{}: two reads of the same keys differ, with {} and {} rows",
                       rows.GetName(), visited.count, counted.count));
    from = end;
  } while (i.is_valid());
  return {};
}

} // namespace troupe::storage
