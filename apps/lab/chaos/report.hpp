/// The reports of the fault test `troupe chaos`: terminal text, and an offline HTML page.
#pragma once

#include "apps/lab/chaos/run_record.hpp"

#include <iosfwd>
#include <string>

namespace troupe::lab {

/// Prints operation counts, write outages and violations, and the verdict as the last line.
void print_report(const run_record& x, std::ostream& out);

/// How many operations were done, refused and unknown, and what was checked.
[[nodiscard]] std::string summary_text(const run_record& x);

/// How long writes paused, over all faults: "p50 1.100 s, max 2.000 s, after 3 faults".
[[nodiscard]] std::string pauses_text(const run_record& x);

/// What the page shows, as JSON. Times are in seconds since the run's start.
[[nodiscard]] std::string report_json(const run_record& x);

/// Returns the HTML report: the template `page.html` with `report_json` embedded.
[[nodiscard]] std::string report_page(const run_record& x);

} // namespace troupe::lab
