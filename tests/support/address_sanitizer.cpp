// Options of the address and undefined behaviour sanitizers. Only programs of `make asan`
// contain this.

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming): the sanitizer's names.
extern "C" {

const char* __ubsan_default_options() { return "print_stacktrace=1"; }

} // extern "C"
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)
