#include "storage/repository/shard_rows.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/sip_hash.hpp"
#include "storage/model/store_rows.hpp"
#include "storage/objects/sha256.hpp"
#include "storage/repository/cipher.hpp"
#include "storage/repository/series.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

// The rows of a shard in a backup: entries sorted by key, as a stream of bytes cut into pieces.
//
// An entry is `[size of key][size of value + 1][key][value]`, with sizes as varints of Protobuf. A
// deletion has 0 as its second number. Pieces are cut at any byte, so no row is too large for them.

/// None: a deletion.
using entry_value = std::optional<std::string_view>;

class entry_writer {
public:
  using piece_sink = std::function<error(std::string_view)>;

  entry_writer(std::size_t piece_bytes, piece_sink sink)
      : piece_bytes_{piece_bytes}, sink_{std::move(sink)} {}

  [[nodiscard]] error add(std::string_view key, entry_value value);

  /// Hands over the last piece, unless it is empty.
  [[nodiscard]] error flush();

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

private:
  std::size_t piece_bytes_;
  piece_sink sink_;
  std::string piece_;
  std::uint64_t bytes_ = 0;
};

/// Holds one piece and one entry in memory.
class entry_reader {
public:
  using piece_source = std::function<expected<std::string>(std::size_t number)>;

  entry_reader(std::size_t piece_count, piece_source source)
      : piece_count_{piece_count}, source_{std::move(source)} {}

  /// Goes to the next entry, at first to the first one.
  [[nodiscard]] error next();

  [[nodiscard]] bool has_ended() const { return has_ended_; }
  [[nodiscard]] const std::string& key() const { return key_; }
  [[nodiscard]] const std::string& value() const { return value_; }
  [[nodiscard]] bool is_deletion() const { return is_deletion_; }

private:
  [[nodiscard]] error take(std::uint64_t count, std::string& out);
  [[nodiscard]] error take_number(std::uint64_t& out);

  std::size_t piece_count_;
  piece_source source_;
  std::size_t next_piece_ = 0;
  std::string piece_;
  std::size_t offset_ = 0;
  std::string key_;
  std::string value_;
  bool is_deletion_ = false;
  bool has_ended_ = false;
};

/// The rows that layers yield together. For each key, the last layer that has an entry counts.
class merged_layers : public noncopyable {
public:
  explicit merged_layers(std::vector<entry_reader> layers) : layers_{std::move(layers)} {}

  /// Goes to the next row, at first to the first one. Cost: O(layers).
  [[nodiscard]] error next();

  /// Null at the end.
  [[nodiscard]] const entry_reader* row() const { return row_; }

private:
  std::vector<entry_reader> layers_;
  entry_reader* row_ = nullptr;
  bool has_begun_ = false;
};

/// The two numbers before key and value.
std::string entry_head(std::string_view key, entry_value value) {
  auto result = std::string{};
  for (auto number : {key.size(), value ? value->size() + 1 : 0}) {
    for (; number >= 0x80; number >>= 7U)
      result += static_cast<char>((number & 0x7fU) | 0x80U);
    result += static_cast<char>(number);
  }
  return result;
}

error entry_writer::add(std::string_view key, entry_value value) {
  const auto head = entry_head(key, value);
  for (auto rest : {std::string_view{head}, key, value.value_or(std::string_view{})}) {
    bytes_ += rest.size();
    while (!rest.empty()) {
      const auto part = rest.substr(0, piece_bytes_ - piece_.size());
      piece_ += part;
      rest.remove_prefix(part.size());
      if (auto why = piece_.size() == piece_bytes_ ? flush() : error{})
        return why;
    }
  }
  return {};
}

error entry_writer::flush() {
  auto why = piece_.empty() ? error{} : sink_(piece_);
  piece_.clear();
  return why;
}

error entry_reader::take(std::uint64_t count, std::string& out) {
  out.clear();
  while (out.size() < count) {
    if (offset_ == piece_.size()) {
      if (next_piece_ == piece_count_)
        return fail(ec::corrupt, "the rows of the backup end within an entry");
      auto piece = source_(next_piece_++);
      if (!piece)
        return piece.error();
      piece_ = std::move(*piece);
      offset_ = 0;
    }
    const auto size
      = std::min<std::uint64_t>(count - out.size(), piece_.size() - offset_);
    out.append(piece_, offset_, size);
    offset_ += size;
  }
  return {};
}

