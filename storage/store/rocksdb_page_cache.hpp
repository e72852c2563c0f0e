/// Lets a thread that must not wait for the disk read rows whose blocks the operating system has
/// in its page cache. That costs much less than handing the read to another thread.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <memory>

#include <rocksdb/env.h>

namespace troupe::storage {

/// Returns an environment that obeys `page_cache_only`, and is like `base` otherwise.
[[nodiscard]] std::shared_ptr<rocksdb::Env> make_page_cache_env(rocksdb::Env& base);

/// A scope guard: RocksDB reads on this thread fail where they need the disk for a table file.
///
/// RocksDB also makes a reader wait while another thread opens the file. So use it only on a
/// database whose files are all open. It needs `make_page_cache_env`. Guards must not be nested.
class page_cache_only : public noncopyable {
public:
  page_cache_only();
  ~page_cache_only();

  /// Whether a read needed the disk. The result of that read must be discarded.
  [[nodiscard]] bool has_missed() const { return has_missed_; }

private:
  bool has_missed_ = false;
};

} // namespace troupe::storage
