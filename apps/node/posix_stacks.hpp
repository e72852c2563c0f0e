/// Prints stack traces to stderr before the process ends.
/// The log cannot be used for that: its lock may belong to the thread that has failed.
#pragma once

namespace troupe::apps {

/// From now on, a signal that ends the process prints its thread, actor and stack first. Leaves
/// the handlers alone that the app or a sanitizer has set.
void print_stack_at_fatal_signals();

/// Prints the stack of every thread. Interrupts the threads, so the process must end afterwards.
void print_all_stacks();

} // namespace troupe::apps
