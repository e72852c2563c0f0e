// Lets the tests of an app call its main, which `--wrap=main` hides. If the app's sources are
// compiled a second time for the tests, they define this function, and this object is left out.

// NOLINTNEXTLINE(bugprone-reserved-identifier, readability-identifier-naming): the linker's name.
extern "C" int __real_main(int argc, char** argv);

int troupe_app_main(int argc, char** argv) { return __real_main(argc, argv); }
