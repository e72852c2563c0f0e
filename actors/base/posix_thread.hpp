/// Prepares the threads that troupe starts itself.
#pragma once

namespace troupe {

/// Names the calling thread, in at most 15 characters, and leaves signals to the main
/// thread, except those that a thread causes itself.
void begin_thread(const char* name);

/// Lowers the scheduling priority of the calling thread, so that waking threads run first. For work
/// that is not urgent. The thread still gets a fair share of a busy processor.
void run_in_background();

} // namespace troupe
