/// Sets the name, signal mask and priority of the threads that troupe starts itself.
#pragma once

namespace troupe {

/// Call this first in a new thread. Names the thread (at most 15 characters), and blocks signals so
/// that the main thread gets them, except those that a thread causes itself, such as SIGSEGV.
void begin_thread(const char* name);

/// Lowers the scheduling priority of the calling thread, so that waking threads run first. For work
/// that is not urgent. The thread still gets a fair share of a busy processor.
void run_in_background();

} // namespace troupe
