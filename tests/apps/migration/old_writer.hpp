/// Writes small logs in the format of 7d9aa6a, for the cases that no sample in tests/data has.
#pragma once

#include "actors/base/disk.hpp"
#include "apps/migration/old.pb.h"
#include "storage/model/block.hpp"
#include "storage/model/position.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::migration {

inline void put_old_file(disk& files, const std::string& path, byte_view bytes) {
  REQUIRE_FALSE(replace_file(files, path, bytes));
}

inline byte_buffer sealed(const google::protobuf::MessageLite& x) {
  return storage::seal(as_bytes(x.SerializeAsString()));
}

/// The write of the key "k<number>".
inline v1::Record old_write(std::uint64_t number) {
  auto result = v1::Record{};
  auto& write = *result.mutable_write();
  write.mutable_client()->set_node(std::string(16, 'n'));
  write.set_request(number);
  auto& change = *write.add_effects();
  change.set_key(fmt::format("k{}", number));
  change.mutable_value()->set_bytes("value");
  return result;
}

class old_log_writer {
public:
  old_log_writer(disk& files, std::string directory, storage::position base)
      : files_{&files}, directory_{std::move(directory)}, end_{base} {
    next_segment();
  }

  void next_segment() {
    ++number_;
    bytes_.assign(512, std::byte{0});
    auto* out = bytes_.data();
    std::ranges::copy(as_bytes("troupelg"), out);
    store_u32(out + 8, 1);
    store_u64(out + 16, number_);
    store_u64(out + 24, end_.at.value());
    store_u64(out + 32, end_.seq.value());
    store_u32(out + 40, crc_);
    const auto all = byte_view{bytes_};
    store_u32(out + 12, crc32c(all.subspan(16, 28), crc32c(all.first(12), seed())));
    put_old_file(*files_, path(), bytes_);
  }

  /// Appends a frame with one write, and returns its offset.
  std::size_t append_write(std::uint64_t at, std::uint64_t synced_hint) {
    const auto made = storage::position{epoch{at}, end_.seq.next()};
    auto batch = v1::Batch{};
    *batch.add_records() = old_write(made.seq.value());
    const auto payload = batch.SerializeAsString();
    auto frame = byte_buffer(48);
    append(frame, as_bytes(payload));
    auto* out = frame.data();
    store_u32(out, static_cast<std::uint32_t>(payload.size()));
    store_u64(out + 8, made.seq.value());
    store_u64(out + 16, at);
    store_u64(out + 24, end_.at.value());
    store_u64(out + 32, synced_hint);
    store_u32(out + 40, 1);
    store_u32(out + 44, crc_);
    const auto all = byte_view{frame};
    crc_ = crc32c(all.subspan(8), crc32c(all.first(4), seed()));
    store_u32(out + 4, crc_);
    frame.resize((frame.size() + 7) / 8 * 8);
    end_ = made;
    const auto result = bytes_.size();
    append(bytes_, frame);
    put_old_file(*files_, path(), bytes_);
    return result;
  }

  [[nodiscard]] std::string path() const {
    return fmt::format("{}/log/{:020}.seg", directory_, number_);
  }

private:
  [[nodiscard]] std::uint32_t seed() const {
    auto number = std::array<std::byte, 8>{};
    store_u64(number.data(), number_);
    return crc32c(number);
  }

  disk* files_;
  std::string directory_;
  storage::position end_;
  std::uint32_t crc_ = 0;
  std::uint64_t number_ = 0;
  byte_buffer bytes_;
};

} // namespace troupe::migration
