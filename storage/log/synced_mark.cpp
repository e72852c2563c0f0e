#include "storage/log/synced_mark.hpp"

#include "storage/model/block.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::storage {

namespace {

constexpr auto mark_bytes_max = std::size_t{4'096};

byte_buffer encode_mark(std::uint64_t number) {
  auto bytes = std::array<std::byte, sizeof(number)>{};
  store_u64(bytes.data(), number);
  return seal(bytes);
}

} // namespace

error synced_mark::load() {
  const auto block = read_file(*files_, path_, mark_bytes_max);
  if (!block)
    return block.error() == ec::system ? block.error() : error{};
  if (const auto bytes = unseal(*block); bytes && bytes->size() == sizeof(number_))
    number_ = load_u64(bytes->data());
  return {};
}

error synced_mark::raise(std::uint64_t to) {
  if (to <= number_)
    return {};
  if (!file_) {
    auto opened = number_ > 0 ? files_->open(path_) : files_->create(path_);
    if (!opened && opened.error() == ec::not_found)
      opened = files_->create(path_);
    if (!opened)
      return std::move(opened.error());
    file_ = std::move(*opened);
  }
  number_ = to;
  return file_->write(0, encode_mark(to));
}

error synced_mark::raise_durably(std::uint64_t to) {
  file_.reset();
  number_ = std::max(number_, to);
  return replace_file(*files_, path_, encode_mark(number_));
}

} // namespace troupe::storage
