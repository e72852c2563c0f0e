/// An anonymous in-memory file (memfd), in which a forked simulation returns output to its parent.
#pragma once

#include "actors/base/error.hpp"

#include <cstdio>
#include <memory>
#include <string>

namespace troupe::lab {

class memory_file {
public:
  /// Creates an empty file. Fails with ec::system.
  [[nodiscard]] static expected<memory_file> make();

  /// Returns "/proc/self/fd/N", by which this process and its forked children can open the file.
  [[nodiscard]] std::string path() const;

  [[nodiscard]] int descriptor() const { return ::fileno(file_.get()); }

  /// Returns the whole content.
  [[nodiscard]] std::string text() const;

private:
  struct closer {
    void operator()(std::FILE* x) const { static_cast<void>(std::fclose(x)); }
  };

  explicit memory_file(std::FILE* file) : file_{file} {}

  std::unique_ptr<std::FILE, closer> file_;
};

} // namespace troupe::lab
