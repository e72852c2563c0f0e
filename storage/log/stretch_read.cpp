#include "storage/log/stretch_read.hpp"

#include "storage/log/segment.hpp"
#include "storage/model/record_bytes.hpp"

#include <algorithm>

namespace troupe::storage {

expected<std::vector<record_ptr>> read_stretch(
  disk& files, const std::string& directory, const log_key& of, const stretch& from,
  lsn first) {
  const auto path = directory + "/" + segment_name(from.where.in);
  const auto file = files.open(path);
  if (!file)
    return file.error();
  auto bytes = byte_buffer(static_cast<std::size_t>(from.where.bytes()));
  const auto got = (*file)->read(from.where.begin, bytes);
  if (!got)
    return got.error();
  auto result = std::vector<record_ptr>{};
  auto next = first;
  auto why = error{};
  const auto take = [&](const found_frame& x) {
    const auto& header = x.header;
    const auto has_records
      = header.kind == frame_kind::records || header.kind == frame_kind::moved;
    if (
      header.of != of || !has_records || header.first.at != from.at || !x.payload
      || next < header.first.seq || header.last() < next)
      return;
    const auto some = decode_records(*x.payload);
    if (!some) {
      why = some.error();
      return;
    }
    for (const auto& record : *some)
      if (record->at.seq == next && next <= from.last) {
        result.push_back(record);
        next = next.next();
      }
  };
  scan_frames(byte_view{bytes}.first(*got), from.where.begin, from.where.in, take);
  if (why == ec::version_mismatch)
    return why;
  if (next != from.last.next())
    return fail(
      ec::corrupt, path + ": record " + to_string(next) + " of " + to_string(of)
                     + " has become unreadable");
  return result;
}

expected<std::vector<record_ptr>> read_stretches(
  disk& files, const std::string& directory, const log_key& of,
  std::span<const stretch> from, lsn first, std::size_t bytes_max) {
  auto result = std::vector<record_ptr>{};
  auto total = std::size_t{0};
  for (const auto& each : from) {
    const auto some
      = read_stretch(files, directory, of, each, std::max(first, each.first));
    if (!some)
      return some.error();
    for (const auto& x : *some) {
      result.push_back(x);
      total += bytes_of(*x);
      if (total >= bytes_max)
        return result;
    }
  }
  return result;
}

bool is_whole(
  disk& files, const std::string& path, const log_key& of, const stretch& from) {
  const auto file = files.open(path);
  if (!file)
    return false;
  auto bytes = byte_buffer(static_cast<std::size_t>(from.where.bytes()));
  const auto got = (*file)->read(from.where.begin, bytes);
  if (!got)
    return false;
  auto next = from.first;
  const auto take = [&](const found_frame& x) {
    const auto& header = x.header;
    const auto has_records
      = header.kind == frame_kind::records || header.kind == frame_kind::moved;
    if (
      has_records && header.of == of && header.first.at == from.at && x.payload
      && header.first.seq <= next && next <= header.last())
      next = header.last().next();
  };
  scan_frames(byte_view{bytes}.first(*got), from.where.begin, from.where.in, take);
  return next > from.last;
}

} // namespace troupe::storage
