/// The rota, for the focus `jobs`: an operator orders jobs with all rules for missed, overlapping and
/// failed runs, and pauses, resumes, runs, replaces and removes them. The last change that was
/// acknowledged says which runs must count, and no run may count twice.
#pragma once

#include "apps/lab/plan/workload.hpp"
#include "apps/ledger/service_adder.hpp"
#include "apps/ledger/witness.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>

namespace troupe::ledger::rota {

/// What the operator and the services know about one job.
struct job_record {
  /// Runs outside of these due times are refused. So a job that catches up with each missed run does
  /// not get far when a clock jumps by days.
  wall_point accepted_from = wall_point::min();
  wall_point accepted_until = wall_point::max();

  int failure_count = 0;   ///< How many further attempts fail.
  bool may_refuse = false; ///< A refused message would be a dead letter.

  std::map<wall_point, std::uint64_t> counted{}; ///< `Duty::number` by due time.
};

struct records {
  std::map<std::string, job_record> by_name;
  bool has_services = false;
  std::string violation;
};

[[nodiscard]] service_adder services(std::shared_ptr<records> all);

/// @pre the arguments outlive the result, and another workload keeps `seen` up to date.
[[nodiscard]] std::unique_ptr<lab::workload>
make_load(lab::stage& on, records& all, const witness& seen);

} // namespace troupe::ledger::rota
