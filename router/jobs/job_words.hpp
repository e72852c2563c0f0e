/// Reads the shell command `jobs add`.
#pragma once

#include "actors/parts/command.hpp"
#include "router/jobs/job.hpp"

#include <map>
#include <string>
#include <vector>

namespace troupe::jobs {

struct typed_job {
  std::string name;
  std::string time; ///< See `read_time`.
  job_spec order;
  bool may_replace = false;
};

[[nodiscard]] std::vector<parts::flag> job_flags();

/// Fails with ec::invalid_argument.
[[nodiscard]] expected<typed_job> read_job(const parts::invocation& typed);

/// What `read_job` needs to return `x`: the words behind the time, and the flags that
/// differ from the defaults.
[[nodiscard]] std::vector<std::string> action_words(const job_spec& x);
[[nodiscard]] std::map<std::string, std::string> flag_values(const job_spec& x);

} // namespace troupe::jobs
