#include "storage/replica/row_block.hpp"

#include <new>

namespace troupe::storage {

row_block::pointer row_block::make(
  slot_space in, std::string_view key, lsn at, const row_ref& value,
  const std::array<std::string_view, 3>& pieces) {
  const auto value_size = pieces[0].size() + pieces[1].size() + pieces[2].size();
  auto* memory = ::operator new(sizeof(row_block) + key.size() + value_size);
  auto result = pointer{new (memory) row_block{}};
  result->at_ = at;
  result->version_ = value.version;
  result->expire_at_ms_ = value.expire_at_ms;
  result->key_size_ = static_cast<std::uint32_t>(key.size());
  result->value_size_ = static_cast<std::uint32_t>(value_size);
  result->in_ = in;
  result->type_ = value.type;
  auto* next = static_cast<char*>(memory) + sizeof(row_block);
  next += key.copy(next, key.size());
  for (const auto piece : pieces)
    next += piece.copy(next, piece.size());
  return result;
}

row_block::pointer row_block::make(
  slot_space in, std::string_view key, lsn at, const std::optional<row_ref>& value) {
  const auto whole = value.value_or(row_ref{});
  auto result = make(in, key, at, whole, {whole.bytes, {}, {}});
  result->exists_ = value.has_value();
  return result;
}

} // namespace troupe::storage
