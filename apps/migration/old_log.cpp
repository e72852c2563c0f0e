#include "apps/migration/old_log.hpp"

#include "actors/base/text.hpp"
#include "storage/model/block.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::migration {

namespace {

using storage::position;

constexpr auto any_size = std::numeric_limits<std::size_t>::max();
constexpr auto old_header_bytes = std::size_t{512};
constexpr auto old_frame_header_bytes = std::size_t{48};
constexpr auto old_alignment = std::size_t{8};
constexpr auto old_hard_slot_bytes = std::size_t{4'096};

/// What the next frame must continue.
struct chain_link {
  position end;
  std::uint32_t crc = 0;

  friend bool operator==(const chain_link&, const chain_link&) = default;
};

struct old_frame {
  position first;
  std::uint32_t count = 0;
  std::uint32_t crc = 0;
  chain_link previous;
  lsn synced_hint;
  byte_view payload;
  std::size_t bytes = 0; ///< With header and padding.
};

/// Each checksum of a segment continues this one, so frames from an earlier use of its file
/// are invalid.
std::uint32_t seed_of(std::uint64_t segment) {
  auto bytes = std::array<std::byte, 8>{};
  store_u64(bytes.data(), segment);
  return crc32c(bytes);
}

std::optional<std::uint64_t> segment_in(std::string_view name) {
  constexpr auto digits = std::size_t{20};
  if (name.size() <= digits || name.substr(digits) != ".seg")
    return std::nullopt;
  return parse_number<std::uint64_t>(name.substr(0, digits));
}

std::optional<chain_link> base_of(byte_view bytes, std::uint64_t segment) {
  if (bytes.size() < old_header_bytes || as_text(bytes.first(8)) != "troupelg")
    return std::nullopt;
  const auto* in = bytes.data();
  const auto crc
    = crc32c(bytes.subspan(16, 28), crc32c(bytes.first(12), seed_of(segment)));
  if (load_u32(in + 8) != 1 || load_u32(in + 12) != crc || load_u64(in + 16) != segment)
    return std::nullopt;
  return chain_link{
    {epoch{load_u64(in + 24)}, lsn{load_u64(in + 32)}}, load_u32(in + 40)};
}

/// @pre `bytes` is at least as long as a header.
std::optional<old_frame> frame_at(byte_view bytes, std::uint32_t seed) {
  const auto* in = bytes.data();
  auto result = old_frame{};
  result.count = load_u32(in + 40);
  if (result.count == 0)
    return std::nullopt;
  const auto length = old_frame_header_bytes + load_u32(in);
  result.bytes = (length + old_alignment - 1) / old_alignment * old_alignment;
  result.crc = load_u32(in + 4);
  result.first = {epoch{load_u64(in + 16)}, lsn{load_u64(in + 8)}};
  result.previous
    = {{epoch{load_u64(in + 24)}, lsn{result.first.seq.value() - 1}}, load_u32(in + 44)};
  result.synced_hint = lsn{load_u64(in + 32)};
  // The checksum comes last, because it is the expensive test.
  if (
    result.bytes > bytes.size() || result.previous.end.at > result.first.at
    || crc32c(bytes.subspan(8, length - 8), crc32c(bytes.first(4), seed)) != result.crc)
    return std::nullopt;
  result.payload = bytes.subspan(old_frame_header_bytes, length - old_frame_header_bytes);
  return result;
}

/// Follows the chain of frames through the segments.
class chain_reader {
public:
  explicit chain_reader(const old_records_visitor& visit) : visit_{&visit} {}

  [[nodiscard]] error take_segment(byte_view bytes, std::uint64_t number) {
    const auto header = base_of(bytes, number);
    ended_ = ended_ || !header || (base_ && *header != last_);
    if (!ended_ && !base_) {
      base_ = header->end;
      last_ = *header;
    }
    const auto seed = seed_of(number);
    auto whole = !ended_;
    // Frames behind the end still say how far the log was durable.
    for (auto at = old_header_bytes; at + old_frame_header_bytes <= bytes.size();) {
      const auto frame = frame_at(bytes.subspan(at), seed);
      whole = whole && !unreadable_ && frame && frame->previous == last_;
      if (frame)
        synced_hint_ = std::max(synced_hint_, frame->synced_hint);
      if (whole)
        if (auto failure = take_frame(*frame))
          return failure;
      at += frame ? frame->bytes : old_alignment;
    }
    return {};
  }

  /// Sets the positions and the damage. `synced_hint` is that of HARD.
  void finish(old_log& out, lsn synced_hint) const {
    out.base = base_.value_or(position{});
    out.end = last_.end;
    const auto durable = std::max(synced_hint, synced_hint_);
    if (!base_)
      out.damage = fail(ec::corrupt, "the log has no readable first segment");
    else if (unreadable_)
      out.damage = unreadable_;
    else if (out.end.seq < durable)
      out.damage = fail(
        ec::corrupt, fmt::format(
                       "the log can be read up to record {}, but was durable up to {}",
                       out.end.seq.value(), durable.value()));
  }

private:
  [[nodiscard]] error take_frame(const old_frame& x) {
    auto records = decode_old_batch(x.payload, x.first);
    if (!records || records->size() != x.count) {
      unreadable_ = records ? fail(ec::corrupt, "a frame has a wrong number of records")
                            : records.error();
      return {};
    }
    last_ = {records->back().at, x.crc};
    return (*visit_)(x.previous.end, std::move(*records));
  }

  const old_records_visitor* visit_;
  std::optional<position> base_;
  chain_link last_;
  bool ended_ = false; // A segment did not continue the chain.
  lsn synced_hint_;
  error unreadable_;
};

/// Returns the newer one of the two slots. The other one may be torn.
expected<std::optional<old_hard_state>> read_hard(disk& files, const std::string& path) {
  auto result = std::optional<old_hard_state>{};
  const auto bytes = read_file(files, path, any_size);
  if (!bytes && bytes.error() != ec::not_found)
    return bytes.error();
  for (auto at = std::size_t{0}; bytes && at < bytes->size(); at += old_hard_slot_bytes)
    if (const auto block = storage::unseal(byte_view{*bytes}.subspan(at)))
      if (const auto found = decode_old_hard_state(*block))
        if (!result || found->generation > result->generation)
          result = *found;
  return result;
}

} // namespace

expected<old_log> read_old_log(
  disk& files, const std::string& directory, const old_records_visitor& visit) {
  const auto hard = read_hard(files, directory + "/HARD");
  if (!hard)
    return hard.error();
  const auto names = files.list(directory + "/log");
  if (!names && names.error() != ec::not_found)
    return names.error();
  auto chain = chain_reader{visit};
  for (const auto& name : names ? *names : std::vector<std::string>{}) {
    const auto number = segment_in(name);
    if (!number)
      continue;
    const auto bytes
      = read_file(files, fmt::format("{}/log/{}", directory, name), any_size);
    if (!bytes)
      return bytes.error();
    if (auto failure = chain.take_segment(*bytes, *number))
      return failure;
  }
  auto result = old_log{};
  const auto vote = hard->value_or(old_hard_state{});
  chain.finish(result, vote.synced_hint);
  result.hard = vote.state;
  if (!*hard)
    result.damage = fail(ec::corrupt, "the file HARD is missing or damaged");
  else if (result.end.at > result.hard.at)
    result.damage = fail(ec::corrupt, "the log is of a later epoch than HARD");
  return result;
}

expected<byte_buffer> read_old_block(disk& files, const std::string& path) {
  const auto block = read_file(files, path, any_size);
  if (!block)
    return block.error();
  const auto bytes = storage::unseal(*block);
  if (!bytes)
    return fail(ec::corrupt, fmt::format("{}: {}", path, sentence_of(bytes.error())));
  return byte_buffer{bytes->begin(), bytes->end()};
}

} // namespace troupe::migration