error entry_reader::take_number(std::uint64_t& out) {
  auto octet = std::string{};
  out = 0;
  for (auto shift = 0U; shift < 35; shift += 7) {
    if (auto why = take(1, octet))
      return why;
    const auto bits = std::uint64_t{static_cast<unsigned char>(octet.front())};
    out |= (bits & 0x7fU) << shift;
    if (bits < 0x80)
      return {};
  }
  return fail(ec::corrupt, "a row of the backup has an impossible size");
}

error entry_reader::next() {
  has_ended_ = offset_ == piece_.size() && next_piece_ == piece_count_;
  if (has_ended_)
    return {};
  auto key_size = std::uint64_t{0};
  auto value_mark = std::uint64_t{0};
  if (auto why = take_number(key_size))
    return why;
  if (auto why = take_number(value_mark))
    return why;
  if (auto why = take(key_size, key_))
    return why;
  is_deletion_ = value_mark == 0;
  return take(is_deletion_ ? 0 : value_mark - 1, value_);
}

error merged_layers::next() {
  do {
    const auto is_first = !std::exchange(has_begun_, true);
    // The layer of the present row is the last one with its key, so it moves after the others.
    for (auto& x : layers_) {
      if (is_first || (row_ != nullptr && !x.has_ended() && x.key() == row_->key()))
        if (auto why = x.next())
          return why;
      if (&x == row_)
        break;
    }
    row_ = nullptr;
    for (auto& x : layers_)
      if (!x.has_ended() && (row_ == nullptr || x.key() <= row_->key()))
        row_ = &x;
  } while (row_ != nullptr && row_->is_deletion());
  return {};
}

/// After so many pieces, an upload records how far it is.
constexpr auto checkpoint_pieces = std::size_t{16};

/// Of all rows of a shard, as if they were one layer.
struct rows_summary {
  sha256_hash checksum{};
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;

  void add(std::string_view key, std::string_view value) {
    const auto head = entry_head(key, value);
    for (const auto part : {std::string_view{head}, key, value}) {
      checksum.add(part);
      bytes += part.size();
    }
    ++count;
  }
};

/// @pre `from` and `index` outlive the readers.
std::vector<entry_reader> readers_of(
  const series& from, shard_id shard, const shard_index& index,
  std::vector<stored_piece> row_layer::*which, const download_progress& progress) {
  auto result = std::vector<entry_reader>{};
  for (const auto& layer : index.layers)
    result.emplace_back(
      (layer.*which).size(), [&from, &layer, shard, which, progress](std::size_t number) {
        const auto& piece = (layer.*which)[number];
        if (progress)
          progress(piece.bytes);
        return from.read_piece(layer.backup, shard, piece.sha256);
      });
  return result;
}

expected<shard_index>
parent_layers(const series& in, const backup_run& run, shard_id shard) {
  if (run.parent.empty())
    return shard_index{};
  const auto list = in.read_list(run.parent);
  if (!list)
    return list.error();
  const auto before = std::ranges::find(list->shards, shard, &stored_shard::shard);
  if (before == list->shards.end())
    return shard_index{};
  auto result = in.read_index(run.parent, *before);
  if (result)
    result->layers.resize(layers_to_keep(*result));
  return result;
}

/// Prefers what an earlier attempt has uploaded. Any layers will do, because the new one has all
/// rows that differ from them.
expected<shard_index>
latest_layers(const series& in, const backup_run& run, shard_id shard) {
  const auto own = in.sizes_in(in.pieces_folder(run.name, shard));
  if (!own)
    return own.error();
  if (const auto name = in.checkpoint_of(run.name, shard); own->contains(name)) {
    const auto text = in.read(name);
    if (!text)
      return text.error();
    auto found = parse_shard_index(*text);
    const auto is_allowed
      = [&](const row_layer& x) { return x.backup == run.name || !run.parent.empty(); };
    if (
      found && found->layers.size() < row_layers_max
      && std::ranges::all_of(found->layers, is_allowed))
      return found;
  }
  return parent_layers(in, run, shard);
}

/// Returns the layers to build on. Fails with ec::corrupt if the store lacks one of their objects.
expected<shard_index> base_of(const series& in, const backup_run& run, shard_id shard) {
  auto result = latest_layers(in, run, shard);
  if (!result)
    return result;
  auto present = object_sizes{};
  for (const auto& layer : result->layers) {
    auto more = in.sizes_in(in.pieces_folder(layer.backup, shard));
    if (!more)
      return more.error();
    present.merge(*more);
  }
  if (auto why = in.check_present(in.pieces_of(*result, shard), present))
    return why;
  return result;
}

