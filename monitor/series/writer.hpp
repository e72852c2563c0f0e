/// Writes the per-minute metrics of a node to the shards, in order and each once.
///
/// Each minute is stored with the sum of its hour, and only if absent, so retries are safe. Before
/// a day's first minute, the writer adds the node to the *directory*, the row of that day's nodes.
///
/// Does no I/O: the caller sends the requests, one at a time, and repeats `next` after a failure.
/// Not thread-safe.
#pragma once

#include "monitor/series/rows.hpp"
#include "monitor/series/series_config.hpp"
#include "storage/model/evaluator.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::monitor {

class series_writer {
public:
  /// A read of the row with this key, or a write.
  struct request {
    slot in; ///< The hash slot of the rows.
    std::variant<std::string, storage::conditional_write> what;
  };

  /// `self` and `name` identify this node. `config` must be valid.
  series_writer(node_id self, std::string name, const series_config& config)
      : self_{self}, name_{std::move(name)}, config_{config} {}

  /// Queues a minute. Returns how many minutes were dropped to stay within `unwritten_max`.
  std::size_t add(unwritten_minute x);

  /// Returns the request to send now; none if everything is written.
  [[nodiscard]] std::optional<request> next();

  /// Handles the shard's reply to the last request from `next`.
  void answered(std::string_view reply);

  [[nodiscard]] const std::deque<unwritten_minute>& unwritten() const { return waiting_; }

private:
  using day_of_run = std::pair<std::uint32_t, incarnation>;

  /// The directory of a day as it was read.
  struct directory {
    std::optional<std::uint64_t> version; // None: there is no row.
    std::vector<series_run> runs;
  };

  enum class doing { reading_directory, writing_directory, writing_rows };

  [[nodiscard]] day_of_run first_day() const;
  [[nodiscard]] request write_directory(std::uint32_t day) const;
  [[nodiscard]] request write_rows();
  void directory_read(std::string_view reply);
  void rows_written();

  node_id self_;
  std::string name_;
  series_config config_;
  std::deque<unwritten_minute> waiting_;
  std::size_t bytes_ = 0;
  std::set<day_of_run> listed_; // In their directories.
  std::optional<directory> directory_;
  doing doing_{};
  /// The groups of the first minute in the last request.
  std::vector<std::string> written_;
};

} // namespace troupe::monitor
