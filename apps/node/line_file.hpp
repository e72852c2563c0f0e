/// Appends lines to a file on a background thread, so that no event loop waits for the disk.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <cstddef>
#include <memory>
#include <string>

namespace troupe::apps {

/// Thread-safe. Drops lines if the disk is full, or if `bytes_max` bytes are already queued.
class line_file : public noncopyable {
public:
  /// Above `bytes_max` the file is renamed to `<path>.old`, and a new one is started.
  line_file(std::string path, std::size_t bytes_max);
  ~line_file();

  /// Never blocks. `line` has no newline.
  void append(const std::string& line);

  /// Waits until all lines are written, but not longer than two seconds. The destructor does, too.
  void flush();

private:
  struct queue;
  std::shared_ptr<queue> queue_; // The thread keeps it, because it may hang for good.
};

} // namespace troupe::apps
