/// Opens a node's *stores* (the RocksDB databases of its replicas), and holds what they share: a
/// block cache, a limit on memory for rows that are not in files yet, and background threads.
///
/// A store costs about 100 KiB by itself, so each replica has its own, in a directory
/// that can be copied as a whole.
///
/// Thread-safe. The stores may outlive the engine.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "storage/model/hard_state.hpp"
#include "storage/model/store.hpp"
#include "storage/store/store_config.hpp"

#include <memory>
#include <string>

namespace rocksdb {
class Env;
struct Options;
} // namespace rocksdb

namespace troupe::storage {

class buffer_budget;

class rocksdb_engine : public noncopyable {
public:
  /// `env` is RocksDB's access to the operating system; null is the default. It must
  /// outlive all stores.
  /// @pre `validate_config(config)` is none.
  explicit rocksdb_engine(const store_config& config, rocksdb::Env* env = nullptr);
  ~rocksdb_engine();

  /// Opens the store `number` in a replica's directory. 0 is the first one: it is created if
  /// it never existed. Blocks. `directory` is a path of the operating system. A store must
  /// not be opened twice.
  ///
  /// Fails with `ec::corrupt` if the store is damaged or incomplete, with
  /// `ec::version_mismatch` if a later version wrote it, and with `ec::system` on errors
  /// of the operating system.
  [[nodiscard]] expected<std::shared_ptr<store>>
  open_store(const std::string& directory, store_number number = {}) const;

  /// Returns the options of every store, for code that fills a database directly, without the log.
  [[nodiscard]] const rocksdb::Options& options() const { return *options_; }

  /// Returns the memory that the unflushed changes of all stores take.
  [[nodiscard]] std::size_t buffered_bytes() const;

private:
  std::shared_ptr<rocksdb::Env> env_;
  std::shared_ptr<buffer_budget> buffers_;
  std::unique_ptr<rocksdb::Options> options_; ///< For every store.
};

} // namespace troupe::storage
