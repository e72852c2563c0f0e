#include "storage/model/record_buffer.hpp"

#include "storage/model/record_bytes.hpp"

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

namespace troupe::storage {

namespace {

/// A write without effects and reply.
constexpr auto write_bytes_min = std::size_t{86};

/// A larger record gets a block of its own, so that little of a shared one stays unused.
constexpr auto shared_bytes_max = record_buffer::block_bytes_max / 8;

} // namespace

class record_buffer::block {
public:
  block(std::size_t bytes, std::size_t count)
      // NOLINTNEXTLINE(*-avoid-c-arrays): see `memory_`.
      : memory_{std::make_unique_for_overwrite<std::byte[]>(bytes)}, free_{
                                                                       memory_.get(),
                                                                       bytes} {
    records_.reserve(count);
  }

  /// Records never move, because others point to them.
  [[nodiscard]] bool has_room_for(std::size_t bytes) const {
    return bytes <= free_.size() && records_.size() < records_.capacity();
  }

  [[nodiscard]] std::span<std::byte> take(std::size_t bytes) {
    return std::exchange(free_, free_.subspan(bytes)).first(bytes);
  }

  [[nodiscard]] const record* add(const position& at, byte_view bytes) {
    return &records_.emplace_back(record::borrowed{}, at, bytes);
  }

private:
  // NOLINTNEXTLINE(*-avoid-c-arrays): a vector would set all bytes to zero first.
  std::unique_ptr<std::byte[]> memory_;
  std::span<std::byte> free_;
  std::vector<record> records_;
};

std::shared_ptr<record_buffer::block>
record_buffer::block_for(std::size_t bytes, std::size_t rest_bytes) {
  if (bytes > shared_bytes_max)
    return std::make_shared<block>(bytes, 1);
  if (!current_ || !current_->has_room_for(bytes)) {
    const auto size = std::min(block_bytes_max, bytes + rest_bytes);
    current_ = std::make_shared<block>(size, size / write_bytes_min);
  }
  return current_;
}

record_ptr record_buffer::add(const position& at, const write_record& x) {
  const auto size = encoded_size(x);
  auto owner = block_for(size, block_bytes_max);
  const auto bytes = owner->take(size);
  encode_into(bytes, at, x);
  const auto* added = owner->add(at, bytes);
  return {std::move(owner), added};
}

record_ptr
record_buffer::add(const position& at, byte_view encoded, std::size_t rest_bytes) {
  auto owner = block_for(encoded.size(), rest_bytes);
  const auto bytes = owner->take(encoded.size());
  std::memcpy(bytes.data(), encoded.data(), encoded.size());
  const auto* added = owner->add(at, bytes);
  return {std::move(owner), added};
}

} // namespace troupe::storage
