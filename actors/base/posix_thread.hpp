/// Prepares the threads that troupe starts itself.
#pragma once

namespace troupe {

/// Names the calling thread, in at most 15 characters, and leaves signals to the main
/// thread, except those that a thread causes itself.
void begin_thread(const char* name);

/// Lets the calling thread give way, from now on, to threads that wake up. For threads whose
/// bursts of work nobody waits for. It still gets a fair part of a busy processor.
void run_in_background();

} // namespace troupe
