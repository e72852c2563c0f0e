#include "storage/store/rocksdb_error.hpp"

namespace troupe::storage {

namespace {

ec code_for(const rocksdb::Status& x) {
  // Files that a database names exist unless somebody has removed them. InvalidArgument
  // is the status for a directory without a database.
  if (x.IsCorruption() || x.IsNotFound() || x.IsPathNotFound() || x.IsInvalidArgument())
    return ec::corrupt;
  if (x.IsIOError() || x.IsNoSpace())
    return ec::system;
  return ec::internal;
}

} // namespace

error to_error(const rocksdb::Status& status, const std::string& doing) {
  if (status.ok())
    return {};
  return fail(code_for(status), doing + ": " + status.ToString());
}

} // namespace troupe::storage
