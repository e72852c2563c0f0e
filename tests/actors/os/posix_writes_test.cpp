// Durable writes for a caller that must not block, on the real disk.

#include "actors/os/posix_disk.hpp"
#include "actors/os/posix_write_ring.hpp"
#include "actors/os/posix_write_thread.hpp"
#include "actors/sim/disk.hpp"
#include "tests/support/temporary_directory.hpp"

#include <cerrno>
#include <memory>
#include <string>

#include <doctest/doctest.h>
#include <poll.h>

namespace troupe::storage {

namespace {

struct direct_file {
  troupe::test::temporary_directory directory;
  actors::posix_disk files{directory.path()};
  std::unique_ptr<disk_file> file = std::move(*files.create("a"));
  byte_buffer block = byte_buffer(disk_block_bytes, std::byte{7});
};

template <class Writer>
auto await_result(Writer& writer) {
  for (;;) {
    if (auto result = writer.take_result())
      return *result;
    auto event = pollfd{writer.descriptor(), POLLIN, 0};
    REQUIRE(::poll(&event, 1, 60'000) != 0);
  }
}

} // namespace

TEST_CASE_FIXTURE(direct_file, "write_thread: reports each write once") {
  const auto writer = std::move(*actors::write_thread::make());
  for (const auto offset : {std::size_t{0}, disk_block_bytes}) {
    writer->start({file.get(), offset, block});
    CHECK(!await_result(*writer));
    CHECK(!writer->take_result());
  }
  CHECK(
    *read_file(files, "a", 1 << 20) == byte_buffer(2 * disk_block_bytes, std::byte{7}));
}

TEST_CASE("write_thread: reports a sync that has failed") {
  auto files = sim::memory_disk{};
  const auto file = std::move(*files.create("a"));
  const auto block = byte_buffer(disk_block_bytes);
  const auto writer = std::move(*actors::write_thread::make());
  files.fail_next_sync();
  writer->start({file.get(), 0, block});
  CHECK(await_result(*writer) == ec::system);
  CHECK(files.sync_count() == 1);
}

TEST_CASE_FIXTURE(direct_file, "write_thread: its end waits for the write") {
  (*actors::write_thread::make())->start({file.get(), 0, block});
  CHECK(*read_file(files, "a", 1 << 20) == block);
}

TEST_CASE_FIXTURE(direct_file, "write_ring: writes only files that bypass the cache") {
  const auto made = actors::write_ring::make();
  if (!made) {
    CHECK(sentence_of(made.error()).starts_with("io_uring"));
    MESSAGE("this machine has no io_uring: ", render(made.error()));
    return;
  }
  auto& ring = **made;
  CHECK(!ring.start({file.get(), 0, block}));
  file->bypass_cache();
  const auto is_direct = file->direct_descriptor() >= 0;
  REQUIRE(ring.start({file.get(), 0, block}) == is_direct);
  if (!is_direct)
    return;
  const auto result = await_result(ring);
  CHECK(!result.is_declined);
  CHECK(!result.why);
  CHECK(!ring.take_result());
  CHECK(*read_file(files, "a", 1 << 20) == block);
}

TEST_CASE(
  "write_ring: a full disk leaves the write to a thread, and an I/O error is final") {
  for (const auto answer : {-ENOSPC, -EINVAL, -ECANCELED, 0, 4'096}) {
    CHECK(actors::ring_result_of(answer, 8'192).is_declined);
    CHECK(!actors::ring_result_of(answer, 8'192).why);
  }
  for (const auto answer : {-EIO, -EROFS, -ENOENT}) {
    CHECK(!actors::ring_result_of(answer, 8'192).is_declined);
    CHECK(actors::ring_result_of(answer, 8'192).why == ec::system);
  }
}

} // namespace troupe::storage