class layer_upload {
public:
  layer_upload(const series& to, const backup_run& run, shard_id shard, shard_index base)
      : to_{&to}, shard_{shard}, base_{std::move(base)}, layer_{run.name},
        old_{readers_of(to, shard, base_, &row_layer::digests, {})},
        rows_{to.in().piece_bytes, sink_for(layer_.rows)}, digests_{
                                                             to.in().piece_bytes,
                                                             sink_for(layer_.digests)} {
    // With a secret key, no client can choose a new value that has the digest of the old one.
    const auto bytes = keyed_hash(to.in().key, "digest");
    digest_key_
      = {load_u64(as_bytes(bytes).data()), load_u64(as_bytes(bytes).data() + 8)};
  }

  expected<stored_shard> run(const raw_row_source& source) {
    auto present = to_->sizes_in(to_->pieces_folder(layer_.backup, shard_));
    if (!present)
      return present.error();
    present_ = std::move(*present);
    if (auto why = next_old())
      return why;
    if (auto why = source([this](auto key, auto value) { return compare(key, value); }))
      return why;
    if (auto why = delete_before(std::nullopt))
      return why;
    if (auto why = write_checkpoint())
      return why;
    return write_index();
  }

  [[nodiscard]] bool has_damaged_base() const { return has_damaged_base_; }

private:
  entry_writer::piece_sink sink_for(std::vector<stored_piece>& list) {
    return [this, &list](std::string_view content) -> error {
      auto piece = store(content);
      if (!piece)
        return piece.error();
      list.push_back(std::move(*piece));
      return {};
    };
  }

  /// An earlier attempt for the same backup may have uploaded the piece.
  expected<stored_piece> store(std::string_view content) {
    const auto checksum = sha256_of(content);
    const auto name = to_->piece_of(layer_.backup, shard_, checksum);
    if (!present_.contains(name)) {
      const auto bytes = to_->write(name, content);
      if (!bytes)
        return bytes.error();
      present_[name] = *bytes;
    }
    return stored_piece{checksum, present_[name]};
  }

  error next_old() {
    auto why = old_.next();
    has_damaged_base_ = why && is_damage(why);
    return why;
  }

  error add(std::string_view key, entry_value value, entry_value digest) {
    if (auto why = rows_.add(key, value))
      return why;
    if (auto why = digests_.add(key, digest))
      return why;
    return layer_.rows.size() < checkpoint_at_ ? error{} : write_checkpoint();
  }

  /// Uploads the entries so far. They are a valid layer, on which another attempt can build.
  error write_checkpoint() {
    for (auto* writer : {&rows_, &digests_})
      if (auto why = writer->flush())
        return why;
    layer_.plain_bytes = rows_.bytes();
    checkpoint_at_ = layer_.rows.size() + checkpoint_pieces;
    if (layer_.rows.size() < 2) // Not worth a request.
      return {};
    const auto written
      = to_->write(to_->checkpoint_of(layer_.backup, shard_), to_text(present_index()));
    return written ? error{} : written.error();
  }

  [[nodiscard]] shard_index present_index() const {
    auto result = shard_index{summary_.bytes, base_.layers};
    if (!layer_.rows.empty())
      result.layers.push_back(layer_);
    return result;
  }

  /// Without a key: all old rows that are left.
  error delete_before(std::optional<std::string_view> key) {
    while (old_.row() != nullptr && (!key || old_.row()->key() < *key)) {
      if (auto why = add(old_.row()->key(), std::nullopt, std::nullopt))
        return why;
      if (auto why = next_old())
        return why;
    }
    return {};
  }

  error compare(std::string_view key, std::string_view value) {
    summary_.add(key, value);
    if (summary_.bytes >= next_question_at_) { // Unchanged rows cause few requests.
      next_question_at_ = summary_.bytes + to_->in().piece_bytes;
      if (auto why = to_->check_wanted())
        return why;
    }
    if (auto why = delete_before(key))
      return why;
    auto digest = std::array<std::byte, 8>{};
    store_u64(digest.data(), sip_hash(digest_key_, value));
    const auto is_known = old_.row() != nullptr && old_.row()->key() == key;
    if (!is_known || old_.row()->value() != as_text(digest))
      if (auto why = add(key, value, as_text(digest)))
        return why;
    return is_known ? next_old() : error{};
  }

