/// A store in RocksDB that can crash.
#pragma once

#include "storage/store/rocksdb_engine.hpp"
#include "storage/store/rocksdb_store.hpp"
#include "tests/storage/store/faulty_file_system.hpp"
#include "tests/support/temporary_directory.hpp"

#include <memory>
#include <string>

#include <doctest/doctest.h>
#include <fcntl.h>
#include <rocksdb/env.h>
#include <unistd.h>

namespace troupe::test {

/// The smallest buffers, so that stores also flush by themselves.
inline storage::store_config small_stores() {
  auto result = storage::store_config{};
  result.block_cache_bytes = std::size_t{1} << 20;
  result.write_buffer_bytes = std::size_t{4} << 20;
  return result;
}

/// Removes the files of a store from the page cache.
inline void evict_files(const storage::store& rows) {
  for (const auto& x : rows.files()) {
    const auto descriptor = ::open(x.path.c_str(), O_RDONLY | O_CLOEXEC);
    REQUIRE(descriptor >= 0);
    CHECK(fdatasync(descriptor) == 0);
    CHECK(posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) == 0);
    close(descriptor);
  }
}

class rocksdb_world {
public:
  rocksdb_world() : rocksdb_world{nullptr} {}

  /// `env` is RocksDB's access to the operating system; null is the real one.
  explicit rocksdb_world(rocksdb::Env* env) : engine_{small_stores(), env} { start(); }

  storage::rocksdb_store& rows() {
    REQUIRE(store_);
    return dynamic_cast<storage::rocksdb_store&>(*store_);
  }

  void crash() {
    end();
    start();
  }

  /// Ends the process without a flush.
  void end() { store_.reset(); }

  /// Opens the store. Fails the test if that is not possible.
  void start() {
    auto opened = open();
    CAPTURE((opened ? std::string{} : render(opened.error())));
    REQUIRE(opened);
    store_ = std::move(*opened);
  }

  [[nodiscard]] expected<std::shared_ptr<storage::store>>
  open(storage::store_number number = {}) {
    return engine_.open_store(directory_.path(), number);
  }

  [[nodiscard]] const std::string& directory() const { return directory_.path(); }

private:
  temporary_directory directory_;
  storage::rocksdb_engine engine_;
  std::shared_ptr<storage::store> store_;
};

/// A store whose disk has faults on request.
struct faulty_world {
  std::shared_ptr<faulty_file_system> files = std::make_shared<faulty_file_system>();
  std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(files);
  rocksdb_world world{env.get()};

  storage::rocksdb_store& rows() { return world.rows(); }
};

} // namespace troupe::test
