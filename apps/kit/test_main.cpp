// The main function of the tests of an app. `troupe_app(... TESTS ...)` links them with
// `--wrap=main`, so the object with the app's own main serves the program and its tests.
#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>

// NOLINTNEXTLINE(bugprone-reserved-identifier, readability-identifier-naming): the linker's name.
extern "C" int __wrap_main(int argc, char** argv) {
  return doctest::Context{argc, argv}.run();
}
