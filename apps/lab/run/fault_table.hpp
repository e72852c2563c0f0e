/// `troupe chaos faults`: all faults, and which command supports which.
#pragma once

#include <iosfwd>

namespace troupe::lab {

/// Prints a line for each: its name, the commands, its meaning.
void print_faults(std::ostream& out);

} // namespace troupe::lab
