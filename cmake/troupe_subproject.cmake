# For troupe within the project of an app: add_subdirectory or FetchContent.

# Only what an app links to is built, and nothing is installed.
set_property(DIRECTORY PROPERTY EXCLUDE_FROM_ALL ON)
list(REMOVE_ITEM TROUPE_FOLDERS apps/ledger apps/mall apps/troupe)

# The app's settings are meant for its own code. troupe has batches of its own, and joins them
# into one object, which link-time optimisation does not survive.
set(CMAKE_UNITY_BUILD OFF)
set(CMAKE_INTERPROCEDURAL_OPTIMIZATION OFF)
set(CMAKE_CXX_CLANG_TIDY "")
add_compile_options(-w -fno-lto "$<$<CONFIG:Debug,RelWithDebInfo>:-g1>")
