#include "storage/repository/row_stream.hpp"

#include <algorithm>

namespace troupe::storage {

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

} // namespace troupe::storage