  expected<stored_shard> write_index() {
    const auto index = present_index();
    auto result = stored_shard{
      .shard = shard_,
      .row_count = summary_.count,
      .rows_sha256 = summary_.checksum.finish()};
    const auto stored = store(to_text(index));
    if (!stored)
      return stored.error();
    result.index_sha256 = stored->sha256;
    result.bytes = result.uploaded_bytes = stored->bytes;
    for (const auto& [name, bytes] : to_->pieces_of(index, shard_)) {
      result.bytes += bytes;
      result.uploaded_bytes += present_.contains(name) ? bytes : 0;
    }
    return result;
  }

  const series* to_;
  shard_id shard_;
  shard_index base_;
  row_layer layer_;
  merged_layers old_;
  entry_writer rows_;
  entry_writer digests_;
  sip_key digest_key_{};
  object_sizes present_;
  rows_summary summary_;
  std::size_t checkpoint_at_ = checkpoint_pieces;
  std::uint64_t next_question_at_ = 0;
  bool has_damaged_base_ = false;
};

} // namespace

std::size_t layers_to_keep(const shard_index& parent) {
  const auto& layers = parent.layers;
  auto above = std::uint64_t{0};
  for (const auto& x : layers)
    above += x.plain_bytes;
  if (
    above > 2 * parent.live_bytes) // More than half of a restore would be outdated rows.
    return 0;
  if (layers.size() < row_layers_max)
    return layers.size();
  // A layer is replaced when those above it are as large, so a row is rarely uploaded again.
  above -= layers.front().plain_bytes;
  for (auto i = std::size_t{1}; i + 2 < row_layers_max; ++i) {
    above -= layers[i].plain_bytes;
    if (layers[i].plain_bytes <= above)
      return i;
  }
  return row_layers_max - 2;
}

expected<stored_shard> upload_rows(
  const repository& to, const backup_run& run, shard_id shard,
  const raw_row_source& rows) {
  const auto own = series{to, run.cluster_id};
  if (auto why = own.check_running(run.name))
    return why;
  auto base = base_of(own, run, shard);
  if (!base && !is_damage(base.error()))
    return base.error();
  if (base) {
    auto upload = layer_upload{own, run, shard, std::move(*base)};
    if (auto result = upload.run(rows); !upload.has_damaged_base())
      return result;
  }
  return layer_upload{own, run, shard, {}}.run(rows);
}

error download_rows(
  const repository& from, const backup_list& of, const stored_shard& shard,
  const raw_row_visitor& visit, const download_progress& progress) {
  const auto own = series{from, of.cluster_id};
  const auto index = own.read_index(of.name, shard);
  if (!index)
    return index.error();
  auto rows
    = merged_layers{readers_of(own, shard.shard, *index, &row_layer::rows, progress)};
  auto summary = rows_summary{};
  // Releases up to 0.4 could upload only a part of the rows, with a checksum of that part. They
  // have read the position and the slots of the list separately, and these rows are the last ones.
  auto awaited = std::vector<std::string>{};
  if (shard.at.seq > lsn{0})
    awaited.push_back(own_key(own_row::applied));
  if (shard.at.seq > lsn{0} && !shard.slots.empty())
    awaited.push_back(own_key(own_row::slots));
  for (;;) {
    if (auto why = rows.next())
      return why;
    if (rows.row() == nullptr)
      break;
    summary.add(rows.row()->key(), rows.row()->value());
    std::erase(awaited, rows.row()->key());
    if (auto why = visit(rows.row()->key(), rows.row()->value()))
      return why;
  }
  if (!awaited.empty())
    return fail(
      ec::corrupt,
      fmt::format(
        "shard {} in the backup {} is incomplete: it lacks the row of its position or slots",
        shard.shard.value(), of.name));
  if (summary.count == shard.row_count && summary.checksum.finish() == shard.rows_sha256)
    return {};
  return fail(
    ec::corrupt, fmt::format(
                   "the rows of shard {} in the backup {} have a wrong checksum",
                   shard.shard.value(), of.name));
}

error verify_shard(
  const repository& in, const backup_list& of, const stored_shard& shard,
  const download_progress& progress) {
  if (
    auto why = download_rows(
      in, of, shard, [](auto, auto) { return error{}; }, progress))
    return why;
  // A restore does without the digests, but their damage says that the store loses data.
  const auto own = series{in, of.cluster_id};
  const auto index = own.read_index(of.name, shard);
  if (!index)
    return index.error();
  for (const auto& layer : index->layers)
    for (const auto& piece : layer.digests) {
      if (const auto content = own.read_piece(layer.backup, shard.shard, piece.sha256);
          !content)
        return content.error();
      if (progress)
        progress(piece.bytes);
    }
  return {};
}

} // namespace troupe::storage
