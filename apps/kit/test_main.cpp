// The main function of the tests of an app. `troupe_app(... TESTS ...)` links them with
// `--wrap=main`, so the object with the app's own main serves the program and its tests.
#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming): the linker's names.
extern "C" int __real_main(int argc, char** argv);

extern "C" int __wrap_main(int argc, char** argv) {
  return doctest::Context{argc, argv}.run();
}
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)

int troupe_app_main(int argc, char** argv) { return __real_main(argc, argv); }
